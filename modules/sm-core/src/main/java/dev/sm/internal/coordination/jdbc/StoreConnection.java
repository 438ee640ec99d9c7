package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.PostgreSql;
import org.postgresql.PGConnection;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.util.ClassUtils;

/**
 * Connection during one request of the store, with its time limits. The server ends a
 * statement shortly before the client stops waiting for it, and ends the transaction of a
 * client that has fallen silent. The connection gets its settings back when this is
 * closed. Not thread-safe.
 */
final class StoreConnection implements AutoCloseable {

	private static final boolean POSTGRESQL = ClassUtils.isPresent("org.postgresql.PGConnection",
			StoreConnection.class.getClassLoader());

	private static final String SET_TIMEOUTS = """
			select set_config('statement_timeout', '%s', true), set_config('idle_in_transaction_session_timeout', '%s', true)""";

	private final Connection connection;

	private final Deque<Reset> resets = new ArrayDeque<>();

	private final long statementMillis;

	private final long idleMillis;

	private final Tables tables;

	/** Takes over a connection, and closes it if it cannot be set up. */
	StoreConnection(Connection connection, String prefix, Duration timeout) throws SQLException {
		this.connection = connection;
		this.statementMillis = timeout.toMillis() * 4 / 5;
		this.idleMillis = Math.max(1000, 2 * timeout.toMillis());
		try {
			this.tables = new Tables(new JdbcTemplate(new SingleConnectionDataSource(connection, true)),
					StoreSql.requireDialect(connection), Dialect.isMariaDb(connection), prefix);
			setNetworkTimeout((int) timeout.toMillis());
			configureDriver();
		}
		catch (SQLException | RuntimeException ex) {
			close();
			throw ex;
		}
	}

	private void setNetworkTimeout(int timeout) throws SQLException {
		int networkTimeout = this.connection.getNetworkTimeout();
		if (networkTimeout != timeout) {
			this.connection.setNetworkTimeout(Runnable::run, timeout);
			this.resets.push(() -> this.connection.setNetworkTimeout(Runnable::run, networkTimeout));
		}
	}

	private void configureDriver() throws SQLException {
		if (!this.connection.getAutoCommit()) {
			this.connection.setAutoCommit(true);
			this.resets.push(() -> this.connection.setAutoCommit(false));
		}
		if (POSTGRESQL && this.connection.isWrapperFor(PGConnection.class)) {
			// a prepared statement would stay in a session of PgBouncer
			PGConnection driver = this.connection.unwrap(PGConnection.class);
			int threshold = driver.getPrepareThreshold();
			driver.setPrepareThreshold(0);
			this.resets.push(() -> driver.setPrepareThreshold(threshold));
		}
	}

	/**
	 * Returns the tables, for one statement or transaction. PostgreSQL gets its limits
	 * with it, and not for the session, because PgBouncer gives that to others
	 * afterwards.
	 */
	Tables limited() {
		if (this.tables.dialect() == Dialect.POSTGRESQL) {
			this.tables.queue(SET_TIMEOUTS.formatted(this.statementMillis, this.idleMillis));
		}
		return this.tables;
	}

	/**
	 * Limits all further statements of a connection to PostgreSQL, unless its session is
	 * shared.
	 * @return whether single statements can do without {@link #limited()}
	 */
	boolean limitSession() throws SQLException {
		boolean direct = POSTGRESQL && this.connection.isWrapperFor(PGConnection.class)
				&& PostgreSql.isDirect(this.connection);
		if (direct) {
			this.tables.execute("set statement_timeout = " + this.statementMillis);
		}
		return direct;
	}

