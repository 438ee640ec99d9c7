package dev.sm.internal.message.table;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

import dev.sm.internal.fence.DatabaseMonitor;

import org.springframework.transaction.support.TransactionSynchronizationManager;

import static dev.sm.internal.jdbc.Statements.placeholders;
import static dev.sm.internal.jdbc.Statements.repeat;
import static dev.sm.internal.message.table.MessageSql.text;

/**
 * Reads the rows of known keys. The queries that know no key are in
 * {@link MessageSearch}. Thread-safe.
 */
public final class MessageReader {

	/**
	 * The columns of a {@link StoredMessage}. Large payloads and long keys are left out,
	 * so that a limit on rows is also one on bytes. Such a payload is read just before
	 * its delivery.
	 */
	private static final String ROW_COLUMNS = """
			key_hash, seq, id, %s, timer_name, due_at, next_at, attempts, postponed, wake_ups,
			case when octet_length(payload) <= %s then payload end, trace, context, error, %s as server_read_only""";

	private static final int MAX_PAYLOAD_BYTES_IN_PAGE = 64 * 1024;

	private static final String NEXT_ROWS_OF_KEY = """
			(select %1$s from %2$s where key_hash = ? and service = ? and inbox = ? and timer = true and next_at <= ?
			 order by next_at limit %3$s)
			union all
			(select %1$s from %4$s where key_hash = ? and service = ? and inbox = ? and seq >= 0
			 order by seq limit %5$s)""";

	private static final String UNLOCKED_TIMERS = """
			select %s from %s where key_hash = ? and service = ? and inbox = ? and timer = true and next_at <= ?
			order by next_at limit %s for update skip locked""";

	private static final String ALL_ROWS_OF_KEYS = """
			select %s from %s where key_hash in (%s) and service = ? and inbox = ? order by key_hash, seq limit %s""";

	private static final String FIRST_OR_LAST_MESSAGE = """
			select %s from %s where key_hash = ? and service = ? and inbox = ? and seq >= 0 order by seq %s limit 1""";

	private static final String RETRIES_OF_KEY = """
			select %s from %s where key_hash = ? and service = ? and inbox = ? and not (attempts = 0 and postponed = false)""";

	private static final String COUNT_MESSAGES = "select count(*) from %s where key_hash = ? and service = ? and inbox = ? and seq >= 0";

	private static final String READ_PAYLOAD = """
			select payload from %s where key_hash = ? and service = ? and inbox = ? and seq = ? and id = ?""";

	private static final String READ_KEY = "select entry_key from %s where key_hash = ? and service = ? and inbox = ? limit 1";

	private static final String TIMER_BYTES = "select octet_length(payload) from %s where key_hash = ? and service = ? and inbox = ? and seq = ?";

	private final MessageSql sql;

	private final MessageDatabase database;

	private final DatabaseMonitor monitor;

	private final String rowColumns;

	MessageReader(MessageSql sql, MessageDatabase database, DatabaseMonitor monitor) {
		this.sql = sql;
		this.database = database;
		this.monitor = monitor;
		this.rowColumns = columns(MAX_PAYLOAD_BYTES_IN_PAGE);
	}

	private String columns(int maxPayloadBytes) {
		return ROW_COLUMNS.formatted(MessageSql.SHORT_KEY, maxPayloadBytes, this.sql.dialect().serverIsReadOnly());
	}

	/**
	 * Reads what to deliver next for some keys. Returns, by the hash of each key that has
	 * rows, its earliest timers, followed by its first messages in order.
	 * @param timers the most timers of one key
	 * @param messages the most messages of one key
	 * @param untilEpochMillis timers that are due after this time are left out
	 */
	public Map<String, List<StoredMessage>> read(String inbox, List<String> hashes, int timers, int messages,
			long untilEpochMillis) {
		String ofOneKey = NEXT_ROWS_OF_KEY.formatted(this.rowColumns, this.sql.withIndex("by_key_timers"), timers,
				this.sql.byPrimaryKey(), messages);
		List<StoredMessage> rows = queryRows(inbox, repeat(ofOneKey, hashes.size(), " union all "), hashes.stream()
			.flatMap(
					(hash) -> this.sql.keyArgs(inbox, hash, untilEpochMillis, hash, this.sql.service(), inbox).stream())
			.toList());
		rows.sort(Comparator.comparingLong((StoredMessage row) -> Math.max(row.seq(), -1))
			.thenComparingLong(StoredMessage::nextAtEpochMillis));
		return StoredMessage.byKey(rows);
	}

	/**
	 * Reads a key's earliest timers that no transaction has locked. It locks them itself
	 * for a moment, so it costs as much as a write.
	 */
	public List<StoredMessage> readUnlockedTimers(String inbox, String hash, int limit, long untilEpochMillis) {
		return queryRows(inbox, UNLOCKED_TIMERS.formatted(this.rowColumns, this.sql.withIndex("by_key_timers"), limit),
				this.sql.keyArgs(inbox, hash, untilEpochMillis));
	}

