package dev.sm.internal.message;

import java.util.List;

import static dev.sm.internal.message.MessageSql.cut;
import static dev.sm.internal.message.MessageSql.seqIn;

/**
 * Stores in a row how its delivery has failed, and when to try again. Thread-safe.
 */
final class MessageRetries {

	private static final int MAX_ERROR_LENGTH = 1000;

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
	void setCrashMarker(List<StoredMessage> batch) {
		StoredMessage.byKey(batch)
			.forEach((hash, rows) -> this.database.update(rows.get(0).inbox(), hash, SET_ERROR
				.formatted(this.sql.byPrimaryKey(), StoredMessage.CRASH_MARKER, seqIn(StoredMessage.seqs(rows)))));
	}

	/** Writes a row without changing it, and so throws if the database refuses writes. */
	void touch(StoredMessage message) {
		this.database.update(message.inbox(), message.hash(),
				TOUCH.formatted(this.sql.byPrimaryKey(), seqIn(List.of(message.seq()))));
	}

	/**
	 * Counts a failed attempt, and stores its error and the time of the retry. Returns
	 * false if the row was handled, replaced or cancelled meanwhile.
	 */
	boolean recordFailure(StoredMessage message, String error, long retryAt) {
		// PostgreSQL rejects the NUL character in text
		String text = cut(error, MAX_ERROR_LENGTH).replace('\0', ' ');
		return recordRetry(message, message.attempts() + 1, false, text, retryAt);
	}

	/**
	 * Records that a listener wants its message again later, which counts as no failed
	 * attempt. Clears a {@link StoredMessage#CRASH_MARKER}, since the process has
	 * survived the delivery.
	 */
	void recordPostponement(StoredMessage message, long retryAt) {
		recordRetry(message, message.attempts(), true, message.hasCrashMarker() ? "" : message.error(), retryAt);
	}

	/**
	 * Stores the outcome of an attempt and the time of the next one. If {@link #wakeUp}
	 * was called while the listener was running, the row is due at once instead, because
	 * the listener may have missed the reason for that call. Returns false if the row is
	 * gone.
	 */
	private boolean recordRetry(StoredMessage message, int attempts, boolean postponed, String error, long retryAt) {
		String statement = RECORD_RETRY.formatted(this.sql.byPrimaryKey());
		return this.database.write(statement,
				this.sql.rowArgs(message, attempts, postponed, error, message.wakeUps(), retryAt));
	}

	/**
	 * Makes a row due now, and counts that in {@code wake_ups} so that a listener that is
	 * running cannot delay the row again. Returns false if the row is gone.
	 */
	boolean wakeUp(StoredMessage message, long now) {
		return this.database.write(WAKE_ROW.formatted(this.sql.byPrimaryKey()), this.sql.rowArgs(message, now));
	}

}
