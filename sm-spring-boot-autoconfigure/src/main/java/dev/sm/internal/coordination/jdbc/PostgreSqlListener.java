package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

import javax.sql.DataSource;

import dev.sm.internal.concurrent.DaemonThreads;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listener for the notifications that PostgreSQL sends with each commit, on a connection
 * and a thread of its own. It is not used behind a pooler such as PgBouncer, which would
 * give the listening connection to another client.
 */
final class PostgreSqlListener implements Runnable {

	private static final Logger logger = LoggerFactory.getLogger(PostgreSqlListener.class);

	private static final Duration CONNECTION_CHECK_INTERVAL = Duration.ofSeconds(20);

	private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

	private final DataSource dataSource;

	private final Runnable changed;

	private volatile boolean closed;

	private PostgreSqlListener(DataSource dataSource, Runnable changed) {
		this.dataSource = dataSource;
		this.changed = changed;
	}

	static PostgreSqlListener start(DataSource dataSource, Runnable changed) {
		PostgreSqlListener listener = new PostgreSqlListener(dataSource, changed);
		DaemonThreads.create("sm-store-listen", listener).start();
		return listener;
	}

	@Override
	public void run() {
		boolean possible = true;
		while (possible && !this.closed) {
			try (Connection connection = this.dataSource.getConnection()) {
				possible = listen(connection);
			}
			catch (SQLException | RuntimeException ex) {
				// a pool that is being closed may throw any exception
				logger.debug("Notifications are interrupted", ex);
				possible = !this.closed && pause();
			}
		}
	}

	private boolean listen(Connection connection) throws SQLException {
		PGConnection postgreSql = connection.unwrap(PGConnection.class);
		try (Statement statement = connection.createStatement()) {
			if (!isDirect(postgreSql, statement)) {
				return false;
			}
			statement.execute("listen sm_store");
			this.changed.run();
			while (!this.closed) {
				if (postgreSql.getNotifications((int) CONNECTION_CHECK_INTERVAL.toMillis()).length > 0) {
					this.changed.run();
				}
				else {
					statement.execute("select 1");
				}
			}
			return false;
		}
	}

	/**
	 * Whether the connection is direct: a pooler reports a process id that it has made
	 * up.
	 */
	private static boolean isDirect(PGConnection connection, Statement statement) throws SQLException {
		try (ResultSet process = statement.executeQuery("select pg_backend_pid()")) {
			return process.next() && process.getInt(1) == connection.getBackendPID();
		}
	}

	private boolean pause() {
		try {
			TimeUnit.MILLISECONDS.sleep(RETRY_DELAY.toMillis());
			return true;
		}
		catch (InterruptedException ex) {
			return false;
		}
	}

	void close() {
		this.closed = true;
	}

}
