package dev.sm.internal.jdbc;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.support.AopUtils;
import org.springframework.jdbc.datasource.AbstractDataSource;

/**
 * Pool of sm's own connections to one database. It starts on first use, and keeps one
 * connection open by default. Thread-safe.
 */
public final class ConnectionPool extends HikariDataSource {

	private static final Duration LOGIN_RETRY_DELAY = Duration.ofMillis(500);

	private final CountDownLatch closed = new CountDownLatch(1);

	private final Duration timeout;

	private volatile @Nullable Exception loginFailure;

	/**
	 * @param login opens a connection and sets it up
	 * @param wait how long a caller waits for a connection, at least 250 ms
	 * @param timeout the timeout of a request to the database
	 */
	public ConnectionPool(String name, Callable<Connection> login, int size, Duration wait, Duration timeout) {
		this.timeout = timeout;
		setPoolName(name);
		setDataSource(new Logins(login));
		setMaximumPoolSize(size);
		setMinimumIdle(1);
		setIdleTimeout(60_000);
		// the shortest that Hikari accepts
		setKeepaliveTime(30_000);
		setConnectionTimeout(wait.toMillis());
		// leaves the other half for a new connection and the request itself
		setValidationTimeout(Math.max(250, timeout.toMillis() / 2));
		setInitializationFailTimeout(-1);
	}

	@Override
	public Connection getConnection() throws SQLException {
		try {
			return super.getConnection();
		}
		catch (SQLTransientConnectionException ex) {
			Exception reason = this.loginFailure;
			throw (reason != null) ? new SQLTransientConnectionException(ex.getMessage(), reason) : ex;
		}
		finally {
			shutDownIfClosed();
		}
	}

	/** Replaces all connections; those in use when they come back. */
	public void replaceAll() {
		if (getHikariPoolMXBean() != null) {
			getHikariPoolMXBean().softEvictConnections();
		}
	}

	/**
	 * Wraps a connection, so that all are replaced when it fails Hikari's validation. A
	 * firewall forgets all idle connections at the same time, and Hikari would wait for
	 * the timeout of one after the other.
	 */
	private Connection watchValidation(Connection connection) {
		InvocationHandler handler = (proxy, method, arguments) -> {
			Object result = AopUtils.invokeJoinpointUsingReflection(connection, method, arguments);
			if (method.getName().equals("isValid") && Boolean.FALSE.equals(result)) {
				replaceAll();
			}
			return result;
		};
		return (Connection) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { Connection.class },
				handler);
	}

	/** Hikari starts a pool on first use, and misses a close during that start. */
	private void shutDownIfClosed() {
		if (isClosed() && getHikariPoolMXBean() instanceof HikariPool started) {
			try {
				started.shutdown();
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
		}
	}

	@Override
	public void close() {
		this.closed.countDown();
		super.close();
	}

	/**
	 * Source that repeats a login until it succeeds. Hikari itself would pause for up to
	 * five seconds, in which a session can expire although the database is back.
	 */
	private final class Logins extends AbstractDataSource {

		private final Callable<Connection> login;

		Logins(Callable<Connection> login) {
			this.login = login;
		}

		@Override
		public Connection getConnection() throws SQLException {
			try {
				do {
					try {
						Connection connection = this.login.call();
						ConnectionPool.this.loginFailure = null;
						return watchValidation(connection);
					}
					catch (Exception ex) {
						ConnectionPool.this.loginFailure = ex;
					}
				}
				while (!ConnectionPool.this.closed.await(LOGIN_RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS));
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
			throw new SQLException("the pool is closed", "08003");
		}

		@Override
		public Connection getConnection(String username, String password) throws SQLException {
			return getConnection();
		}

		/** Ignored, because most drivers would change it for the whole JVM. */
		@Override
		public void setLoginTimeout(int seconds) {
		}

		/** A pool that closes waits this long for a login that is under way. */
		@Override
		public int getLoginTimeout() {
			return (int) Math.max(1, ConnectionPool.this.timeout.toSeconds());
		}

	}

}
