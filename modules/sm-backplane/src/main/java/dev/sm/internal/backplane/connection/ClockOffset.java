package dev.sm.internal.backplane.connection;

import java.time.Duration;

/**
 * How far another instance's monotonic clock is ahead of this one's, in nanoseconds. See
 * Cristian, "Probabilistic clock synchronization", 1989. Not thread-safe.
 */
final class ClockOffset {

	/** A single reply could have been delayed. */
	private static final int MIN_SAMPLES = 3;

	/** In this time, two clocks drift apart by a few milliseconds at most. */
	private static final long MAX_AGE_NANOS = Duration.ofMinutes(1).toNanos();

	private long offsetNanos = Long.MIN_VALUE;

	private long samples;

	private long sampledAtNanos;

	/**
	 * Takes a time that the other instance has read between a request and its reply. The
	 * estimate moves only as far as this proves it wrong, so a slow exchange does no
	 * harm.
	 */
	void sample(long sentAtNanos, long otherTimeNanos, long repliedAtNanos) {
		this.offsetNanos = Math.min(Math.max(this.offsetNanos, otherTimeNanos - repliedAtNanos),
				otherTimeNanos - sentAtNanos);
		this.samples++;
		this.sampledAtNanos = repliedAtNanos;
	}

	boolean isKnown(long nowNanos) {
		return this.samples >= MIN_SAMPLES && nowNanos - this.sampledAtNanos < MAX_AGE_NANOS;
	}

	long offsetNanos() {
		return this.offsetNanos;
	}

}
