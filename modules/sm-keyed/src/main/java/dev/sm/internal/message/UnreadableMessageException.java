package dev.sm.internal.message;

/**
 * Thrown if this release cannot read a stored message, so that its listener has not been
 * called. Another release may be able to read it.
 */
@SuppressWarnings("serial")
final class UnreadableMessageException extends IllegalStateException {

	UnreadableMessageException(RuntimeException cause) {
		super(cause.getMessage(), cause);
	}

}