	/**
	 * Sets what the other databases can only set for a session. This takes round trips,
	 * so the store's own connections do it only once.
	 */
	void configureSession() throws SQLException {
		Dialect dialect = this.tables.dialect();
		if (dialect == Dialect.POSTGRESQL) {
			return;
		}
		int isolation = this.connection.getTransactionIsolation();
		// MySQL cannot write at 'read committed' with binlog_format=STATEMENT
		this.connection.setTransactionIsolation((dialect == Dialect.MYSQL) ? Connection.TRANSACTION_REPEATABLE_READ
				: Connection.TRANSACTION_READ_COMMITTED);
		this.resets.push(() -> this.connection.setTransactionIsolation(isolation));
		if (dialect == Dialect.MYSQL) {
			Map<String, Object> variables = mySqlVariables();
			this.tables.execute(set(variables));
			this.resets.push(() -> this.tables.execute(reset(variables)));
		}
	}

	private Map<String, Object> mySqlVariables() {
		long seconds = Math.max(1, this.statementMillis / 1000);
		Map<String, Object> variables = new TreeMap<>(
				Map.of("innodb_lock_wait_timeout", seconds, "lock_wait_timeout", seconds, "sql_mode",
						"'STRICT_ALL_TABLES'", "sql_safe_updates", 0, "sql_select_limit", Integer.MAX_VALUE));
		variables.putAll(this.tables.mariaDb() ? Map.of("max_statement_time", this.statementMillis / 1000.0,
				"idle_transaction_timeout", this.idleMillis / 1000)
				: Map.of("max_execution_time", this.statementMillis));
		return variables;
	}

	private static String set(Map<String, Object> variables) {
		return variables.keySet()
			.stream()
			.map((name) -> "@sm_" + name + " = @@session." + name + ", @@session." + name + " = " + variables.get(name))
			.collect(Collectors.joining(", ", "set ", ""));
	}

	private static String reset(Map<String, Object> variables) {
		return variables.keySet()
			.stream()
			.map((name) -> "@@session." + name + " = @sm_" + name)
			.collect(Collectors.joining(", ", "set ", ""));
	}

	Tables tables() {
		return this.tables;
	}

	<T> T transaction(Function<Tables, T> statements) throws SQLException {
		// A wait for the store's lock can use up the limit of a statement. The server's
		// error then needs time to arrive, or the driver would drop a healthy connection.
		setNetworkTimeout((int) (2 * this.statementMillis));
		// MySQL has one limit for idle connections, in a transaction or not
		boolean mySql = this.tables.dialect() == Dialect.MYSQL && !this.tables.mariaDb();
		Map<String, Object> idleLimit = Map.of("wait_timeout", this.idleMillis / 1000);
		this.connection.setAutoCommit(false);
		try {
			if (mySql) {
				this.tables.execute(set(idleLimit));
			}
			else if (this.tables.dialect() == Dialect.POSTGRESQL) {
				this.tables.queue("set transaction isolation level read committed");
			}
			T result = statements.apply(limited());
			if (this.tables.dialect() == Dialect.POSTGRESQL) {
				// with the queued writes; the driver sees that nothing is left to commit
				this.tables.update("commit");
			}
			this.connection.commit();
			return result;
		}
		catch (SQLException | RuntimeException | Error ex) {
			orAbort(this.connection::rollback);
			throw ex;
		}
		finally {
			orAbort(() -> {
				this.connection.setAutoCommit(true);
				if (mySql) {
					this.tables.execute(reset(idleLimit));
				}
			});
		}
	}

	/** Ends the connection if its state is unknown, so that nobody uses it again. */
	private void orAbort(Reset reset) {
		try {
			reset.run();
		}
		catch (SQLException | RuntimeException ex) {
			abort();
		}
	}

	private void abort() {
		try {
			this.connection.abort(Runnable::run);
		}
		catch (SQLException | RuntimeException ex) {
			// it has ended already
		}
	}

	@Override
	public void close() {
		this.resets.forEach(this::orAbort);
		JdbcUtils.closeConnection(this.connection);
	}

	/** Step that restores a state of the connection. */
	private interface Reset {

		void run() throws SQLException;

	}

}
