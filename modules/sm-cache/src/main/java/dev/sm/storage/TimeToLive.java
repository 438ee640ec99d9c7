package dev.sm.storage;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Converter of TTLs into the whole milliseconds that nodes use, rounded up so that a
 * short TTL never becomes zero.
 */
public final class TimeToLive {

	/** The maximum TTL; longer ones are reduced to it. */
	public static final Duration MAX = Duration.ofDays(36_500);

	private TimeToLive() {
	}

	/**
	 * Converts a TTL into milliseconds.
	 * @param ttl the TTL, positive
	 * @return the milliseconds, rounded up: 1 to {@link #MAX}
	 */
	public static long toMillis(Duration ttl) {
		if (ttl.compareTo(MAX) >= 0) {
			return MAX.toMillis();
		}
		long millis = ttl.toMillis();
		return ttl.minusMillis(millis).isZero() ? millis : millis + 1;
	}

	static void check(@Nullable Duration ttl) {
		if (ttl != null && (ttl.isZero() || ttl.isNegative())) {
			throw new IllegalArgumentException("'ttl' must be positive (was " + ttl + ")");
		}
	}

}
