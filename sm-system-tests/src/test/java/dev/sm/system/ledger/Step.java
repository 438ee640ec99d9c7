package dev.sm.system.ledger;

/** What {@link Operators} do, and the clients beside them. */
enum Step {

	/** The application adds an id to a notebook. */
	APPEND,

	/** Reads a notebook, and sets it to that value with a further id. */
	SET,

	/** Like {@link #SET}, with a field that the class lacks. */
	SET_UNREADABLE,

	/** Reads a notebook, and removes that value. */
	REMOVE,

	/** Adds an id by SQL, reloads the state, and reads the notebook. */
	CORRECT,

	/** Cancels a timer at about the time when it fires. */
	CANCEL,

	SEND,

	/** Sends a message that fails twice, with nearly the same error as poison. */
	SEND_FLAKY,

	/** Sends a message that fails until it is discarded. */
	SEND_POISON,

	/** Retries all failures. It counts as declined if there was none. */
	RETRY,

	/**
	 * Discards the poison's group of failures. It counts as declined if that was empty.
	 */
	DISCARD

}
