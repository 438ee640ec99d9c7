package dev.sm.internal.message.table;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.Supplier;

import dev.sm.internal.fence.DataSources;
import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.fence.DefaultTransactions;
import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.jdbc.ApplicationPool;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.keyed.sql.IndexedStatements;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;

/**
 * Chooses the connection and the transaction for a statement on the message table, and
 * reports failures to the monitor. It refuses a write that no owner would see.
 * Thread-safe.
 */
public final class MessageDatabase {

	/** The timeout of a bulk update, which may have to wait for row locks. */
	static final int UPDATE_TIMEOUT_SECONDS = 5;

	private final DefaultTransactions transactions;

	private final DatabaseMonitor monitor;

	private final JdbcTemplate jdbc;

	private final MessageSql sql;

	/** The URL of a connection for which no tenant is selected. */
	private final @Nullable String url;

	/** The name of the database to which {@link #url} leads. */
	private final @Nullable String catalog;

	MessageDatabase(DefaultTransactions transactions, DatabaseMonitor monitor, JdbcTemplate jdbc, MessageSql sql,
			@Nullable String url, @Nullable String catalog) {
		this.transactions = transactions;
		this.monitor = monitor;
		this.jdbc = jdbc;
		this.sql = sql;
		this.url = url;
		this.catalog = catalog;
	}

	public OptionalInt poolSize() {
		return ApplicationPool.size(Objects.requireNonNull(this.jdbc.getDataSource()));
	}

	@SuppressWarnings("ReferenceEquality")
	public boolean isInDatabaseOf(PlatformTransactionManager manager) {
		return DataSources.of(manager) == this.jdbc.getDataSource();
	}

	/**
	 * Frees work from the timeout of its transaction, which Spring checks only at a
	 * statement. Otherwise sm's statements would fail a listener that has finished its
	 * own in time.
	 */
	static <T> ConnectionCallback<T> withoutTimeout(ConnectionCallback<T> work) {
		return (connection) -> work.doInConnection(DataSourceUtils.getTargetConnection(connection));
	}

	/** Runs statements of sm in one transaction. */
	public void atomically(Runnable statements) {
		this.transactions.atomically(() -> {
			statements.run();
			return true;
		});
	}

	<T> T atomically(Supplier<T> statements) {
		return this.transactions.atomically(statements);
	}

	/** Runs the application's code in a transaction of its default manager. */
	public void inTransaction(Runnable work) {
		this.transactions.inTransaction(() -> {
			work.run();
			return true;
		});
	}

	public @Nullable TransactionState currentTransaction() {
		return this.transactions.current();
	}

	/** Whether what this thread writes becomes part of a transaction. */
	public boolean hasTransaction() {
		return this.transactions.hasTransaction();
	}

	public boolean isAfterTransaction() {
		return this.transactions.isAfterTransaction();
	}

	/** Like a write, a query uses the connection that an open-in-view session holds. */
	<T> List<T> query(String statement, List<Object> parameters, RowMapper<T> mapper) {
		Supplier<List<T>> query = () -> execute(
				(connection) -> IndexedStatements.query(connection, 0, statement, parameters, mapper));
		return this.transactions.hasIdleSession() ? this.transactions.inIdleSession(query) : query.get();
	}

	/** Updates some rows of a key, with auto-commit. */
	void update(String inbox, String hash, String statement) {
		execute(Statements.autoCommitted((connection) -> IndexedStatements.execute(connection, UPDATE_TIMEOUT_SECONDS,
				statement, this.sql.keyArgs(inbox, hash))));
	}

	/** Runs an update or delete, and returns whether it has found a row. */
	boolean write(String statement, List<Object> parameters) {
		return write((connection) -> IndexedStatements.execute(connection, 0, statement, parameters)) > 0;
	}

	/**
	 * Runs work in this thread's transaction, or with auto-commit if there is none.
	 * <p>
	 * A thread still holds its connection in a callback after a commit, and with
	 * open-in-view after a query. The work uses that one. If each such sender took a
	 * second connection, they could hold the whole pool and wait for each other.
	 */
	<T> T write(ConnectionCallback<T> work) {
		ConnectionCallback<T> checked = (connection) -> {
			Assert.state(isOwnersDatabase(connection),
					"An inbox was used on a connection to another database than the one "
							+ "that its listeners read. Keep all tenants in one database, and separate them by a column or a schema");
			return work.doInConnection(connection);
		};
		if (this.transactions.hasIdleSession()) {
			return this.transactions.inIdleSession(() -> execute(checked));
		}
		boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
		if (isAfterTransaction()) {
			return execute((connection) -> writeAfterTransaction(connection, checked));
		}
		if (!TransactionSynchronizationManager.isActualTransactionActive()) {
			return execute(Statements.autoCommitted((connection) -> {
				if (readOnly) {
					connection.setReadOnly(false);
				}
				return checked.doInConnection(connection);
			}));
		}
		Assert.state(!readOnly,
				"An inbox was used in a transaction that is read-only. Send or publish in a writing one");
		// Guarantee M1: if the transaction does not cover the message table, the message
		// would not commit or roll back together with the sender's other work.
		Assert
			.state(hasTransaction(), "An inbox was used in a transaction that belongs to another database or to none, "
					+ "as in a Spring Batch step without a transaction manager. Use the primary transaction manager for it");
		return execute(checked);
	}

	/**
	 * Commits work for a thread that still holds the connection of a finished
	 * transaction. If that was read-only, so is the connection, though Spring may no
	 * longer report it. If it has used a replica, the work needs a connection of the
	 * primary's pool.
	 */
	private <T> T writeAfterTransaction(Connection held, ConnectionCallback<T> work) throws SQLException {
		ConnectionCallback<T> onPrimary = (connection) -> {
			connection.setReadOnly(false);
			if (isOwnersDatabase(connection)) {
				return withoutTimeout(work).doInConnection(connection);
			}
			try (Connection primary = Objects.requireNonNull(this.jdbc.getDataSource()).getConnection()) {
				return Statements.autoCommitted(work).doInConnection(primary);
			}
		};
		return Statements.autoCommitted(onPrimary).doInConnection(held);
	}

	/**
	 * Returns false if a tenant has led a connection to another database. That may have
	 * sm's tables too, but no owner would ever read them. Another URL alone proves
	 * nothing: it may only select a schema, or name the server after a failover. On
	 * MySQL, the server is enough, because the table's name includes its database.
	 */
	private boolean isOwnersDatabase(Connection connection) throws SQLException {
		if (Objects.equals(this.url, connection.getMetaData().getURL())) {
			return true;
		}
		boolean catalogFits = this.sql.dialect() == Dialect.MYSQL
				|| Objects.equals(this.catalog, connection.getCatalog());
		return catalogFits && this.monitor.isSameServer(connection);
	}

	<T> T execute(ConnectionCallback<T> work) {
		try {
			return Objects.requireNonNull(this.jdbc.execute(work));
		}
		catch (DataAccessException ex) {
			if (ex.getCause() instanceof SQLException failure) {
				this.monitor.recordFailure(failure);
			}
			throw ex;
		}
	}

}
