package dev.sm.internal.coordination.session;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Status of this instance's session, as last known. Immutable.
 *
 * @param valid whether the session is currently valid
 * @param sessionId the id of the session, or {@code null} if there is none
 * @param lastError the last error, for messages, or {@code null} if the last request
 * succeeded
 * @param silence the time since the last response of the store, or {@code null} if there
 * was none
 */
public record MembershipStatus(boolean valid, @Nullable String sessionId, @Nullable String lastError,
		@Nullable Duration silence) {

	/**
	 * Creates a status without the time of the last response.
	 * @param sessionId its id, or {@code null}
	 * @param lastError the last error, or {@code null}
	 */
	public MembershipStatus(boolean valid, @Nullable String sessionId, @Nullable String lastError) {
		this(valid, sessionId, lastError, null);
	}

}
