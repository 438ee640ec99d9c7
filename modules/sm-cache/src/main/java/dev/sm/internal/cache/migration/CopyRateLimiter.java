package dev.sm.internal.cache.migration;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Paces a {@link CopyJob}, so that the nodes have time left for the application. It keeps
 * to the configured rate, if there is one, and backs off when the nodes respond slowly.
 * It only computes sizes and delays, and never waits. Not thread-safe.
 */
final class CopyRateLimiter {

	static final int MIN_BATCH = 8;

	static final int MAX_BATCH = 128;

	/** The duration above which batches get smaller. */
	private static final Duration SLOW_BATCH = Duration.ofMillis(20);

	/** The minimum number of batches per second over which a limited rate is spread. */
	private static final int BATCHES_PER_SECOND = 400;

	/** The maximum number of keys per second, or {@code null} for no limit. */
	private final @Nullable Integer rate;

	private int batchSize;

	private long nextBatchAtNanos;

	private boolean started;

	CopyRateLimiter(@Nullable Integer rate) {
		this.rate = rate;
		this.batchSize = (rate != null) ? Math.max(MIN_BATCH, Math.min(MAX_BATCH, rate / BATCHES_PER_SECOND))
				: MAX_BATCH;
	}

	/** Returns the maximum size of the next batch. */
	int batchSize() {
		return this.batchSize;
	}

	/**
	 * Reserves a batch.
	 * @param nowNanos the time in nanoseconds
	 * @return the delay before the batch may be sent, in nanoseconds
	 */
	long reserveAndGetDelayNanos(int keys, long nowNanos) {
		if (!this.started || this.nextBatchAtNanos - nowNanos < 0) {
			this.started = true;
			this.nextBatchAtNanos = nowNanos;
		}
		long waitNanos = this.nextBatchAtNanos - nowNanos;
		if (this.rate != null) {
			this.nextBatchAtNanos += keys * 1_000_000_000L / this.rate;
		}
		return waitNanos;
	}

	/**
	 * Records that a batch has ended. After a slow batch, the size is halved, and the
	 * next batch waits for as long as the slow one took.
	 * @param durationNanos the duration of the batch in nanoseconds
	 * @param nowNanos the time in nanoseconds
	 */
	void onBatchDone(long durationNanos, long nowNanos) {
		if (durationNanos > SLOW_BATCH.toNanos()) {
			this.batchSize = Math.max(MIN_BATCH, this.batchSize / 2);
			this.nextBatchAtNanos = Math.max(this.nextBatchAtNanos, nowNanos + durationNanos);
		}
		else if (this.rate == null && this.batchSize < MAX_BATCH) {
			this.batchSize++;
		}
	}

}
