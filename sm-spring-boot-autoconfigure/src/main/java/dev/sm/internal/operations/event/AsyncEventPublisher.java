package dev.sm.internal.operations.event;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

import dev.sm.event.SmEvent;
import dev.sm.internal.concurrent.Threads;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes events on a thread, which exists only while there are events. Thread-safe.
 */
public final class AsyncEventPublisher implements AutoCloseable {

	/**
	 * The maximum number of queued events, which is enough for the maximum number of
	 * shards to move together.
	 */
	static final int MAX_WAITING = 200_000;

	private static final Logger logger = LoggerFactory.getLogger(AsyncEventPublisher.class);

	private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);

	private final List<Consumer<? super SmEvent>> listeners;

	private final AtomicLong lost = new AtomicLong();

	private final ExecutorService thread = thread("sm-events");

	/** The thread that finds out what has changed; listeners cannot delay it. */
	private final ExecutorService work = thread("sm-timeline");

	public AsyncEventPublisher(List<Consumer<? super SmEvent>> listeners) {
		this.listeners = List.copyOf(listeners);
	}

	private static ExecutorService thread(String name) {
		return Threads.boundedPool(Threads.named(name), 1, IDLE_TIMEOUT, MAX_WAITING);
	}

	/**
	 * Runs a task that finds out what has changed: one task after the other, never on the
	 * caller's thread. After {@link #close()}, no task runs.
	 */
	void execute(Runnable task, Duration delay) {
		Executor executor = (later) -> {
			if (!this.work.isShutdown()) {
				this.work.execute(later);
			}
		};
		(delay.isZero() ? executor
				: CompletableFuture.delayedExecutor(delay.toMillis(), TimeUnit.MILLISECONDS, executor))
			.execute(() -> {
				try {
					task.run();
				}
				catch (RuntimeException ex) {
					logger.warn("Could not publish events of shards", ex);
				}
			});
	}

	/** Publishes an event without waiting for its listeners. */
	public void publish(SmEvent event) {
		try {
			this.thread.execute(() -> deliver(event));
		}
		catch (RejectedExecutionException ex) {
			if (!this.thread.isShutdown() && this.lost.getAndIncrement() == 0) {
				logger.warn("The event queue is full ({} events). Dropping further events (logged once)", MAX_WAITING);
			}
		}
	}

	private void deliver(SmEvent event) {
		for (Consumer<? super SmEvent> listener : this.listeners) {
			try {
				listener.accept(event);
			}
			catch (RuntimeException ex) {
				logger.warn("An event listener failed for {}", event, ex);
			}
		}
	}

	/** Publishes the queued events for a short time, and none afterwards. */
	@Override
	public void close() {
		this.work.shutdown();
		this.thread.shutdown();
		Threads.awaitTermination(this.thread, Duration.ofSeconds(1));
	}

}