	/**
	 * Reads all rows of some keys, ordered by {@code seq}. Keys whose rows do not all fit
	 * into the limit are left out, and so are long keys.
	 */
	public Map<String, List<StoredMessage>> readAll(String inbox, List<String> hashes, int limit) {
		List<Object> parameters = new ArrayList<>(hashes);
		Collections.addAll(parameters, this.sql.service(), inbox);
		Set<String> withLongKey = new HashSet<>();
		List<StoredMessage> rows = queryPage(inbox, ALL_ROWS_OF_KEYS.formatted(this.rowColumns, this.sql.byPrimaryKey(),
				placeholders(hashes.size()), limit), parameters, withLongKey);
		Map<String, List<StoredMessage>> keys = StoredMessage.byKey(rows);
		if (rows.size() == limit) {
			keys.remove(rows.get(limit - 1).hash());
		}
		keys.keySet().removeAll(withLongKey);
		return keys;
	}

	/**
	 * Returns a row's payload, which needs a query if it is large. It is empty if that
	 * query finds the row gone.
	 */
	public Optional<byte[]> payload(StoredMessage message) {
		return (message.payload() != null) ? Optional.of(message.payload())
				: this.database
					.query(READ_PAYLOAD.formatted(this.sql.byPrimaryKey()), this.sql.rowArgs(message),
							(row, number) -> row.getBytes(1))
					.stream()
					.findFirst();
	}

	/** Returns a list with a key's first or last message; empty if it has no messages. */
	public List<StoredMessage> findFirstOrLast(String inbox, String hash, boolean last) {
		return queryRows(inbox,
				FIRST_OR_LAST_MESSAGE.formatted(this.rowColumns, this.sql.byPrimaryKey(), last ? "desc" : "asc"),
				this.sql.keyArgs(inbox, hash));
	}

	/**
	 * Returns a key's rows that wait for a retry: messages first, then timers by the time
	 * of their retry. They have no payloads, because their number has no limit.
	 */
	public List<StoredMessage> findRetries(String inbox, String hash) {
		List<StoredMessage> rows = queryRows(inbox, RETRIES_OF_KEY.formatted(columns(0), this.sql.byPrimaryKey()),
				this.sql.keyArgs(inbox, hash));
		rows.sort(Comparator.comparing(StoredMessage::isTimer).thenComparingLong(StoredMessage::nextAtEpochMillis));
		return rows;
	}

	/** Returns a key that a page has left out, or nothing if all its rows have gone. */
	Optional<String> readKey(String inbox, String hash) {
		return this.database
			.query(READ_KEY.formatted(this.sql.byPrimaryKey()), this.sql.keyArgs(inbox, hash),
					(row, number) -> text(row.getBytes(1)))
			.stream()
			.findFirst();
	}

	/** Returns the size of a timer's payload, or nothing if the timer is not stored. */
	public Optional<Integer> timerBytes(Address to) {
		return this.database
			.query(TIMER_BYTES.formatted(this.sql.byPrimaryKey()),
					this.sql.keyArgs(to.inbox(), to.hash(), to.timerSeq()), (row, number) -> row.getInt(1))
			.stream()
			.findFirst();
	}

	public long countMessages(String inbox, String hash) {
		return this.database
			.query(COUNT_MESSAGES.formatted(this.sql.byPrimaryKey()), this.sql.keyArgs(inbox, hash),
					(row, number) -> row.getLong(1))
			.get(0);
	}

	private List<StoredMessage> queryRows(String inbox, String statement, List<Object> parameters) {
		Set<String> withLongKey = new HashSet<>();
		List<StoredMessage> rows = queryPage(inbox, statement, parameters, withLongKey);
		for (String hash : withLongKey) {
			readKey(inbox, hash).ifPresentOrElse(
					(key) -> rows.replaceAll((row) -> row.hash().equals(hash) ? row.withKey(key) : row),
					() -> rows.removeIf((row) -> row.hash().equals(hash)));
		}
		return rows;
	}

	/**
	 * @param withLongKey collects the hashes of the rows whose key was left out
	 */
	private List<StoredMessage> queryPage(String inbox, String statement, List<Object> parameters,
			Set<String> withLongKey) {
		long readAtNanos = System.nanoTime();
		return this.database.query(statement, parameters, (row, number) -> {
			// A demoted primary still has the rows that were handled since the
			// switchover. Only a read-only transaction, which delivers nothing, may use a
			// replica.
			if (row.getBoolean("server_read_only")
					&& !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
				throw this.monitor.refuseStaleRead();
			}
			byte[] key = row.getBytes(4);
			if (key == null) {
				withLongKey.add(row.getString(1));
			}
			return new StoredMessage(inbox, row.getString(1), row.getLong(2), row.getString(3), text(key),
					(row.getLong(2) < 0) ? text(row.getBytes(5)) : null, row.getLong(6), row.getLong(7), row.getInt(8),
					row.getBoolean(9), row.getInt(10), row.getBytes(11), Objects.toString(row.getString(12), ""),
					Objects.toString(row.getString(13), ""), ErrorText.read(row.getString(14)), readAtNanos);
		});
	}

	/** Whether the database may have failed over since a row was read. */
	public boolean mayHaveFailedOverSince(StoredMessage row) {
		return this.database.execute(MessageDatabase
			.withoutTimeout((connection) -> this.monitor.mayHaveChangedSince(row.readAtNanos(), connection)));
	}

}
