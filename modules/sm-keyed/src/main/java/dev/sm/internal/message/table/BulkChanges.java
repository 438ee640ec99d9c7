package dev.sm.internal.message.table;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.keyed.sql.IndexedStatements;

import static dev.sm.internal.jdbc.Statements.placeholders;
import static dev.sm.internal.jdbc.Statements.repeat;
import static dev.sm.internal.message.table.MessageSql.PAGE;

/**
 * Deletes rows of several keys, or makes them due, with few statements. Thread-safe.
 */
public final class BulkChanges {

	/**
	 * A subquery that locks those of some rows that nobody else has locked. It looks up
	 * each row by its primary key, which PostgreSQL might not do for a list of
	 * conditions. The statement around it must compare the ids again, because the
	 * partitions of a table have rows with equal {@code ctid}.
	 */
	private static final String UNLOCKED_CTIDS = """
			select m.ctid from unnest((select ?::text[]), (select ?::bigint[]), (select ?::text[])) r (h, s, i),
			lateral (select ctid from %s where key_hash = h and service = ? and inbox = ? and seq = s and id = i
			  for update skip locked) m""";

	private static final String DELETE_ROWS = "delete from %1$s where (key_hash, seq, id) in (%2$s) and service = ? and inbox = ? %3$s";

	private static final String DELETE_ROWS_MYSQL = """
			delete m from (%2$s) r straight_join %1$s
			where key_hash = h and seq = s and id = i and service = ? and inbox = ? %3$s""";

	private static final String DELETE_UNLOCKED_ROWS = """
			delete from %1$s where ctid = any (array (%2$s)) and id = any (?) %3$s returning id""";

	private static final String WAKE_ROWS = """
			update %1$s set next_at = due_at, wake_ups = wake_ups + 1
			where (key_hash, seq, id) in (%2$s) and service = ? and inbox = ? %3$s""";

	private static final String WAKE_ROWS_MYSQL = """
			update (%2$s) r straight_join %1$s set next_at = due_at, wake_ups = wake_ups + 1
			where key_hash = h and seq = s and id = i and service = ? and inbox = ? %3$s""";

	private static final String WAKE_UNLOCKED_ROWS = """
			update %1$s set next_at = due_at, wake_ups = wake_ups + 1
			where ctid = any (array (%2$s)) and id = any (?) %3$s returning id""";

	private static final String LOCK_ROWS = """
			select key_hash, seq, id from %1$s
			where (key_hash, seq, id) in (%2$s) and service = ? and inbox = ? %3$s for update skip locked""";

	private static final String LOCK_ROWS_MYSQL = """
			select key_hash, seq, id from (%2$s) r straight_join %1$s
			where key_hash = h and seq = s and id = i and service = ? and inbox = ? %3$s for update skip locked""";

	private static final BulkChange DELETE = new BulkChange(DELETE_ROWS, DELETE_ROWS_MYSQL, DELETE_UNLOCKED_ROWS);

	private static final BulkChange WAKE = new BulkChange(WAKE_ROWS, WAKE_ROWS_MYSQL, WAKE_UNLOCKED_ROWS);

	private static final String LAST_PARKED_MESSAGES = """
			select h, s, coalesce((select id from %1$s where key_hash = h and service = v and inbox = n and seq = s), '')
			from (select key_hash h, service v, inbox n, max(seq) s from %1$s
			  where key_hash in (%2$s) and service = ? and inbox = ? and seq >= 0 and next_at > due_at %3$s
			  group by key_hash, service, inbox) r""";

	private static final String ANY_ROWS = "select key_hash, seq, id from %s where service = ? and inbox = ? and shard_count > 0 limit %s";

	/** Matches the rows whose delivery has neither failed nor been postponed. */
	private static final String NO_RETRY = "and attempts = 0 and postponed = false";

	private final MessageSql sql;

	private final MessageDatabase database;

	private final MessageSearch search;

	BulkChanges(MessageSql sql, MessageDatabase database, MessageSearch search) {
		this.sql = sql;
		this.database = database;
		this.search = search;
	}

	/**
	 * Deletes some rows or makes them due, if they are still failing, and counts them. It
	 * also shows the last parked message of their keys to polls again. Otherwise a key's
	 * later messages could wait until the former time of the retry.
	 */
	public int retryOrDiscard(String inbox, List<RowId> rows, boolean discard) {
		int changed = changeWithoutDeadlock(discard ? DELETE : WAKE, MessageSearch.FAILING, inbox, rows);
		String statement = LAST_PARKED_MESSAGES.formatted(this.sql.byPrimaryKey(), placeholders(rows.size()), NO_RETRY);
		List<Object> keys = Stream.<Object>concat(rows.stream().map(RowId::hash), Stream.of(this.sql.service(), inbox))
			.toList();
		changeWithoutDeadlock(WAKE, NO_RETRY, inbox, this.search.query(statement, keys, RowId::of));
		return changed;
	}

	/** Deletes a few messages and timers of an inbox, failing or not, and counts them. */
	public int removeSome(String inbox) {
		String statement = ANY_ROWS.formatted(this.sql.withIndex("by_next_at"), PAGE);
		List<RowId> rows = this.search.query(statement, List.of(this.sql.service(), inbox), RowId::of);
		return changeWithoutDeadlock(DELETE, "", inbox, rows);
	}

