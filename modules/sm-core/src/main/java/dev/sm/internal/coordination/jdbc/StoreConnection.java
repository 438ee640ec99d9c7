package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalInt;
import java.util.function.Function;

import dev.sm.internal.coordination.jdbc.SessionSql.Variables;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.PostgreSqlDriver;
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

	private final Connection connection;

	private final Deque<Reset> resets = new ArrayDeque<>();

	private final long statementMillis;

	private final Tables tables;

	private final SessionSql sql;

	/** Takes over a connection, and closes it if it cannot be set up. */
	StoreConnection(Connection connection, String prefix, Duration timeout) throws SQLException {
		this.connection = connection;
		this.statementMillis = timeout.toMillis() * 4 / 5;
		Duration idleTimeout = Duration.ofMillis(Math.max(1000, 2 * timeout.toMillis()));
		try {
			this.tables = new Tables(new JdbcTemplate(new SingleConnectionDataSource(connection, true)),
					StoreSql.requireDialect(connection), Dialect.isMariaDb(connection), prefix);
			this.sql = SessionSql.of(connection, Duration.ofMillis(this.statementMillis), idleTimeout);
			setNetworkTimeout((int) timeout.toMillis());
			configureDriver();
		}
		catch (SQLException | RuntimeException ex) {
			close();
			throw ex;
		}
	}

	private void setNetworkTimeout(int timeoutMillis) throws SQLException {
		int previousTimeoutMillis = this.connection.getNetworkTimeout();
		if (previousTimeoutMillis != timeoutMillis) {
			this.connection.setNetworkTimeout(Runnable::run, timeoutMillis);
			this.resets.push(() -> this.connection.setNetworkTimeout(Runnable::run, previousTimeoutMillis));
		}
	}

	private void configureDriver() throws SQLException {
		if (!this.connection.getAutoCommit()) {
			this.connection.setAutoCommit(true);
			this.resets.push(() -> this.connection.setAutoCommit(false));
		}
		this.resets.push(PostgreSqlDriver.sendAsWritten(this.connection)::run);
		if (POSTGRESQL && this.connection.isWrapperFor(PGConnection.class)) {
			// a prepared statement would stay in a session of PgBouncer
			PGConnection driver = this.connection.unwrap(PGConnection.class);
			int threshold = driver.getPrepareThreshold();
			driver.setPrepareThreshold(0);
			this.resets.push(() -> driver.setPrepareThreshold(threshold));
		}
	}

	/**
	 * Returns the tables for one statement or transaction, after queuing the timeouts
	 * that the database needs with each of those.
	 */
	Tables queueTimeouts() {
		this.sql.setLocalTimeouts().forEach(this.tables::queue);
		return this.tables;
	}

	/**
	 * Limits all further statements of a connection to PostgreSQL, unless its session is
	 * shared.
	 * @return whether single statements can do without {@link #queueTimeouts()}
	 */
	boolean limitSession() throws SQLException {
		boolean direct = POSTGRESQL && this.connection.isWrapperFor(PGConnection.class)
				&& PostgreSqlDriver.isDirect(this.connection);
		if (direct) {
			this.sql.setSessionTimeout().forEach(this.tables::execute);
		}
		return direct;
	}

	/**
	 * Applies the settings that the database has only for whole sessions. This takes
	 * round trips, so the store's own connections do it only once.
	 */
	void configureSession() throws SQLException {
		OptionalInt isolation = this.sql.sessionIsolation();
		if (isolation.isPresent()) {
			int previous = this.connection.getTransactionIsolation();
			this.connection.setTransactionIsolation(isolation.getAsInt());
			this.resets.push(() -> this.connection.setTransactionIsolation(previous));
		}
		Variables variables = this.sql.sessionVariables();
		if (variables != null) {
			this.tables.execute(variables.set());
			this.resets.push(() -> this.tables.execute(variables.reset()));
		}
	}

	Tables tables() {
		return this.tables;
	}

	<T> T transaction(Function<Tables, T> statements) throws SQLException {
		// A wait for the store's lock can use up the limit of a statement. The server's
		// error then needs time to arrive, or the driver would drop a healthy connection.
		setNetworkTimeout((int) (2 * this.statementMillis));
		Variables variables = this.sql.transactionVariables();
		this.connection.setAutoCommit(false);
		try {
			if (variables != null) {
				this.tables.execute(variables.set());
			}
			this.sql.begin().forEach(this.tables::queue);
			T result = statements.apply(queueTimeouts());
			this.sql.commit().forEach(this.tables::update);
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
				if (variables != null) {
					this.tables.execute(variables.reset());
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
