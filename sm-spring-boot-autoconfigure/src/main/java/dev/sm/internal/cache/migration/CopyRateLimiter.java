package dev.sm.internal.cache.migration;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Rate limiter for copying keys, which considers the configured rate and the response
 * times of the nodes. Passive; used by one thread at a time.
 */
final class CopyRateLimiter {

	static final int MIN_BATCH = 8;

	static final int MAX_BATCH = 128;

	/** The duration above which batches get smaller. */
	private static final Duration SLOW_BATCH = Duration.ofMillis(20);

	/** The minimum number of batches per second over which a limited rate is spread. */
	private static final int BATCHES_PER_SECOND = 400;

	private final @Nullable Integer rate;

	private int batch;

	private long nextAt;

	private boolean started;

	CopyRateLimiter(@Nullable Integer rate) {
		this.rate = rate;
		this.batch = (rate != null) ? Math.max(MIN_BATCH, Math.min(MAX_BATCH, rate / BATCHES_PER_SECOND)) : MAX_BATCH;
	}

	/** Returns the maximum size of the next batch. */
	int batch() {
		return this.batch;
	}

	/**
	 * Reserves a batch.
	 * @param now the time in nanoseconds
	 * @return the delay before the batch may be sent, in nanoseconds
	 */
	long delay(int keys, long now) {
		if (!this.started || this.nextAt - now < 0) {
			this.started = true;
			this.nextAt = now;
		}
		long wait = this.nextAt - now;
		if (this.rate != null) {
			this.nextAt += keys * 1_000_000_000L / this.rate;
		}
		return wait;
	}

	/**
	 * Records the response to a batch.
	 * @param nanos the duration of the batch in nanoseconds
	 * @param now the time in nanoseconds
	 */
	void onBatchDone(long nanos, long now) {
		if (nanos > SLOW_BATCH.toNanos()) {
			this.batch = Math.max(MIN_BATCH, this.batch / 2);
			this.nextAt = Math.max(this.nextAt, now + nanos);
		}
		else if (this.rate == null && this.batch < MAX_BATCH) {
			this.batch++;
		}
	}

}
