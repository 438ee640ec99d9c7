package dev.sm.internal.message;

/**
 * Thrown to roll back a listener's transaction, because someone else has handled,
 * replaced or cancelled its row meanwhile, or is doing so.
 */
@SuppressWarnings("serial")
final class SupersededException extends RuntimeException {

	SupersededException() {
		super("The listener is rolled back, because its message was handled or changed elsewhere");
	}

}
