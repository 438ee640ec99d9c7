package dev.sm.internal.message;

/**
 * Thrown if this release cannot read a stored message or its context, or has no method
 * for it, so that no listener has been called. Another release may be able to handle it.
 */
@SuppressWarnings("serial")
final class UnreadableMessageException extends IllegalStateException {

	UnreadableMessageException(String message) {
		this(new IllegalStateException(message));
	}

	UnreadableMessageException(RuntimeException cause) {
		super(cause.getMessage(), cause);
	}

}
