package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.postgresql.PGConnection;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcUtils;

/**
 * Connection of the store, with its time limits. The server ends a statement shortly
 * before the client stops waiting for it, and ends the transaction of a client that has
 * fallen silent. A connection from the application's pool gets its settings back when it
 * is closed. One thread uses it at a time; any thread may expire or abort it.
 */
final class StoreConnection implements AutoCloseable {

	private static final boolean POSTGRESQL = PhysicalConnections.isPresent("org.postgresql.PGConnection");

	/** Shorter than the idle timeouts of firewalls and load balancers. */
	private static final Duration LIFETIME = Duration.ofMinutes(2);

	/** Shorter than the minute after which pools take a connection for abandoned. */
	private static final Duration BORROWED_LIFETIME = Duration.ofSeconds(20);

	/** Limits the rate of logins while every statement fails. */
	private static final Duration MIN_LIFETIME = Duration.ofSeconds(1);

	private final Connection connection;

	private final boolean borrowed;

	private final JdbcTemplate jdbc;

	private final Deque<Reset> resets = new ArrayDeque<>();

	private final long openedAt = System.nanoTime();

	private final Tables tables;

	private String beforeTransaction = "";

	private String afterTransaction = "";

	private volatile Duration lifetime;

	/** Takes over a connection, and closes it if it cannot be set up. */
	StoreConnection(Connection connection, boolean borrowed, String prefix, Duration timeout) throws SQLException {
		this.connection = connection;
		this.borrowed = borrowed;
		this.lifetime = borrowed ? BORROWED_LIFETIME : LIFETIME;
		this.jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true) {
			@Override
			public Connection getConnection() throws SQLException {
				return getCloseSuppressingConnectionProxy(forStatements());
			}
		});
		try {
			this.tables = setUp(prefix, timeout.toMillis());
		}
		catch (SQLException | RuntimeException ex) {
			close();
			throw ex;
		}
	}

	/**
	 * Returns the connection below the pool's filters, such as Druid's SQL firewall. Do
	 * not keep it: a pool may take back what it has lent.
	 */
	Connection forStatements() throws SQLException {
		if (!this.borrowed) {
			return this.connection;
		}
		Connection lent = DataSourceUtils.getTargetConnection(this.connection);
		if (lent.isClosed()) {
			throw new SQLException("the borrowed connection is closed", "08003");
		}
		try {
			return Objects.requireNonNullElse(lent.unwrap(Connection.class), lent);
		}
		catch (SQLException | UnsupportedOperationException ex) {
			// a wrapper need not tell what it wraps
			return lent;
		}
	}

	private Tables setUp(String prefix, long timeout) throws SQLException {
		DatabaseMetaData server = this.connection.getMetaData();
		Database database = Database.of(server.getDatabaseProductName());
		int networkTimeout = this.connection.getNetworkTimeout();
		this.connection.setNetworkTimeout(Runnable::run, (int) timeout);
		this.resets.push(() -> this.connection.setNetworkTimeout(Runnable::run, networkTimeout));
		boolean autoCommit = this.connection.getAutoCommit();
		this.connection.setAutoCommit(true);
		this.resets.push(() -> this.connection.setAutoCommit(autoCommit));
		long statement = timeout * 4 / 5;
		long idle = Math.max(1000, 2 * timeout);
		if (database == Database.POSTGRESQL) {
			return new Tables(this.jdbc, database, prefix, setUpPostgreSql(statement, idle), true);
		}
		int isolation = this.connection.getTransactionIsolation();
		// MySQL cannot write at 'read committed' with binlog_format=STATEMENT
		this.connection.setTransactionIsolation((database == Database.MYSQL) ? Connection.TRANSACTION_REPEATABLE_READ
				: Connection.TRANSACTION_READ_COMMITTED);
		this.resets.push(() -> this.connection.setTransactionIsolation(isolation));
		boolean mariaDb = server.getDatabaseProductVersion().contains("MariaDB");
		if (database == Database.MYSQL) {
			setUpMySql(mariaDb, statement, idle);
		}
		// MariaDB's driver sends a batch as a bulk operation, which only rows can log
		return new Tables(this.jdbc, database, prefix, "",
				!mariaDb || !"STATEMENT".equals(this.jdbc.queryForObject("select @@binlog_format", String.class)));
	}

	/**
	 * Leaves nothing in the session, because PgBouncer gives the next transaction another
	 * one.
	 * @return the query that sets the limits for one transaction
	 */
	private String setUpPostgreSql(long statement, long idle) throws SQLException {
		if (POSTGRESQL && this.connection.isWrapperFor(PGConnection.class)) {
			PGConnection driver = this.connection.unwrap(PGConnection.class);
			int threshold = driver.getPrepareThreshold();
			driver.setPrepareThreshold(0);
			this.resets.push(() -> driver.setPrepareThreshold(threshold));
		}
		this.beforeTransaction = "set transaction isolation level read committed";
		return "select set_config('statement_timeout', '" + statement + "', true),"
				+ " set_config('idle_in_transaction_session_timeout', '" + idle + "', true); ";
	}

	private void setUpMySql(boolean mariaDb, long statement, long idle) {
		long seconds = Math.max(1, statement / 1000);
		Map<String, Object> variables = new TreeMap<>(
				Map.of("innodb_lock_wait_timeout", seconds, "lock_wait_timeout", seconds, "sql_mode",
						"'STRICT_ALL_TABLES'", "sql_safe_updates", 0, "sql_select_limit", Integer.MAX_VALUE));
		if (mariaDb) {
			variables.put("max_statement_time", statement / 1000.0);
			variables.put("idle_transaction_timeout", idle / 1000);
		}
		else {
			variables.put("max_execution_time", statement);
			// MySQL has one limit for idle connections, in a transaction or not
			Map<String, Object> wait = Map.of("wait_timeout", idle / 1000);
			this.beforeTransaction = set(wait);
			this.afterTransaction = reset(wait);
		}
		execute(set(variables));
		this.resets.push(() -> execute(reset(variables)));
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

	private void execute(String sql) {
		if (!sql.isEmpty()) {
			this.jdbc.execute(sql);
		}
	}

	Tables tables() {
		return this.tables;
	}

	<T> T transaction(Function<Tables, T> statements) throws SQLException {
		this.connection.setAutoCommit(false);
		try {
			execute(this.beforeTransaction);
			T result = statements.apply(this.tables);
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
				execute(this.afterTransaction);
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

	void abort() {
		try {
			this.connection.abort(Runnable::run);
		}
		catch (SQLException | RuntimeException ex) {
			// it has ended already
		}
		expire();
	}

	boolean isBorrowed() {
		return this.borrowed;
	}

	boolean isClosed() {
		try {
			return this.connection.isClosed();
		}
		catch (SQLException | RuntimeException ex) {
			return true;
		}
	}

	/** Asks for a replacement. */
	void expire() {
		this.lifetime = MIN_LIFETIME;
	}

	boolean isExpired() {
		return System.nanoTime() - this.openedAt >= this.lifetime.toNanos();
	}

	@Override
	public void close() {
		if (this.borrowed) {
			this.resets.forEach(this::orAbort);
		}
		JdbcUtils.closeConnection(this.connection);
	}

	/** Step that restores a state of the connection. */
	private interface Reset {

		void run() throws SQLException;

	}

}
