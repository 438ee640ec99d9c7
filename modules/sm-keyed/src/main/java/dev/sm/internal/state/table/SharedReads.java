package dev.sm.internal.state.table;

import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.SharedStatement;
import dev.sm.internal.concurrent.StatementPermits;
import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.jdbc.JpaSessions;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.keyed.sql.IndexedStatements;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.receipt.Receipt;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.CannotGetJdbcConnectionException;

/**
 * Lets the threads that read rows or receipts of different keys share a query while the
 * connection pool is busy. Thread-safe.
 */
final class SharedReads {

	/** Covers the SQL, the names and the hash by which a query asks for one row. */
	private static final int KEY_BYTES = 250;

	/** The same for one receipt. */
	private static final int REQUEST_BYTES = 40;

	private final JdbcStateTable table;

	private final StateSql sql;

	private final DatabaseMonitor monitor;

	/** Takes primary keys. The result is {@code null} for a row that was left out. */
	private final SharedStatement<List<Object>, @Nullable StateRow> rows;

	/** Takes the hashes of a key's requests. */
	private final SharedStatement<List<String>, @Nullable List<Receipt>> receipts;

	SharedReads(JdbcStateTable table, StateSql sql, DatabaseMonitor monitor, StatementPermits permits) {
		this.table = table;
		this.sql = sql;
		this.monitor = monitor;
		this.rows = new SharedStatement<>(permits, table.packets().batchBytes(),
				separatelyAfterFailure(this::readRows));
		this.receipts = new SharedStatement<>(permits, table.packets().batchBytes(),
				separatelyAfterFailure(this::findReceipts));
	}

	/**
	 * Whether this thread may wait for the query of another. A thread that may hold a
	 * connection must not, because the other thread may need that connection. Besides, a
	 * transaction must see its own writes and its snapshot.
	 */
	boolean isAllowed() {
		return this.table.sharing() != Sharing.NONE && !JpaSessions.threadMayHoldConnection()
				&& !this.table.fence().transactions().hasTransaction();
	}

	/**
	 * Returns the row of a key, or {@code null} if the caller must read it separately.
	 */
	@Nullable StateRow read(StateKey key) {
		return this.rows.read(key.primaryKey(), KEY_BYTES);
	}

	List<Receipt> receipts(List<String> requestHashes) {
		List<Receipt> found = this.receipts.read(requestHashes, (long) REQUEST_BYTES * requestHashes.size());
		return (found != null) ? found
				: Objects.requireNonNull(findReceipts(List.of(requestHashes)).apply(requestHashes));
	}

	/** Leaves the reads of a failed query to their callers, if they may succeed alone. */
	private static <R, T> Function<List<R>, Function<R, @Nullable T>> separatelyAfterFailure(
			Function<List<R>, Function<R, @Nullable T>> query) {
		return (group) -> {
			try {
				return query.apply(group);
			}
			catch (DataAccessException ex) {
				if (group.size() > 1 && concernsOnlyTheLeader(ex)) {
					return (_) -> null;
				}
				throw ex;
			}
		};
	}

	/**
	 * Whether this thread was interrupted, or its connection has broken. After a timeout
	 * of the pool or the socket, each caller would only wait for that timeout again.
	 */
	private static boolean concernsOnlyTheLeader(DataAccessException failure) {
		SQLException error = Causes.find(failure, SQLException.class);
		boolean timedOut = failure instanceof CannotGetJdbcConnectionException
				|| Causes.find(failure, SocketTimeoutException.class) != null;
		return Thread.currentThread().isInterrupted()
				|| (error != null && SqlErrors.isConnectionLost(error) && !timedOut);
	}

	private Function<List<Object>, @Nullable StateRow> readRows(List<List<Object>> keys) {
		if (keys.size() == 1) {
			StateRow row = this.table
				.inCurrentTransaction((connection) -> this.table.read(connection, keys.getFirst(), false));
			return (_) -> row;
		}
		Map<List<Object>, StateRow> found = this.table.autoCommitted((connection) -> query(connection, keys));
		return (key) -> {
			StateRow row = found.getOrDefault(key, StateRow.ABSENT);
			// The query leaves out large values.
			return (row == StateRow.ABSENT || row.json != null) ? row : null;
		};
	}

	private Map<List<Object>, StateRow> query(Connection connection, List<List<Object>> keys) throws SQLException {
		List<Object> parameters = new ArrayList<>();
		Map<List<Object>, StateRow> found = new HashMap<>();
		IndexedStatements.query(connection, 0, this.sql.readRows(keys, parameters), parameters, (row, number) -> {
			// Guarantee S6: a demoted primary may lack the latest values.
			if (row.getBoolean(4)) {
				throw this.monitor.refuseStaleRead();
			}
			if (row.getObject(1) != null) {
				found.put(List.of(row.getString(5), row.getString(6), row.getString(7)), StateSql.mapRow(row));
			}
			return true;
		});
		return found;
	}

	private Function<List<String>, @Nullable List<Receipt>> findReceipts(List<List<String>> requests) {
		List<String> all = requests.stream().flatMap(List::stream).toList();
		Map<String, Receipt> found = this.table
			.autoCommitted((connection) -> this.table.receipts().findOfAnyKey(connection, all))
			.stream()
			.collect(Collectors.toMap(Receipt::requestHash, Function.identity()));
		return (hashes) -> hashes.stream().map(found::get).filter(Objects::nonNull).toList();
	}

}
