package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

import com.zaxxer.hikari.HikariPoolMXBean;
import dev.sm.internal.jdbc.ConnectionPool;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcUtils;

/**
 * The store's own connections. An idle store has two: one that is reserved for renewals,
 * and one that all other requests use in turn. A busy store opens up to two more, and
 * closes them when it no longer uses them.
 * <p>
 * A renewal must not depend on a login. That takes about ten round trips, so on a slow
 * database the session would expire first. Thread-safe.
 */
final class StorePool implements AutoCloseable {

	private static final int IDLE_CONNECTIONS = 2;

	/** One for each thread of the poller: two requests, the renewal and the poll. */
	private static final int MAX_CONNECTIONS = 4;

	/** Short, so that a refused login is reported quickly. The request tries again. */
	private static final Duration CONNECTION_TIMEOUT = Duration.ofMillis(250);

	/**
	 * The shortest that Hikari accepts. It looks for idle connections every 30 seconds.
	 */
	private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);

	/** How long a request waits for its turn before the store counts as busy. */
	private static final long TURN_TIMEOUT_MILLIS = 50;

	private final ConnectionPool pool;

	private final Semaphore turn = new Semaphore(1, true);

	/**
	 * Stays borrowed from the pool between two renewals, so that no request can take it.
	 */
	private final AtomicReference<@Nullable Connection> reserved = new AtomicReference<>();

	/**
	 * Creates a pool, which connects at its first use.
	 * @param login opens a connection and sets it up
	 * @param timeout the timeout of a request
	 */
	StorePool(Callable<Connection> login, Duration timeout) {
		this.pool = new ConnectionPool("sm-store", login, MAX_CONNECTIONS, CONNECTION_TIMEOUT, timeout);
		this.pool.setMinimumIdle(IDLE_CONNECTIONS);
		this.pool.setIdleTimeout(IDLE_TIMEOUT.toMillis());
		// A shorter timeout would discard the connections to a slow database.
		this.pool.setValidationTimeout(Math.max(this.pool.getValidationTimeout(), timeout.toMillis()));
	}

	/**
	 * Runs a request other than a renewal. It first waits briefly for the request before
	 * it. Hikari opens a connection whenever none is free, so each job's run would
	 * otherwise cause a login.
	 */
	<T> T request(ConnectionCallback<T> request) throws SQLException {
		boolean hasTurn = !hasGrown() && awaitTurn();
		try (Connection connection = this.pool.getConnection()) {
			return request.doInConnection(connection);
		}
		finally {
			if (hasTurn) {
				this.turn.release();
			}
		}
	}

	private boolean hasGrown() {
		HikariPoolMXBean started = this.pool.getHikariPoolMXBean();
		return started != null && started.getTotalConnections() > IDLE_CONNECTIONS;
	}

	private boolean awaitTurn() {
		try {
			return this.turn.tryAcquire(TURN_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
	}

	/**
	 * Runs a renewal on the reserved connection. That stays reserved only if the renewal
	 * succeeds, because otherwise it may be broken, or lead to a former primary.
	 * @param renewal returns whether it has found its session
	 */
	boolean renew(ConnectionCallback<Boolean> renewal) throws SQLException {
		Connection connection = this.reserved.getAndSet(null);
		if (connection == null) {
			connection = this.pool.getConnection();
			// Hikari does not count a borrowed connection as idle.
			this.pool.setMinimumIdle(IDLE_CONNECTIONS - 1);
		}
		boolean renewed = false;
		try {
			renewed = renewal.doInConnection(new SingleConnectionDataSource(connection, true).getConnection());
			return renewed;
		}
		finally {
			JdbcUtils.closeConnection(renewed ? this.reserved.getAndSet(connection) : connection);
		}
	}

	/** Replaces all connections: idle ones now, and the others when they are returned. */
	void replaceAll() {
		this.pool.replaceAll();
		JdbcUtils.closeConnection(this.reserved.getAndSet(null));
	}

	@Override
	public void close() {
		JdbcUtils.closeConnection(this.reserved.getAndSet(null));
		this.pool.close();
	}

}
