package dev.sm.internal.coordination.session;

import java.time.Duration;

/**
 * Event for the state machine of a session.
 */
public sealed interface SessionEvent {

	/**
	 * Event that starts the state machine: it opens a session and keeps one from now on.
	 */
	record Start() implements SessionEvent {

	}

	/**
	 * Event for an opened session.
	 *
	 * @param sentAtNanos when the request was <em>sent</em>, read before that
	 */
	record Opened(String sessionId, Duration ttl, long sentAtNanos) implements SessionEvent {

	}

	/** Event for a session that could not be opened, or whose outcome is unknown. */
	record OpenFailed(String reason) implements SessionEvent {

	}

	/**
	 * Event for a successful renewal.
	 *
	 * @param sentAtNanos when the renewal was <em>sent</em>, read before that
	 */
	record Renewed(String sessionId, long sentAtNanos) implements SessionEvent {

	}

	/** Event for a renewal without a response. */
	record RenewFailed(String sessionId, String reason) implements SessionEvent {

	}

	/** Event for a session that has ended in the store. */
	record Lost(String sessionId) implements SessionEvent {

	}

	/**
	 * Event that ends the session until the next {@link Start}, because this instance
	 * cannot react to events.
	 */
	record Suspend(String reason) implements SessionEvent {

	}

	/** Event that ends the session for good. */
	record Stop() implements SessionEvent {

	}

	/** Event for the passing of time. */
	record Tick() implements SessionEvent {

	}

}
