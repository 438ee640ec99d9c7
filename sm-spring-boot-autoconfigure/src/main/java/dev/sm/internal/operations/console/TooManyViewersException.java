package dev.sm.internal.operations.console;

/**
 * Thrown when too many browsers are connected to the console.
 */
@SuppressWarnings("serial")
final class TooManyViewersException extends RuntimeException {

	TooManyViewersException(String message) {
		super(message);
	}

}
