package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import dev.sm.internal.schema.Schema;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.JdbcOperations;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Connection pools of a database node. Commands have a pool of their own; native
 * operations get another one on first use, so that neither waits for the other.
 * Connections are opened lazily.
 */
final class JdbcConnections implements AutoCloseable {

	private static final int NATIVE_CONNECTIONS = 4;

	private final String node;

	private final DataSource dataSource;

	private final Duration timeout;

	private final Schema schema;

	private final HikariDataSource commands;

	private @Nullable HikariDataSource nativePool;

	private boolean closed;

	/**
	 * Creates the pool for commands without opening a connection.
	 * @param session the initial statement of each connection
	 * @param size the maximum number of connections for commands
	 */
	JdbcConnections(String node, DataSource dataSource, String session, Duration timeout, int size, Schema schema) {
		this.schema = schema;
		this.node = node;
		this.dataSource = dataSource;
		this.timeout = timeout;
		this.commands = pool("sm-" + node, size);
		this.commands.setAutoCommit(false);
		this.commands.setTransactionIsolation("TRANSACTION_READ_COMMITTED");
		this.commands.setConnectionInitSql(session);
		// commits that statement: an open transaction would last until the first command
		this.commands.setIsolateInternalQueries(true);
	}

	private HikariDataSource pool(String name, int size) {
		HikariDataSource pool = new HikariDataSource();
		pool.setPoolName(name);
		pool.setDataSource(this.dataSource);
		pool.setMaximumPoolSize(size);
		pool.setMinimumIdle(1);
		pool.setIdleTimeout(60_000);
		long wait = Math.max(500, this.timeout.toMillis());
		pool.setConnectionTimeout(wait);
		pool.setValidationTimeout(Math.max(250, wait / 2));
		pool.setInitializationFailTimeout(-1);
		return pool;
	}

	/** Returns a connection for a command, without auto-commit. */
	Connection command() throws SQLException {
		return this.commands.getConnection();
	}

	/**
	 * Replaces all connections if they lead to a server that has become read-only. They
	 * pass the pool's validation, but only new ones reach the new primary.
	 */
	synchronized void failed(SQLException failure) {
		if (JdbcErrors.isReadOnly(failure)) {
			Stream.of(this.commands, this.nativePool)
				.filter(Objects::nonNull)
				.map(HikariDataSource::getHikariPoolMXBean)
				.filter(Objects::nonNull)
				.forEach(HikariPoolMXBean::softEvictConnections);
		}
	}

	Schema schema() {
		return this.schema;
	}

	synchronized JdbcOperations operations() {
		if (this.nativePool == null) {
			this.nativePool = pool("sm-" + this.node + "-native", NATIVE_CONNECTIONS);
			if (this.closed) {
				this.nativePool.close();
			}
		}
		JdbcTemplate template = new JdbcTemplate(this.nativePool, true);
		template.setQueryTimeout((int) Math.max(1, this.timeout.plusMillis(999).toSeconds()));
		return template;
	}

	@Override
	public void close() {
		this.commands.close();
		synchronized (this) {
			this.closed = true;
			if (this.nativePool != null) {
				this.nativePool.close();
			}
		}
	}

}
