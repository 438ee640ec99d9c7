package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariCredentialsProvider;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import com.zaxxer.hikari.util.Credentials;
import dev.sm.internal.jdbc.ApplicationPool;

import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.support.JdbcUtils;

/**
 * Source of connections beside the application's Hikari pool. The pool's own connection
 * factory opens each one, with the credentials of that moment, but the pool does not
 * count it. Each connection asks the application's data source again, which may lead to
 * another pool by then. Thread-safe.
 */
public final class PhysicalConnections extends AbstractDataSource {

	private final DataSource application;

	private final Duration timeout;

	/**
	 * @param application a data source that {@linkplain ApplicationPool#isHikari is
	 * Hikari's}
	 * @param timeout how long a connection waits for a response
	 */
	public PhysicalConnections(DataSource application, Duration timeout) {
		this.application = application;
		this.timeout = timeout;
	}

	/** Opens a connection in auto-commit mode, in the schema of the pool's own. */
	@Override
	public Connection getConnection() throws SQLException {
		HikariDataSource pool = this.application.unwrap(HikariDataSource.class);
		Connection connection = login(pool);
		try {
			// first, because the drivers of other databases may lack what follows
			StoreSql.requireDialect(connection);
			connection.setNetworkTimeout(Runnable::run, (int) this.timeout.toMillis());
			connection.setAutoCommit(true);
			if (pool.getCatalog() != null) {
				connection.setCatalog(pool.getCatalog());
			}
			if (pool.getSchema() != null) {
				connection.setSchema(pool.getSchema());
			}
			if (pool.getConnectionInitSql() != null) {
				try (Statement statement = connection.createStatement()) {
					statement.execute(pool.getConnectionInitSql());
				}
			}
			return connection;
		}
		catch (SQLException | RuntimeException ex) {
			JdbcUtils.closeConnection(connection);
			throw ex;
		}
	}

	private static Connection login(HikariDataSource pool) throws SQLException {
		if (pool.getHikariPoolMXBean() == null) {
			// the pool starts with its first connection
			pool.getConnection().close();
		}
		DataSource factory = ((HikariPool) pool.getHikariPoolMXBean()).getUnwrappedDataSource();
		Credentials login = credentials(pool);
		return (login.getUsername() != null) ? factory.getConnection(login.getUsername(), login.getPassword())
				: factory.getConnection();
	}

	private static Credentials credentials(HikariDataSource pool) {
		HikariCredentialsProvider provider = pool.getCredentialsProvider();
		if (provider != null) {
			return provider.getCredentials();
		}
		if (Boolean.getBoolean("com.zaxxer.hikari.legacy.supportUserPassDataSourceOverride")) {
			return Credentials.of(pool.getUsername(), pool.getPassword());
		}
		return pool.getCredentials();
	}

	@Override
	public Connection getConnection(String username, String password) throws SQLException {
		throw new SQLException("the application's pool has the credentials");
	}

}
