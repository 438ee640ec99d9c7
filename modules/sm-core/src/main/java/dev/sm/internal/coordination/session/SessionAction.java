package dev.sm.internal.coordination.session;

import java.time.Duration;

/**
 * Action that the state machine of a session requests from its driver.
 */
public sealed interface SessionAction {

	/**
	 * Request to open a session, which leads to {@link SessionEvent.Opened} or
	 * {@link SessionEvent.OpenFailed}.
	 */
	record Open(Duration ttl) implements SessionAction {

	}

	/**
	 * Request to renew a session, which leads to {@link SessionEvent.Renewed},
	 * {@link SessionEvent.RenewFailed} or {@link SessionEvent.Lost}. Renewals may
	 * overlap.
	 */
	record Renew(String sessionId) implements SessionAction {

	}

	/** Request to close a session, which needs no response. */
	record Close(String sessionId) implements SessionAction {

	}

	/** Request to notify all services that a session has begun. */
	record Began(SessionValidity session) implements SessionAction {

	}

	/** Request to notify all services that a session has ended. */
	record Ended(SessionValidity session, String reason) implements SessionAction {

	}

}
