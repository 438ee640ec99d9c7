package dev.sm.internal.concurrent;

import java.time.Duration;

/** Monotonic time and background tasks, real or simulated. Thread-safe. */
public interface BackgroundScheduler {

	/** Returns the time in nanoseconds, from about 0. */
	long nanoTime();

	/**
	 * Runs a task once in each interval from now on. It may block, which delays only its
	 * own next run.
	 */
	void repeat(Duration interval, Runnable task);

	/** Runs a short task after a delay. Such tasks run one at a time. */
	void later(long nanos, Runnable task);

	/** Runs a task soon, and never on the caller's stack. It may block. */
	void execute(Runnable task);

	/** Whether the wall clock can be set, which only regular checks notice. */
	default boolean isClockSettable() {
		return true;
	}

}
