package dev.sm.internal.message;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.jdbc.IndexedStatements;

import static dev.sm.internal.message.MessageSql.seqIn;

/**
 * Deletes the rows that a listener has handled. Thread-safe.
 */
final class MessageRemover {

	private static final String TRY_LOCK = """
			select seq from %s where key_hash = ? and service = ? and inbox = ? and %s for update skip locked""";

	private final MessageSql sql;

	private final MessageDatabase database;

	private final BulkChanges bulk;

	MessageRemover(MessageSql sql, MessageDatabase database, BulkChanges bulk) {
		this.sql = sql;
		this.database = database;
		this.bulk = bulk;
	}

	/**
	 * Deletes a row. Returns false if it was handled, replaced or cancelled meanwhile.
	 */
	boolean remove(StoredMessage message) {
		String statement = this.sql.deleteRow();
		return this.database.write(MessageDatabase.withoutTimeout(
				(connection) -> IndexedStatements.execute(connection, 0, statement, this.sql.rowArgs(message)))) > 0;
	}

	boolean canRemoveUnlocked() {
		return this.sql.lateralJoins();
	}

	/**
	 * Deletes rows of one inbox with one statement that waits for no lock. Only call it
	 * if {@link #canRemoveUnlocked()}.
	 * @return the deleted rows; the others are gone or locked
	 */
	Set<StoredMessage> removeUnlocked(List<StoredMessage> rows) {
		Set<String> ids = Set
			.copyOf(this.bulk.deleteUnlocked(rows.get(0).inbox(), rows.stream().map(StoredMessage::rowId).toList()));
		return rows.stream().filter((row) -> ids.contains(row.id())).collect(Collectors.toSet());
	}

	/**
	 * Deletes rows in the transaction of their listener. For timers, this must not
	 * deadlock with a request that has locked a timer and wants rows that the listener
	 * has changed. So the listener's pending changes are flushed first, and the timers'
	 * rows are locked last, without waiting. The ids are compared too, because after a
	 * failover a new message can have the number of a lost one.
	 * @return false if a row is gone, or was skipped because another transaction has
	 * locked it. A single message is never skipped
	 */
	boolean removeInListener(List<StoredMessage> rows) {
		List<StoredMessage> timers = rows.stream().filter(StoredMessage::isTimer).toList();
		TransactionState transaction = this.database.currentTransaction();
		if (!timers.isEmpty() && transaction != null) {
			transaction.status().flush();
		}
		if (canRemoveUnlocked() && (rows.size() > 1 || !timers.isEmpty())) {
			return removeUnlocked(rows).size() == rows.size();
		}
		return StoredMessage.byKey(timers).values().stream().allMatch(this::tryLock)
				&& ((rows.size() == 1) ? remove(rows.get(0)) : removeAll(rows));
	}

	/** Locks rows of one key without waiting, and returns whether it has got them all. */
	private boolean tryLock(List<StoredMessage> rows) {
		String statement = TRY_LOCK.formatted(this.sql.byPrimaryKey(), seqIn(StoredMessage.seqs(rows)));
		return this.database
			.query(statement, this.sql.keyArgs(rows.get(0).inbox(), rows.get(0).hash()), (row, number) -> true)
			.size() == rows.size();
	}

	private boolean removeAll(List<StoredMessage> rows) {
		List<RowId> ids = rows.stream().map(StoredMessage::rowId).toList();
		return this.bulk.delete(rows.get(0).inbox(), ids) == rows.size();
	}

}
