package dev.sm.internal.backplane.connection;

/**
 * How an {@link Attempt} has ended.
 *
 * @param text the answer, or the reason why there is none
 * @param deadlineNanos that of the command, after which nobody waits for this result
 */
record Result(long attempt, Status status, String text, long deadlineNanos) {

	enum Status {

		SUCCESS,

		/** It was not written, and another connection of the key may take it. */
		MISDIRECTED,

		/** It was not written, and fails. */
		REFUSED,

		/** It may have been written. */
		UNKNOWN

	}

}
