package dev.sm.internal.state.receipt;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.keyed.sql.IndexedStatements;
import dev.sm.internal.state.key.StateKey;

/**
 * The SQL for the table {@code sm_receipt}. The caller chooses the connection.
 * <p>
 * {@code request_hash} is a hash of the service, the state, the key and the request id,
 * so the id itself is not stored. For a row of the application's table, a name such as
 * {@code account(id)} stands for the state. {@code fingerprint} is a hash too,
 * {@code answer} is JSON in UTF-8, and {@code expires_at} is in milliseconds since 1970.
 * A receipt is valid until it is deleted. Thread-safe.
 */
public final class ReceiptTable {

	/** The columns, in the order of {@link #parameters}. */
	public static final String COLUMNS = "request_hash, key_hash, fingerprint, answer, expires_at";

	private static final String FIND = "select " + COLUMNS + " from %s where request_hash %s";

	/**
	 * Has one plan for any number of requests, because the subquery hides the length of
	 * the array from the planner.
	 */
	private static final String IN_ARRAY_POSTGRESQL = "= any ((select ?::text[])::text[])";

	private static final String INSERT = "insert into %s (" + COLUMNS + ") values %s";

	/**
	 * Writes the row of a key and inserts receipts in one statement. The join with
	 * {@code written} ensures that no receipt is inserted if the row was not written.
	 */
	private static final String WRITE_AND_INSERT_POSTGRESQL = """
			with written as (%s returning 1)
			insert into %s (request_hash, key_hash, fingerprint, answer, expires_at)
			select v.* from (values %s) v, written""";

	private static final String PAGE_OF_EXPIRED = """
			select request_hash, expires_at from %s where expires_at between ? and ? order by expires_at limit %s""";

	/**
	 * Deletes receipts by their request hashes if they are still expired. The expiry is
	 * checked again, because another instance may have deleted a receipt in the meantime,
	 * and a new request may have reused its id. Adding 0 prevents the database from using
	 * the index on {@code expires_at}, with which the delete of each page would read all
	 * expired rows.
	 */
	private static final String DELETE_EXPIRED = "delete from %s where request_hash in (%s) and expires_at + 0 <= ?";

	/**
	 * The MySQL variant of {@link #DELETE_EXPIRED}. Without the index hint, MySQL would
	 * scan the table if it is small. A scan locks the gaps between the rows, and can
	 * deadlock with the inserts of a group commit.
	 */
	private static final String DELETE_EXPIRED_MYSQL = """
			delete m from %s m force index (primary) where request_hash in (%s) and expires_at <= ?""";

	private static final int PAGE_ROWS = 200;

	private final String table;

	private final Dialect dialect;

	private final int timeoutSeconds;

	/**
	 * @param timeoutSeconds the timeout for statements that may wait for a row lock; 0
	 * for no timeout
	 */
	public ReceiptTable(String table, Dialect dialect, int timeoutSeconds) {
		this.table = table;
		this.dialect = dialect;
		this.timeoutSeconds = timeoutSeconds;
	}

	/** Returns the qualified name of the table. */
	public String name() {
		return this.table;
	}

	/**
	 * Finds receipts of one key. The condition on the key's hash lets Citus query only
	 * the worker node that stores this key.
	 */
	public List<Receipt> find(Connection connection, StateKey key, List<String> requestHashes) throws SQLException {
		List<Object> parameters = new ArrayList<>(requestHashes);
		parameters.add(key.hash());
		return find(connection, "in (" + Statements.placeholders(requestHashes.size()) + ") and key_hash = ?",
				parameters);
	}

	/** Finds receipts of several keys, which the hashes of the requests tell apart. */
	public List<Receipt> findOfAnyKey(Connection connection, List<String> requestHashes) throws SQLException {
		if (this.dialect == Dialect.POSTGRESQL) {
			return find(connection, IN_ARRAY_POSTGRESQL, List.of((Object) requestHashes.toArray(String[]::new)));
		}
		return find(connection, "in (" + Statements.placeholders(requestHashes.size()) + ")",
				List.copyOf(requestHashes));
	}

	private List<Receipt> find(Connection connection, String condition, List<Object> parameters) throws SQLException {
		return IndexedStatements.query(connection, 0, FIND.formatted(this.table, condition), parameters,
				(row, number) -> new Receipt(row.getString(1), row.getString(2), row.getString(3), row.getBytes(4),
						row.getLong(5)));
	}

	/** Inserts receipts, and throws if any of the requests already has a receipt. */
	public int insert(Connection connection, List<Receipt> receipts) throws SQLException {
		// Guarantee S8: this must be a plain insert. The violation of the primary key
		// rolls back a duplicate request that the lookup has missed.
		return Statements.execute(connection, this.timeoutSeconds, INSERT.formatted(this.table, placeholders(receipts)),
				parameters(receipts));
	}

	/**
	 * Extends a PostgreSQL statement that writes the row of a key, so that it also
	 * inserts receipts. The {@link #parameters} of the receipts must be bound after the
	 * parameters of the original statement.
	 */
	public String appendInsert(String writeSql, List<Receipt> receipts) {
		return WRITE_AND_INSERT_POSTGRESQL.formatted(writeSql, this.table, placeholders(receipts));
	}

	private static String placeholders(List<Receipt> receipts) {
		return Statements.repeat("(?, ?, ?, ?, ?)", receipts.size(), ", ");
	}

	public static List<Object> parameters(List<Receipt> receipts) {
		List<Object> parameters = new ArrayList<>();
		for (Receipt receipt : receipts) {
			Collections.addAll(parameters, receipt.requestHash(), receipt.keyHash(), receipt.fingerprintHash(),
					receipt.answer(), receipt.expiresAtEpochMillis());
		}
		return parameters;
	}

	/**
	 * Deletes one page of expired receipts, and returns where the next page begins. If
	 * another instance has deleted the page first, the result is empty, which leaves the
	 * remaining pages to that instance.
	 * @param fromEpochMillis skips the rows of earlier pages, which the index keeps for
	 * as long as an older transaction is open
	 */
	public OptionalLong deleteExpiredPage(Connection connection, long fromEpochMillis, long nowEpochMillis)
			throws SQLException {
		List<Map.Entry<String, Long>> page = IndexedStatements.query(connection, this.timeoutSeconds,
				PAGE_OF_EXPIRED.formatted(this.table, PAGE_ROWS), List.of(fromEpochMillis, nowEpochMillis),
				(row, number) -> Map.entry(row.getString(1), row.getLong(2)));
		if (page.isEmpty()) {
			return OptionalLong.empty();
		}
		List<String> requestHashes = page.stream().map(Map.Entry::getKey).toList();
		String delete = (this.dialect == Dialect.MYSQL) ? DELETE_EXPIRED_MYSQL : DELETE_EXPIRED;
		List<Object> parameters = new ArrayList<>(requestHashes);
		parameters.add(nowEpochMillis);
		int deleted = IndexedStatements.execute(connection, this.timeoutSeconds,
				delete.formatted(this.table, Statements.placeholders(requestHashes.size())), parameters);
		return (deleted > 0) ? OptionalLong.of(page.get(page.size() - 1).getValue()) : OptionalLong.empty();
	}

}
