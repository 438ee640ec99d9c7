package dev.sm.coordination;

/**
 * Thrown when a session has ended, because it was closed or not renewed in time. The
 * holder needs a new session.
 */
@SuppressWarnings("serial")
public class SessionLostException extends CoordinationException {

	public SessionLostException(String sessionId) {
		super("session '" + sessionId + "' has expired; open a new one");
	}

}
