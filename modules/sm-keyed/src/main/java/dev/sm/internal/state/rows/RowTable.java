package dev.sm.internal.state.rows;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

import dev.sm.internal.fence.OpenTransactions.Mark;
import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.start.StartFailureException;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.internal.state.receipt.ReceiptTable;
import dev.sm.internal.state.receipt.RequestDeduplicator;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.support.DataAccessUtils;
import org.springframework.transaction.TransactionDefinition;

/**
 * The SQL that locks and writes a row of the application's table, in the calling thread's
 * transaction. Thread-safe.
 */
final class RowTable<V> {

	private final RowsDeclaration declaration;

	private final JdbcStateTable database;

	private final TableDefinition definition;

	private final RowMapping<V> mapping;

	private final Dialect dialect;

	/** Whether one statement can do the work of two, which saves a round trip. */
	private final boolean combinesStatements;

	private final int isolation;

	/** The schema of a connection for which no tenant is selected. */
	private final String defaultSchema;

	private final String name;

	private final String whereKey;

	/** Selects the current schema, the key and the components. */
	private final String select;

	/**
	 * Checks the table against the declaration.
	 * @param hasEntity whether a JPA entity has the table
	 * @throws StartFailureException if they do not fit
	 */
	RowTable(RowsDeclaration declaration, Class<V> type, boolean hasEntity, JdbcStateTable database,
			Connection connection) throws SQLException {
		this.declaration = declaration;
		this.database = database;
		this.definition = new TableDefinition(declaration, hasEntity, connection);
		this.mapping = new RowMapping<>(declaration, type, this.definition);
		this.dialect = Dialect.of(connection);
		this.combinesStatements = Dialect.isPostgreSqlWithoutCitus(connection);
		// At a higher level, PostgreSQL and H2 fail a lock that has waited for another
		// writer, and MySQL locks the gaps between receipts.
		int highest = (this.dialect == Dialect.MYSQL) ? Connection.TRANSACTION_REPEATABLE_READ
				: Connection.TRANSACTION_READ_COMMITTED;
		this.isolation = (connection.getTransactionIsolation() > highest)
				? TransactionDefinition.ISOLATION_READ_COMMITTED : TransactionDefinition.ISOLATION_DEFAULT;
		this.defaultSchema = readSchema(connection);
		this.name = declaration.name();
		String key = this.definition.quote(this.definition.key().name());
		this.whereKey = " where " + key + " = " + this.definition.key().placeholder(this.dialect);
		this.select = "select " + currentSchema() + " as sm_schema, " + key + " as sm_key" + this.mapping.selectList();
	}

	private String currentSchema() {
		return (this.dialect == Dialect.MYSQL) ? "database()" : "current_schema";
	}

	private String readSchema(Connection connection) throws SQLException {
		return Statements
			.query(connection, 0, "select " + currentSchema(), List.of(),
					(row, number) -> String.valueOf(row.getString(1)))
			.get(0);
	}

	RowMapping<V> mapping() {
		return this.mapping;
	}

	/** Returns the isolation level for a transaction that sm begins. */
	int isolation() {
		return this.isolation;
	}

	/** Converts a key to the type of its column, or throws if no row can have it. */
	Object parseKey(String key) {
		try {
			return this.definition.key().parseKey(key);
		}
		catch (IllegalArgumentException ex) {
			// The cause is left out, because its message quotes the key.
			throw LockedRow.noSuchRow(this.name, ", which is no " + this.definition.key().typeName());
		}
	}

