package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

import javax.sql.DataSource;

import dev.sm.internal.jdbc.ConnectionPool;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.schema.Schema;

import org.springframework.jdbc.support.JdbcUtils;

/**
 * The connection pool of one node, for its commands, its sweeper and its lease.
 * Connections are opened lazily. Thread-safe.
 */
final class JdbcConnections implements AutoCloseable {

	private static final Duration MIN_WAIT = Duration.ofMillis(500);

	private final DataSource dataSource;

	private final NodeDriver driver;

	private final Duration timeout;

	private final Schema schema;

	private final List<String> opening;

	private final ConnectionPool pool;

	/**
	 * @param size the maximum number of connections
	 */
	JdbcConnections(String node, DataSource dataSource, NodeDriver driver, Duration timeout, int size, Schema schema) {
		this.dataSource = dataSource;
		this.driver = driver;
		this.timeout = timeout;
		this.schema = schema;
		this.opening = driver.openingStatements(timeout);
		this.pool = new ConnectionPool("sm-" + node, this::login, size,
				(timeout.compareTo(MIN_WAIT) > 0) ? timeout : MIN_WAIT, timeout);
		this.pool.setAutoCommit(false);
	}

	private Connection login() throws SQLException {
		Connection connection = this.dataSource.getConnection();
		try {
			this.driver.configure(connection, this.timeout);
			return connection;
		}
		catch (SQLException | RuntimeException ex) {
			JdbcUtils.closeConnection(connection);
			throw ex;
		}
	}

	/** Returns a connection without auto-commit, which the caller must close. */
	Connection borrow() throws SQLException {
		return this.pool.getConnection();
	}

	JdbcSession session(Connection connection) {
		return new JdbcSession(connection, this.driver.dialect(), this.schema, this.opening);
	}

	/**
	 * Replaces all connections if one is lost, because the others probably are too. It
	 * does the same if the server has become read-only: its connections still pass the
	 * pool's validation, but only new ones reach the new primary.
	 */
	void replaceAllIfBroken(SQLException failure) {
		if (SqlErrors.isReadOnlyOnServer(failure) || JdbcErrors.isConnectionFailure(failure)) {
			this.pool.replaceAll();
		}
	}

	Schema schema() {
		return this.schema;
	}

	@Override
	public void close() {
		this.pool.close();
	}

}
