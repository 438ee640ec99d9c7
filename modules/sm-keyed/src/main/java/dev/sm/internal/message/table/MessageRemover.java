package dev.sm.internal.message.table;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.keyed.sql.IndexedStatements;

import static dev.sm.internal.message.table.MessageSql.seqIn;

/**
 * Deletes the rows that a listener has handled. Thread-safe.
 */
public final class MessageRemover {

	private static final String TRY_LOCK = """
			select seq from %s where key_hash = ? and service = ? and inbox = ? and %s for update skip locked""";

	private static final String DELETE_KEY = "delete %s from %s where key_hash = ? and service = ? and id not in ('' %s)";

	private final MessageSql sql;

	private final MessageDatabase database;

	private final BulkChanges bulk;

	MessageRemover(MessageSql sql, MessageDatabase database, BulkChanges bulk) {
		this.sql = sql;
		this.database = database;
		this.bulk = bulk;
	}

	/**
	 * Deletes a row. Returns {@code false} if the row has been handled, replaced or
	 * cancelled in the meantime.
	 */
	public boolean remove(StoredMessage message) {
		String statement = this.sql.deleteRow();
		return this.database.write(MessageDatabase.withoutTimeout(
				(connection) -> IndexedStatements.execute(connection, 0, statement, this.sql.rowArgs(message)))) > 0;
	}

	/** Deletes the rows of a key in all inboxes, except those with the given ids. */
	public void removeKey(String hash, List<String> keptIds) {
		List<Object> parameters = new ArrayList<>(List.of(hash, this.sql.service()));
		parameters.addAll(keptIds);
		this.database.write(
				DELETE_KEY.formatted(this.sql.deleteAlias(), this.sql.byPrimaryKey(), ", ?".repeat(keptIds.size())),
				parameters);
	}

	public boolean canRemoveUnlocked() {
		return this.sql.lateralJoins();
	}

	/**
	 * Deletes rows of one inbox with a single statement that skips locked rows. Call this
	 * method only if {@link #canRemoveUnlocked()} returns {@code true}.
	 * @return the deleted rows; the other rows no longer exist or are locked
	 */
	public Set<StoredMessage> removeUnlocked(List<StoredMessage> rows) {
		Set<String> ids = Set
			.copyOf(this.bulk.deleteUnlocked(rows.get(0).inbox(), rows.stream().map(StoredMessage::rowId).toList()));
		return rows.stream().filter((row) -> ids.contains(row.id())).collect(Collectors.toSet());
	}

	/**
	 * Deletes rows in the transaction of their listener. Row ids are compared as well as
	 * sequence numbers, because after a failover, a new message can have the sequence
	 * number of a lost message.
	 * <p>
	 * Deleting a timer could deadlock with a request that has locked the timer and is
	 * waiting for rows that the listener has changed. To prevent this, the listener's
	 * pending changes are flushed first, and the timers' rows are locked last, without
	 * waiting.
	 * @return {@code false} if a row no longer exists, or was skipped because another
	 * transaction has locked it. If the only row is a message, the delete waits for the
	 * lock instead of skipping the row
	 */
	public boolean removeInListener(List<StoredMessage> rows) {
		List<StoredMessage> timers = rows.stream().filter(StoredMessage::isTimer).toList();
		TransactionState transaction = this.database.currentTransaction();
		if (!timers.isEmpty() && transaction != null) {
			transaction.status().flush();
		}
		// Guarantee M4: the row of a cancelled or replaced timer is missing, locked, or
		// has a new id. The result is then false, so that the listener is rolled back.
		if (canRemoveUnlocked() && (rows.size() > 1 || !timers.isEmpty())) {
			return removeUnlocked(rows).size() == rows.size();
		}
		return StoredMessage.byKey(timers).values().stream().allMatch(this::tryLock)
				&& ((rows.size() == 1) ? remove(rows.get(0)) : removeAll(rows));
	}

	/**
	 * Tries to lock rows of one key without waiting, and returns whether all of them were
	 * locked.
	 */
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