	/** Deletes rows and counts them. It waits for locks without a timeout. */
	int delete(String inbox, List<RowId> rows) {
		return change(DELETE, "", inbox, rows, 0);
	}

	/** Deletes rows that the connection's transaction has locked. */
	void deleteOwn(Connection connection, String inbox, List<RowId> rows) throws SQLException {
		if (this.sql.lateralJoins()) {
			changeUnlocked(connection, DELETE, "", inbox, rows);
		}
		else {
			change(connection, DELETE, "", inbox, rows, 0);
		}
	}

	/**
	 * Deletes the rows that nobody has locked, and returns their ids. It needs
	 * {@link MessageSql#lateralJoins()}.
	 */
	List<String> deleteUnlocked(String inbox, List<RowId> rows) {
		return changeUnlocked(DELETE, "", inbox, rows);
	}

	private List<String> changeUnlocked(BulkChange action, String condition, String inbox, List<RowId> rows) {
		return this.database.write((connection) -> changeUnlocked(connection, action, condition, inbox, rows));
	}

	private List<String> changeUnlocked(Connection connection, BulkChange action, String condition, String inbox,
			List<RowId> rows) throws SQLException {
		String statement = action.unlocked()
			.formatted(this.sql.table(), UNLOCKED_CTIDS.formatted(this.sql.table()), condition);
		String[] ids = rows.stream().map(RowId::id).toArray(String[]::new);
		List<Object> parameters = List.of(rows.stream().map(RowId::hash).toArray(String[]::new),
				rows.stream().mapToLong(RowId::seq).toArray(), ids, this.sql.service(), inbox, ids);
		return IndexedStatements.query(connection, 0, statement, parameters, (row, number) -> row.getString(1));
	}

	/**
	 * Returns this database's form of a statement on several rows, which takes
	 * {@link #rowsArgs}. Only a join makes MySQL and MariaDB look up each row by its
	 * primary key. With an IN list they may scan the table, and wait for rows that a
	 * sender has not committed yet. Without the cast, MySQL may take {@code seq} for a
	 * text.
	 */
	private String onRows(String standard, String mySql, String condition, int rows) {
		if (this.sql.dialect() == Dialect.MYSQL) {
			return mySql.formatted(this.sql.byPrimaryKey(),
					repeat("select ? h, cast(? as signed) s, ? i", rows, " union all "), condition);
		}
		return standard.formatted(this.sql.table(), repeat("(?, ?, ?)", rows, ", "), condition);
	}

	private List<Object> rowsArgs(String inbox, List<RowId> rows) {
		List<Object> parameters = new ArrayList<>();
		rows.forEach((row) -> Collections.addAll(parameters, row.hash(), row.seq(), row.id()));
		Collections.addAll(parameters, this.sql.service(), inbox);
		return parameters;
	}

	/** Updates or deletes those of some rows that meet a condition, and counts them. */
	private int change(BulkChange action, String condition, String inbox, List<RowId> rows, int timeoutSeconds) {
		return rows.isEmpty() ? 0 : this.database
			.write((connection) -> change(connection, action, condition, inbox, rows, timeoutSeconds));
	}

	private int change(Connection connection, BulkChange action, String condition, String inbox, List<RowId> rows,
			int timeoutSeconds) throws SQLException {
		return IndexedStatements.execute(connection, timeoutSeconds,
				onRows(action.standard(), action.mySql(), condition, rows.size()), rowsArgs(inbox, rows));
	}

	/**
	 * Like {@link #change}, but never waits for one row while it has locked another, so
	 * it cannot deadlock with a listener or a sender. The rows that nobody has locked
	 * share a transaction, and the others follow one by one. On Citus all do, because it
	 * cannot lock the rows of several keys with one query.
	 */
	private int changeWithoutDeadlock(BulkChange action, String condition, String inbox, List<RowId> rows) {
		List<RowId> remaining = new ArrayList<>(rows);
		int changed = 0;
		if (rows.size() > 1 && this.sql.lateralJoins()) {
			Set<String> ids = Set.copyOf(changeUnlocked(action, condition, inbox, rows));
			remaining.removeIf((row) -> ids.contains(row.id()));
			changed = rows.size() - remaining.size();
		}
		else if (rows.size() > 1 && this.sql.dialect() != Dialect.POSTGRESQL) {
			changed = this.database.atomically(() -> {
				String lock = onRows(LOCK_ROWS, LOCK_ROWS_MYSQL, condition, rows.size());
				List<RowId> locked = this.search.query(lock, rowsArgs(inbox, rows), RowId::of);
				remaining.removeAll(locked);
				return change(action, condition, inbox, locked, MessageDatabase.UPDATE_TIMEOUT_SECONDS);
			});
		}
		for (RowId row : remaining) {
			changed += change(action, condition, inbox, List.of(row), MessageDatabase.UPDATE_TIMEOUT_SECONDS);
		}
		return changed;
	}

	/**
	 * The forms of a statement that changes rows of several keys. Each is formatted with
	 * the table, the rows, and a further condition that may be empty.
	 *
	 * @param unlocked PostgreSQL's form that skips locked rows, with
	 * {@link #UNLOCKED_CTIDS} as its rows
	 */
	private record BulkChange(String standard, String mySql, String unlocked) {
	}

}
