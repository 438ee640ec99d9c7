package dev.sm.coordination;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * Session of an instance, which shows that it is alive. The store removes the keys that
 * are bound to a session when it expires or is {@linkplain CoordinationStore#endSession
 * ended}. Implementations are thread-safe and have no clock: the holder of the session
 * decides when to renew it, and when to consider it expired.
 */
public interface Session {

	/** The maximum TTL that every store accepts. */
	Duration MAX_TTL = Duration.ofDays(1);

	/**
	 * Checks a TTL.
	 * @param ttl the TTL
	 * @return the TTL
	 * @throws IllegalArgumentException if it is not positive or above {@link #MAX_TTL}
	 */
	static Duration checkTtl(Duration ttl) {
		if (ttl.isNegative() || ttl.isZero() || ttl.compareTo(MAX_TTL) > 0) {
			throw new IllegalArgumentException(
					"'ttl' of a session must be more than 0 and at most " + MAX_TTL + " (was " + ttl + ")");
		}
		return ttl;
	}

	/**
	 * Identifies this session.
	 * @return an id that no other session of this store ever has
	 */
	String id();

	/**
	 * Returns the TTL of the session after each renewal.
	 * @return the granted TTL
	 */
	Duration ttl();

	/**
	 * Renews the session for another TTL.
	 * @return completes when the store has responded; completes exceptionally with
	 * {@link SessionLostException} if the session has ended, and with another exception
	 * if there was no response
	 */
	CompletionStage<Void> renew();

}
