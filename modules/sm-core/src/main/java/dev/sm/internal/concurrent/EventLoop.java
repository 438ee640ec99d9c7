package dev.sm.internal.concurrent;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Event loop with the thread and the clock of the state machines. It runs one task at a
 * time, in the order of submission. Tasks must not block. An exception is logged and does
 * not affect other tasks. Thread-safe.
 */
public final class EventLoop implements Executor, AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(EventLoop.class);

	private final ThrottledLogger failures = new ThrottledLogger(logger);

	private final ScheduledThreadPoolExecutor executor;

	private volatile @Nullable Thread thread;

	/**
	 * Creates a loop. Its thread ends after a few seconds in which no task is waiting or
	 * scheduled, and the next task starts a new one.
	 * @param threadName the name of the thread, which is a daemon
	 */
	public EventLoop(String threadName) {
		ClassLoader classLoader = Thread.currentThread().getContextClassLoader();
		this.executor = new ScheduledThreadPoolExecutor(1, (task) -> {
			Thread thread = Threads.create(threadName, task);
			// The thread that submits a task may be a library's, whose class loader lacks
			// the application's classes.
			thread.setContextClassLoader(classLoader);
			this.thread = thread;
			return thread;
		}, new ThreadPoolExecutor.DiscardPolicy());
		this.executor.setKeepAliveTime(Threads.IDLE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
		this.executor.allowCoreThreadTimeOut(true);
		// Without a maximum, a task that arrives just as the thread ends could start two
		// new ones, which would run tasks concurrently.
		this.executor.setMaximumPoolSize(1);
		this.executor.setRemoveOnCancelPolicy(true);
		this.executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
	}

	/** Returns the monotonic time in nanoseconds. */
	public long nowNanos() {
		return System.nanoTime();
	}

	/** Runs a task on the loop, unless the loop is closed. */
	@Override
	public void execute(Runnable task) {
		this.executor.execute(() -> run(task));
	}

	/**
	 * Runs a task on the loop after a delay, unless the loop is closed.
	 * @param nanos the delay in nanoseconds
	 */
	public void later(long nanos, Runnable task) {
		execute(() -> wakeUp(task).set(OptionalLong.of(nowNanos() + nanos), 0));
	}

	/** Whether the caller runs on the loop, and so must not wait for it. */
	public boolean isCurrent() {
		return Thread.currentThread() == this.thread;
	}

	/**
	 * Creates a timer that is not set.
	 * @param task the task to run on the loop when the time has come
	 */
	public WakeUp wakeUp(Runnable task) {
		return new WakeUp(task);
	}

	/** Ends the loop after all submitted tasks, and waits for them. */
	public void close(long nanos) {
		this.executor.shutdown();
		Threads.awaitTermination(this.executor, Duration.ofNanos(nanos));
	}

	@Override
	public void close() {
		close(0);
	}

	private void run(Runnable task) {
		try {
			task.run();
		}
		catch (Throwable ex) {
			this.failures.failed("A task of the loop", ex);
		}
	}

	/**
	 * Timer that runs a task at one instant, which can be changed. To be used on the loop
	 * only.
	 */
	public final class WakeUp {

		private final Runnable task;

		private @Nullable ScheduledFuture<?> scheduled;

		private long scheduledAtNanos;

		private WakeUp(Runnable task) {
			this.task = task;
		}

		/**
		 * Sets or clears the instant.
		 * @param requestedAtNanos when to run the task, in nanoseconds of
		 * {@link #nowNanos()}; empty to clear it
		 * @param minDelayNanos the minimum delay from now, in nanoseconds
		 */
		public void set(OptionalLong requestedAtNanos, long minDelayNanos) {
			if (requestedAtNanos.isEmpty()) {
				cancel();
				return;
			}
			long nowNanos = nowNanos();
			long dueNanos = nowNanos + Math.max(requestedAtNanos.getAsLong() - nowNanos, minDelayNanos);
			if (this.scheduled == null || this.scheduledAtNanos != dueNanos) {
				cancel();
				this.scheduledAtNanos = dueNanos;
				this.scheduled = EventLoop.this.executor.schedule(this::fire, dueNanos - nowNanos,
						TimeUnit.NANOSECONDS);
			}
		}

		private void cancel() {
			if (this.scheduled != null) {
				this.scheduled.cancel(false);
				this.scheduled = null;
			}
		}

		private void fire() {
			this.scheduled = null;
			EventLoop.this.run(this.task);
		}

	}

}
