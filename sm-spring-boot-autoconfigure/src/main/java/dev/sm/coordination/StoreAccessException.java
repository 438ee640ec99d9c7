package dev.sm.coordination;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when retries cannot help, because credentials are wrong, a permission is
 * missing, or the tables do not exist.
 */
@SuppressWarnings("serial")
public class StoreAccessException extends CoordinationException {

	public StoreAccessException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
