package dev.sm.internal.coordination;

import java.time.Instant;

/**
 * Witness of the sessions whose holders use this store. A copy of a store, such as a dump
 * of production in staging, has the sessions and addresses of instances that use the
 * original. Nothing in the data tells the two apart. But only in the original do these
 * instances renew their sessions. So an address counts only once its session is
 * <em>confirmed</em>: it was opened or renewed while this instance was looking.
 * Thread-safe.
 */
public interface SessionWitness {

	/** The witness for a store that cannot tell. It confirms every session. */
	SessionWitness NONE = new SessionWitness() {
	};

	/** Whether a session is confirmed. It may have ended since. */
	default boolean isConfirmed(String sessionId) {
		return true;
	}

	/**
	 * Waits until a session is confirmed or has ended, at most for its TTL.
	 * @return whether it is confirmed
	 */
	default boolean awaitConfirmed(String sessionId) throws InterruptedException {
		return true;
	}

	/** When this instance last opened a session. What was written later is no copy. */
	default Instant joinedAt() {
		return Instant.EPOCH;
	}

	/**
	 * Adds a listener for newly confirmed sessions.
	 * @param listener returns at once
	 */
	default void addListener(Runnable listener) {
	}

}
