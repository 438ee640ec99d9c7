package dev.sm.internal.message;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * How many workers an inbox may have. It begins at a minimum, and rises step by step
 * while keys wait and the connection pool is not busy. So listeners that wait for a
 * remote server reach the maximum, and those that hold connections do not. These would
 * otherwise fill the pool, and deadlock it if each needs a second connection, as a nested
 * query does. Times are monotonic nanoseconds. Not thread-safe.
 */
final class WorkerLimit {

	static final long STEP_INTERVAL = Duration.ofMillis(100).toNanos();

	private final int min;

	private final int max;

	private int limit;

	private long nextStepAt = KeyTaskQueue.NEVER;

	WorkerLimit(int min, int max) {
		this.min = min;
		this.max = max;
		this.limit = min;
	}

	int get() {
		return this.limit;
	}

	/**
	 * Adapts the limit, and returns when to do so again at the latest.
	 * @param keys how many keys are running or waiting
	 */
	long update(int keys, BooleanSupplier poolBusy, long now) {
		if (keys <= this.min || this.min == this.max) {
			this.limit = this.min;
			this.nextStepAt = KeyTaskQueue.NEVER;
		}
		else if (this.nextStepAt == KeyTaskQueue.NEVER || poolBusy.getAsBoolean()) {
			// This runs whenever a worker ends, so a pool that stays busy gets no
			// successor.
			this.limit = Math.max(this.limit - 1, this.min);
			this.nextStepAt = now + STEP_INTERVAL;
		}
		else if (now >= this.nextStepAt) {
			this.limit = Math.min(this.limit + 1, this.max);
			this.nextStepAt = now + STEP_INTERVAL;
		}
		return this.nextStepAt;
	}

}
