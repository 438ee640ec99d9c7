package dev.sm.internal.coordination;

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

	/** Whether a session is confirmed, and not known to have ended. */
	default boolean isConfirmed(String sessionId) {
		return true;
	}

	/**
	 * Adds a listener for newly confirmed sessions.
	 * @param listener returns immediately
	 */
	default void addListener(Runnable listener) {
	}

}
