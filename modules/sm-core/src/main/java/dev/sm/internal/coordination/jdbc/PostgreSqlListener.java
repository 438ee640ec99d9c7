package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.TimeUnit;

import javax.sql.DataSource;

import dev.sm.internal.jdbc.PostgreSqlDriver;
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

	private static final int WAIT_MILLIS = 1000;

	/** After how many quiet waits the connection is checked. */
	private static final int WAITS_PER_CHECK = 20;

	private final DataSource dataSource;

	private final Runnable changed;

	private volatile boolean current;

	private volatile boolean closed;

	PostgreSqlListener(DataSource dataSource, Runnable changed) {
		this.dataSource = dataSource;
		this.changed = changed;
	}

	@Override
	public void run() {
		do {
			this.current = true;
			try (Connection connection = this.dataSource.getConnection()) {
				listen(connection);
			}
			catch (SQLException | RuntimeException ex) {
				logger.debug("Notifications are interrupted", ex);
			}
		}
		while (pause());
	}

	private void listen(Connection connection) throws SQLException {
		PGConnection postgreSql = connection.unwrap(PGConnection.class);
		try (Statement statement = connection.createStatement()) {
			if (!PostgreSqlDriver.isDirect(connection)) {
				close();
				return;
			}
			statement.execute("listen sm_store");
			this.changed.run();
			for (long waits = 1; this.current && !this.closed; waits++) {
				if (postgreSql.getNotifications(WAIT_MILLIS).length > 0) {
					this.changed.run();
				}
				else if (waits % WAITS_PER_CHECK == 0) {
					statement.execute("select 1");
				}
			}
		}
	}

	private boolean pause() {
		try {
			TimeUnit.MILLISECONDS.sleep(WAIT_MILLIS);
			return !this.closed;
		}
		catch (InterruptedException ex) {
			return false;
		}
	}

	/** Takes a new connection, because another server may be the primary now. */
	void reconnect() {
		this.current = false;
	}

	void close() {
		this.closed = true;
	}

}
