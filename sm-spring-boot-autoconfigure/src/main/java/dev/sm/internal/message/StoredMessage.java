package dev.sm.internal.message;

/**
 * The row of a message or a timer. Times are milliseconds since 1970.
 *
 * @param seq orders the messages of a key; negative for a timer
 * @param id new each time that a timer is set, so it also serves as the row's version
 * @param nextAt when a poll finds the row
 * @param attempts how often its listener has failed, or was running at a repeated crash
 * @param postponed whether its listener has last asked for a retry at {@code nextAt}
 * @param wakeUps how often someone has asked to retry it now
 * @param trace the headers of the sender's trace, one on each line
 * @param error the text of its last failure, or {@code ""}
 */
record StoredMessage(String hash, long seq, String id, String key, long dueAt, long nextAt, int attempts,
		boolean postponed, int wakeUps, byte[] payload, String trace, String error) {

	boolean isTimer() {
		return this.seq < 0;
	}

	/**
	 * Whether its listener has thrown, so that {@link #nextAt} is the time of a retry.
	 */
	boolean isRetry() {
		return this.attempts > 0 || this.postponed;
	}

	/** A message that waits for no retry is ready in its turn, even if it is parked. */
	boolean isReady(long now) {
		return this.nextAt <= now || (!isTimer() && !isRetry());
	}

	/**
	 * Whether it was running at a repeated crash when it was last delivered, alone or in
	 * a batch.
	 */
	boolean isFatal() {
		return MessageTable.FATAL.equals(this.error);
	}

}
