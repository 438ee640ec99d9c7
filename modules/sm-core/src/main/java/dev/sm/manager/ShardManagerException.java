package dev.sm.manager;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a request about shards was rejected, or the coordination store did not
 * answer it.
 */
@SuppressWarnings("serial")
public class ShardManagerException extends RuntimeException {

	/** Reason for the failure of a request. */
	public enum Kind {

		/** The request names something that does not exist. */
		NOT_FOUND,

		/** The request conflicts with the current state. */
		CONFLICT,

		/** The store did not respond, so the outcome is unknown. */
		UNAVAILABLE

	}

	private final Kind kind;

	public ShardManagerException(Kind kind, String message) {
		this(kind, message, null);
	}

	public ShardManagerException(Kind kind, String message, @Nullable Throwable cause) {
		super(message, cause);
		this.kind = kind;
	}

	public Kind getKind() {
		return this.kind;
	}

}
