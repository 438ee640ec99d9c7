package dev.sm.internal.state.table;

import java.time.Clock;
import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Decides when the values of a state expire.
 */
public final class Expiry {

	public static final Expiry NEVER = new Expiry(null, Clock.systemUTC());

	private final @Nullable Duration timeToLive;

	private final Clock clock;

	/**
	 * @param timeToLive how long a value lives after its last write, or {@code null} if
	 * values never expire
	 */
	public Expiry(@Nullable Duration timeToLive, Clock clock) {
		this.timeToLive = timeToLive;
		this.clock = clock;
	}

	public @Nullable Duration timeToLive() {
		return this.timeToLive;
	}

	/**
	 * Returns the instant, in milliseconds since 1970, at or before which a value must
	 * have been written to be expired now. Without a time to live, no value is that old.
	 */
	public long cutoffEpochMillis() {
		return (this.timeToLive != null) ? this.clock.millis() - this.timeToLive.toMillis() : Long.MIN_VALUE;
	}

	public boolean hasExpired(StateRow row) {
		return row.writtenAtEpochMillis <= cutoffEpochMillis();
	}

}
