package dev.sm.internal.ownership.participant;

import java.time.Duration;
import java.util.SplittableRandom;

import dev.sm.internal.concurrent.ExponentialBackoff;

/**
 * Computes how long one shard pauses before its next add. The pause doubles with each
 * failed add and each restart, until the shard has worked for a while. All times are in
 * nanoseconds.
 */
final class AddBackoff {

	private static final long INITIAL_DELAY_NANOS = Duration.ofMillis(250).toNanos();

	private static final long MAX_DELAY_NANOS = Duration.ofSeconds(10).toNanos();

	/** The failed adds and restarts since the shard last worked for a while. */
	private int failures;

	private long addedAtNanos;

	void added(long nowNanos) {
		this.addedAtNanos = nowNanos;
	}

	/**
	 * Returns a pause with jitter, so that the devices of a broker that was down do not
	 * all connect at the same instant.
	 */
	long nextDelayAfterFailureNanos(String shard, long nowNanos) {
		long limitNanos = limitNanos();
		this.failures++;
		// The seed comes from the arguments, so that a simulation repeats exactly.
		return new SplittableRandom(nowNanos + shard.hashCode()).nextLong(limitNanos / 2, limitNanos);
	}

	/** Returns the pause after a restart, which is 0 unless the shard has just failed. */
	long nextDelayAfterRestartNanos(String shard, long nowNanos) {
		if (this.failures == 0 || nowNanos - this.addedAtNanos >= MAX_DELAY_NANOS) {
			this.failures = 1;
			return 0;
		}
		return nextDelayAfterFailureNanos(shard, nowNanos);
	}

	boolean isAtMaximum() {
		return limitNanos() == MAX_DELAY_NANOS;
	}

	void reset() {
		this.failures = 0;
	}

	private long limitNanos() {
		return ExponentialBackoff.delay(INITIAL_DELAY_NANOS, MAX_DELAY_NANOS, this.failures);
	}

}