	/**
	 * Locks a row and reads it. It also marks the transaction, so that the shard's next
	 * owner can end it if this instance freezes.
	 * @param key from {@link #parseKey}
	 * @param seconds how long to wait for the lock
	 */
	LockedRow<V> lock(Object key, Shard shard, TransactionState transaction, int seconds) {
		Mark mark = transaction.markForLock(shard, this.combinesStatements);
		List<Object> parameters = new ArrayList<>();
		if (mark != null) {
			parameters.add(mark.parameter());
		}
		parameters.add(this.definition.key().toParameter(key));
		// Guarantee S9: the lock waits for any other writer, and keeps the row as it was
		// read until this transaction has written it.
		String sql = this.select + ((mark != null) ? ", (" + mark.query() + ")" : "") + " from "
				+ this.definition.quotedName() + this.whereKey + forUpdate(seconds);
		return this.database.inCurrentTransaction(this.declaration.table(), (connection) -> {
			LockedRow<V> found = DataAccessUtils
				.singleResult(Statements.query(connection, seconds, sql, parameters, (row, number) -> read(row, key)));
			return (found != null) ? found
					: new LockedRow<>(this.mapping, identify(readSchema(connection), key.toString()), null);
		});
	}

	private String forUpdate(int seconds) {
		return switch (this.dialect) {
			// This lock lets others insert rows whose foreign key refers to the row.
			case POSTGRESQL -> " for no key update";
			case H2 -> " for update wait " + seconds;
			case MYSQL, OTHER -> " for update";
		};
	}

	private LockedRow<V> read(ResultSet row, Object key) throws SQLException {
		// A collation may find the row by several spellings, which must share receipts.
		Column column = this.definition.key();
		String text = column.isText() ? row.getString(2) : key.toString();
		return new LockedRow<>(this.mapping, identify(String.valueOf(row.getString(1)),
				(column.sqlType() == Types.CHAR) ? text.stripTrailing() : text), this.mapping.read(row));
	}

	/**
	 * Returns what identifies a row in its receipts. Tenants with a schema each have rows
	 * with equal keys, and one of them must never get the stored answer of another.
	 */
	private StateKey identify(String schema, String key) {
		return new StateKey(this.declaration.service(),
				schema.equals(this.defaultSchema) ? this.name : schema + ":" + this.name, key);
	}

	/** Adds the committed receipts of some requests to a locked row. */
	void findReceipts(LockedRow<V> row, List<String> requestIds) {
		if (!requestIds.isEmpty()) {
			List<String> hashes = requestIds.stream().map((id) -> RequestDeduplicator.hash(row.key(), id)).toList();
			this.database
				.inCurrentTransaction(this.declaration.table(),
						(connection) -> this.database.receipts().find(connection, row.key(), hashes))
				.forEach(row::addStored);
		}
	}

	/** Writes the changed columns of a row, and its receipts, messages and timers. */
	void write(Object key, LockedRow<V> row) {
		Map<Column, @Nullable Object> changed = row.changedColumns();
		boolean together = this.combinesStatements && !changed.isEmpty();
		if (!changed.isEmpty()) {
			update(key, changed, together ? row.newReceipts() : List.of());
		}
		if (!together) {
			this.database.insertReceipts(row.newReceipts());
		}
		row.outbox().write();
	}

	private void update(Object key, Map<Column, @Nullable Object> changed, List<Receipt> receipts) {
		String update = changed.keySet()
			.stream()
			.map((column) -> this.definition.quote(column.name()) + " = " + column.placeholder(this.dialect))
			.collect(Collectors.joining(", ", "update " + this.definition.quotedName() + " set ", this.whereKey));
		List<Object> parameters = new ArrayList<>(changed.values());
		parameters.add(Objects.requireNonNull(this.definition.key().toParameter(key)));
		parameters.addAll(ReceiptTable.parameters(receipts));
		String sql = receipts.isEmpty() ? update : this.database.receipts().appendInsert(update, receipts);
		int count = this.database.inCurrentTransaction(this.declaration.table(),
				(connection) -> Statements.execute(connection, 0, sql, parameters));
		// MySQL cannot skip an update, and may not count a row whose values stay the
		// same.
		if (count == 0 && this.dialect != Dialect.MYSQL) {
			throw new DataIntegrityViolationException("A trigger or a policy of table '" + this.declaration.table()
					+ "' has skipped the update of a row");
		}
	}

}
