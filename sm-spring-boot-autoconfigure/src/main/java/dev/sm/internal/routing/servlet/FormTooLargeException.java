package dev.sm.internal.routing.servlet;

/**
 * Thrown when a form that may contain the key is larger than an instance reads before it
 * knows the owner.
 */
@SuppressWarnings("serial")
final class FormTooLargeException extends RuntimeException {

	FormTooLargeException(int limit) {
		super("a form of more than " + limit + " bytes must have its key in the path, the query or a header");
	}

}
