package dev.sm.internal.message.table;

import java.util.List;

import static dev.sm.internal.message.table.MessageSql.seqIn;

/**
 * Stores in a row how its delivery has failed, and when to try again. Thread-safe.
 */
public final class MessageRetries {

	private static final String RECORD_RETRY = """
			update %s set attempts = ?, postponed = ?, error = ?, next_at = case when wake_ups = ? then ? else due_at end
			where key_hash = ? and service = ? and inbox = ? and seq = ? and id = ?""";

	private static final String WAKE_ROW = """
			update %s set next_at = least(next_at, ?), wake_ups = wake_ups + 1
			where key_hash = ? and service = ? and inbox = ? and seq = ? and id = ?""";

	private static final String SET_ERROR = "update %s set error = '%s' where key_hash = ? and service = ? and inbox = ? and %s";

	private static final String TOUCH = "update %s set attempts = attempts where key_hash = ? and service = ? and inbox = ? and %s";

	private final MessageSql sql;

	private final MessageDatabase database;

	MessageRetries(MessageSql sql, MessageDatabase database) {
		this.sql = sql;
		this.database = database;
	}

	/**
	 * Writes {@link StoredMessage#CRASH_MARKER} to the rows of a batch before its
	 * delivery. If the batch crashes this process, the next owner sees the marker, and
	 * delivers these messages one by one.
	 */
	public void setCrashMarker(List<StoredMessage> batch) {
		StoredMessage.byKey(batch)
			.forEach((hash, rows) -> this.database.update(rows.get(0).inbox(), hash, SET_ERROR
				.formatted(this.sql.byPrimaryKey(), StoredMessage.CRASH_MARKER, seqIn(StoredMessage.seqs(rows)))));
	}

	/** Writes a row without changing it, and so throws if the database refuses writes. */
	public void touch(StoredMessage message) {
		this.database.update(message.inbox(), message.hash(),
				TOUCH.formatted(this.sql.byPrimaryKey(), seqIn(List.of(message.seq()))));
	}

	/**
	 * Counts a failed attempt, and stores its error and the time of the retry. Returns
	 * false if the row was handled, replaced or cancelled meanwhile.
	 */
	public boolean recordFailure(StoredMessage message, String error, long retryAtEpochMillis) {
		return recordRetry(message, message.attempts() + 1, false, error, retryAtEpochMillis);
	}

	/** Marks a row as failing, and counts an attempt only if it has none yet. */
	public void recordUnreadable(StoredMessage message, String error, long retryAtEpochMillis) {
		recordRetry(message, Math.max(1, message.attempts()), false, error, retryAtEpochMillis);
	}

	/**
	 * Records that a listener wants its message again later, which counts as no failed
	 * attempt. Clears a {@link StoredMessage#CRASH_MARKER}, since the process has
	 * survived the delivery.
	 */
	public void recordPostponement(StoredMessage message, long retryAtEpochMillis) {
		recordRetry(message, message.attempts(), true, message.hasCrashMarker() ? "" : message.error(),
				retryAtEpochMillis);
	}

	/**
	 * Stores the outcome of an attempt and the time of the next one. If {@link #wakeUp}
	 * was called while the listener was running, the row is due immediately instead,
	 * because the listener may have missed the reason for that call. Returns false if the
	 * row is gone.
	 */
	private boolean recordRetry(StoredMessage message, int attempts, boolean postponed, String error,
			long retryAtEpochMillis) {
		String statement = RECORD_RETRY.formatted(this.sql.byPrimaryKey());
		return this.database.write(statement, this.sql.rowArgs(message, attempts, postponed, ErrorText.write(error),
				message.wakeUps(), retryAtEpochMillis));
	}

	/**
	 * Makes a row due now, and counts that in {@code wake_ups} so that a listener that is
	 * running cannot delay the row again. Returns false if the row is gone.
	 */
	public boolean wakeUp(StoredMessage message, long nowEpochMillis) {
		return this.database.write(WAKE_ROW.formatted(this.sql.byPrimaryKey()),
				this.sql.rowArgs(message, nowEpochMillis));
	}

}
