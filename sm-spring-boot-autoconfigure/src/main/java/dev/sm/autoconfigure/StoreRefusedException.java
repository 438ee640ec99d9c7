package dev.sm.autoconfigure;

import dev.sm.internal.operations.diagnostics.StartFailureException;

/** Thrown when the coordination store rejects the login or a permission is missing. */
@SuppressWarnings("serial")
final class StoreRefusedException extends StartFailureException {

	/**
	 * Creates an exception.
	 * @param store the store and why it was selected
	 * @param cause the error of the store
	 */
	StoreRefusedException(String store, Throwable cause) {
		super("The coordination store (" + store + ") rejected this application: " + cause.getMessage(),
				"Check user, password and permissions in the properties below 'sm.coordination'.", cause);
	}

}
