package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/**
 * The present moment by both clocks, with conversions between them. A monotonic time is
 * always a {@code long} and a wall time an {@link Instant}, so they cannot be swapped.
 *
 * @param nowNanos the monotonic time in nanoseconds, which only this instance can
 * interpret
 * @param wall the time by the application's clock, in whole milliseconds like the store's
 */
public record Time(long nowNanos, Instant wall) {

	/** The monotonic time of something that will not happen; later than any other. */
	public static final long NEVER_NANOS = Long.MAX_VALUE;

	/** The monotonic time that stands for "not set"; earlier than any other. */
	public static final long NONE_NANOS = Long.MIN_VALUE;

	/** The wall time of something that will not happen; later than any other. */
	public static final Instant WALL_NEVER = Instant.ofEpochMilli(Long.MAX_VALUE);

	/** The wall time of something that has not happened; earlier than any other. */
	public static final Instant WALL_NONE = Instant.ofEpochMilli(Long.MIN_VALUE);

	/**
	 * The cap on periods, delays and timeouts, so that adding two of them to a monotonic
	 * time cannot overflow.
	 */
	public static final Duration MAX_DURATION = Duration.ofDays(100 * 365);

	/**
	 * Converts a wall time to a monotonic one, at most {@link #MAX_DURATION} from now.
	 */
	long toMonotonicNanos(Instant wall) {
		Instant capped = max(this.wall.minus(MAX_DURATION), min(this.wall.plus(MAX_DURATION), wall));
		return wall.equals(WALL_NEVER) ? NEVER_NANOS : this.nowNanos + Duration.between(this.wall, capped).toNanos();
	}

	/** Converts a monotonic time to a wall time. */
	Instant toWall(long monotonicNanos) {
		return (monotonicNanos == NEVER_NANOS) ? WALL_NEVER
				: this.wall.plusMillis(TimeUnit.NANOSECONDS.toMillis(monotonicNanos - this.nowNanos));
	}

	public static Instant min(Instant one, Instant other) {
		return one.isBefore(other) ? one : other;
	}

	static Instant max(Instant one, Instant other) {
		return one.isAfter(other) ? one : other;
	}

}
