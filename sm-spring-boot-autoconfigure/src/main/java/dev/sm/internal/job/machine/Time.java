package dev.sm.internal.job.machine;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * One instant by both clocks.
 *
 * @param now the monotonic time in nanoseconds
 * @param wall the application's time in milliseconds
 */
public record Time(long now, long wall) {

	/** Later than every time, by either clock. */
	public static final long NEVER = Long.MAX_VALUE;

	/** Stands for a wall time of something that has not happened. */
	public static final long NONE = Long.MIN_VALUE;

	/** The longest duration; two of them still fit into a {@code long} of nanoseconds. */
	public static final Duration MAX_DURATION = Duration.ofDays(100 * 365);

	/** Converts a wall time to a monotonic one. */
	long toMonotonic(long wall) {
		long limit = MAX_DURATION.toMillis();
		return (wall == NEVER) ? NEVER
				: this.now + nanos(Math.max(this.wall - limit, Math.min(this.wall + limit, wall)) - this.wall);
	}

	/** Converts a monotonic time to a wall time. */
	long toWall(long monotonic) {
		return (monotonic == NEVER) ? NEVER : this.wall + TimeUnit.NANOSECONDS.toMillis(monotonic - this.now);
	}

	static long nanos(long millis) {
		return TimeUnit.MILLISECONDS.toNanos(millis);
	}

}
