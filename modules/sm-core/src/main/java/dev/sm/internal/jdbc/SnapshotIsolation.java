package dev.sm.internal.jdbc;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * MariaDB's setting {@code innodb_snapshot_isolation}, which is on by default from
 * 11.6.2. With it, a transaction fails with error 1020 if it locks a row that has changed
 * since its first read. sm locks its rows to get their latest versions, so it turns the
 * setting off for each of its statements. Those of the application keep it.
 */
final class SnapshotIsolation {

	/** Whether each version of a server has the setting. The others would reject it. */
	private static final Map<String, Boolean> versions = new ConcurrentHashMap<>();

	private SnapshotIsolation() {
	}

	/**
	 * Returns a statement that runs without the setting.
	 * @param timeoutSeconds the query timeout that the statement will get; 0 for none of
	 * its own
	 */
	static String turnOff(Connection connection, int timeoutSeconds, String sql) throws SQLException {
		if (!exists(connection)) {
			return sql;
		}
		// MariaDB's driver sends a timeout as a 'set statement' in front of this one, and
		// the server obeys only the last. So this one must repeat it.
		int seconds = (timeoutSeconds > 0) ? timeoutSeconds : defaultTimeoutSeconds(connection);
		boolean repeats = seconds > 0 && connection.getMetaData().getDriverName().startsWith("MariaDB");
		String limit = repeats ? ", max_statement_time = " + seconds : "";
		// In a comment that only MariaDB executes, because MySQL's driver refuses a query
		// that begins with 'set'.
		return "/*M! set statement innodb_snapshot_isolation = off" + limit + " for */ " + sql;
	}

	/**
	 * The connections of a JdbcTemplate give each statement its transaction's timeout.
	 */
	private static int defaultTimeoutSeconds(Connection connection) throws SQLException {
		try (Statement statement = connection.createStatement()) {
			return statement.getQueryTimeout();
		}
	}

	private static boolean exists(Connection connection) throws SQLException {
		if (Dialect.of(connection) != Dialect.MYSQL) {
			return false;
		}
		String version = connection.getMetaData().getDatabaseProductVersion();
		if (!versions.containsKey(version)) {
			try (Statement statement = connection.createStatement();
					ResultSet found = statement.executeQuery("show variables like 'innodb_snapshot_isolation'")) {
				versions.put(version, found.next());
			}
		}
		return versions.getOrDefault(version, false);
	}

}
