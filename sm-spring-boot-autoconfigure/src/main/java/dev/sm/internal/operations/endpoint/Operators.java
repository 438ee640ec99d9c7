package dev.sm.internal.operations.endpoint;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.SecurityContext;

/**
 * Access rule for write operations of endpoints.
 *
 * @param role the required role, or {@code null} for none
 */
public record Operators(@Nullable String role) {

	/** Access for all users who can reach the endpoint. */
	public static final Operators ANYBODY = new Operators(null);

	/**
	 * Rejects users without the role. JMX has no roles, but its own access rules.
	 * @throws NotAllowedException if the user lacks the role
	 */
	void check(SecurityContext user) {
		if (this.role != null && user != SecurityContext.NONE && !user.isUserInRole(this.role)) {
			throw new NotAllowedException("this requires the role '" + this.role + "'");
		}
	}

	/** Thrown when a user lacks the permission for a request. */
	@SuppressWarnings("serial")
	static final class NotAllowedException extends RuntimeException {

		private NotAllowedException(String message) {
			super(message);
		}

	}

}
