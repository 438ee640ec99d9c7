package dev.sm.internal.coordination.session;

import dev.sm.coordination.StoreAccessException;

/**
 * Listener for the sessions of this instance. It is called on the event loop of the
 * {@link SessionDriver}, and must not block.
 */
public interface MembershipListener {

	/** Called when a session has begun. */
	void began(SessionValidity session);

	/** Called when the store rejects this instance, and retries cannot help. */
	default void refused(StoreAccessException refusal) {
	}

	/**
	 * Called as soon as a session has ended, on the thread of renewals, because the event
	 * loop may be busy. {@link #ended} follows on the loop.
	 */
	default void expired(SessionValidity session) {
	}

	/** Called on the event loop when a session has ended. */
	default void ended(SessionValidity session, String reason) {
	}

}
