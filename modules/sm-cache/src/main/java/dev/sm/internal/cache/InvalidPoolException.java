package dev.sm.internal.cache;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the configuration of a pool is invalid.
 */
@SuppressWarnings("serial")
public class InvalidPoolException extends IllegalArgumentException {

	private final String action;

	public InvalidPoolException(String pool, String message) {
		this(pool, message, (Throwable) null);
	}

	public InvalidPoolException(String pool, String message, @Nullable Throwable cause) {
		super("pool '" + pool + "': " + message, cause);
		this.action = "Correct the properties below 'sm.cache.pools." + pool + "'.";
	}

	public InvalidPoolException(String pool, String message, String action) {
		super("pool '" + pool + "': " + message);
		this.action = action;
	}

	/** Returns advice for the user: which property or bean to change, and how. */
	public String getAction() {
		return this.action;
	}

}
