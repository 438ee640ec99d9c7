package dev.sm.storage.redis;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;

/**
 * Driver that ends the commands of one node when they time out, at most
 * {@value #TICK_MILLIS} ms late. Nearly all commands have a response before the first
 * check. So adding one needs neither a timer nor an object, and checks only run while
 * there are commands.
 */
final class CommandTimeoutDriver {

	static final int TICK_MILLIS = 20;

	private final long timeout;

	private final Executor executor;

	private final AtomicReference<@Nullable ReadCommand<?, ?>> newest = new AtomicReference<>();

	private final AtomicBoolean watching = new AtomicBoolean();

	CommandTimeoutDriver(Duration timeout, Executor executor) {
		this.timeout = timeout.toNanos();
		this.executor = CompletableFuture.delayedExecutor(TICK_MILLIS, TimeUnit.MILLISECONDS, executor);
	}

	/** Adds a command that is about to be sent. */
	void add(ReadCommand<?, ?> call) {
		call.sentAt = System.nanoTime();
		push(call);
	}

	private void push(ReadCommand<?, ?> call) {
		ReadCommand<?, ?> before;
		do {
			before = this.newest.get();
			call.previous = before;
		}
		while (!this.newest.compareAndSet(before, call));
		if (!this.watching.get() && this.watching.compareAndSet(false, true)) {
			this.executor.execute(this::look);
		}
	}

	/** Commands that have not timed out are checked again later. */
	private void look() {
		this.watching.set(false);
		long now = System.nanoTime();
		ReadCommand<?, ?> call = this.newest.getAndSet(null);
		while (call != null) {
			ReadCommand<?, ?> before = call.previous;
			call.previous = null;
			if (!call.isDone()) {
				if (now - call.sentAt < this.timeout) {
					push(call);
				}
				else {
					call.completeExceptionally(new TimeoutException("no response in time"));
				}
			}
			call = before;
		}
	}

}
