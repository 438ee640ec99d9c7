package dev.sm.internal.cache.node;

import java.util.concurrent.CompletableFuture;

/**
 * Runs short tasks after a delay, on a timer thread or an event loop.
 */
@FunctionalInterface
public interface Scheduler {

	/**
	 * Runs a task once, after a delay.
	 * @param nanos the delay in nanoseconds
	 * @param task the task; must not block
	 */
	void run(long nanos, Runnable task);

	/**
	 * Returns a future that completes after a delay.
	 * @param nanos the delay in nanoseconds
	 */
	default CompletableFuture<Boolean> pause(long nanos) {
		CompletableFuture<Boolean> paused = new CompletableFuture<>();
		run(nanos, () -> paused.complete(true));
		return paused;
	}

	/** Like {@link #pause}, but returns a completed future if there is no delay. */
	default CompletableFuture<Boolean> pauseIfPositive(long nanos) {
		return (nanos > 0) ? pause(nanos) : CompletableFuture.completedFuture(true);
	}

	/**
	 * Runs a task after a delay, unless a future has completed by then.
	 * @param nanos the delay in nanoseconds
	 * @param task the task; must not block
	 */
	default void unlessDone(CompletableFuture<?> future, long nanos, Runnable task) {
		run(nanos, () -> {
			if (!future.isDone()) {
				task.run();
			}
		});
	}

}
