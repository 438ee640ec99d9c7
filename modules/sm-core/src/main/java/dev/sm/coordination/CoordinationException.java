package dev.sm.coordination;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the coordination store rejected a request or did not respond.
 */
@SuppressWarnings("serial")
public class CoordinationException extends RuntimeException {

	public CoordinationException(String message) {
		super(message);
	}

	public CoordinationException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
