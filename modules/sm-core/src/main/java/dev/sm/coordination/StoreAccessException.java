package dev.sm.coordination;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the store refuses a request and waiting cannot help: the login is wrong, a
 * permission or a table is missing, or the store is read-only, full or not supported. The
 * message quotes the store. During the start, it fails the application immediately.
 * Later, sm logs it once and keeps trying.
 */
@SuppressWarnings("serial")
public class StoreAccessException extends CoordinationException {

	public StoreAccessException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
