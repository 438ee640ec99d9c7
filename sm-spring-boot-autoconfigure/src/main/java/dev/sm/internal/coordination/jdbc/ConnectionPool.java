package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.postgresql.PGConnection;

import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.util.ClassUtils;

/**
 * Small connection pool for the store alone, whose connections have a read timeout no
 * longer than a request may take.
 */
final class ConnectionPool extends DelegatingDataSource implements AutoCloseable {

	/**
	 * The number of connections: two requests, a renewal, a poll, and the PostgreSQL
	 * notifications.
	 */
	private static final int SIZE = 5;

	private static final boolean POSTGRESQL = ClassUtils.isPresent("org.postgresql.PGConnection",
			ConnectionPool.class.getClassLoader());

	/**
	 * Ends the transaction of a client that no longer responds, which would block all
	 * others: MariaDB after 5 seconds, MySQL with the connection. PostgreSQL gets this
	 * setting in each transaction.
	 */
	private static final String MYSQL_LIMITS = "set /*M! idle_transaction_timeout = 5, */ wait_timeout = 90";

	private final HikariDataSource pool;

	private final int timeoutMillis;

	ConnectionPool(DataSource application, Duration timeout) {
		this.timeoutMillis = (int) timeout.toMillis();
		this.pool = pool(application);
		this.pool.setPoolName("sm-coordination");
		this.pool.setMaximumPoolSize(SIZE);
		this.pool.setMinimumIdle(0);
		this.pool.setIdleTimeout(30_000);
		this.pool.setConnectionTimeout(Math.max(250, this.timeoutMillis / 2));
		this.pool.setValidationTimeout(Math.max(250, this.timeoutMillis / 2));
		this.pool.setInitializationFailTimeout(-1);
		this.pool.setAutoCommit(true);
		setTargetDataSource(this.pool);
	}

	private static HikariDataSource pool(DataSource application) {
		HikariDataSource pool = new HikariDataSource();
		try {
			if (application.isWrapperFor(HikariDataSource.class)) {
				application.unwrap(HikariDataSource.class).copyStateTo(pool);
				pool.setMetricRegistry(null);
				pool.setHealthCheckRegistry(null);
				pool.setMetricsTrackerFactory(null);
				pool.setRegisterMbeans(false);
				pool.setLeakDetectionThreshold(0);
				pool.setTransactionIsolation(null);
				pool.setReadOnly(false);
				if (pool.getConnectionInitSql() == null
						&& String.valueOf(pool.getJdbcUrl()).matches("jdbc:(mysql|mariadb):.*")) {
					pool.setConnectionInitSql(MYSQL_LIMITS);
				}
				return pool;
			}
		}
		catch (SQLException ex) {
			// its wrapped type is unknown, but its connections show it
		}
		pool.setDataSource(application);
		return pool;
	}

	@Override
	public Connection getConnection() throws SQLException {
		Connection connection = super.getConnection();
		connection.setNetworkTimeout(Runnable::run, this.timeoutMillis);
		if (POSTGRESQL && connection.isWrapperFor(PGConnection.class)) {
			// PgBouncer gives the next transaction another server connection
			connection.unwrap(PGConnection.class).setPrepareThreshold(0);
		}
		return connection;
	}

	@Override
	public void close() {
		this.pool.close();
	}

}
