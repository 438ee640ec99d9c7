package dev.sm.internal.operations.console;

import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/**
 * State of this instance's session with the coordination store. Immutable.
 *
 * @param store the type of the store, such as {@code etcd}
 * @param respondedAt when the store last responded, in milliseconds since 1970; 0 while
 * it responds, or if it never has
 * @param error the last error, or {@code null}
 * @param affinity whether shards are served without a session
 */
public record SessionState(String participant, String store, boolean valid, long respondedAt, @Nullable String error,
		boolean affinity) {

	/** A status code such as {@code UNAVAILABLE} and the details that follow it. */
	private static final Pattern STATUS_DETAILS = Pattern.compile(": [A-Z_]{6,}: .*", Pattern.DOTALL);

	public SessionState {
		error = (error != null) ? STATUS_DETAILS.matcher(error).replaceFirst("") : null;
	}

	/** The state of an instance without further information. */
	static final SessionState UNKNOWN = new SessionState("", "", true, 0, null, false);

}
