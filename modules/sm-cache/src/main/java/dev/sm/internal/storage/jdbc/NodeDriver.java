package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.PostgreSqlDriver;
import org.postgresql.PGConnection;

/**
 * JDBC driver of a cache node, with the settings that make its connections obey the
 * node's timeout. The node's URL chooses it, before there is any connection.
 */
enum NodeDriver {

	/** MariaDB's driver, which also connects to MySQL. */
	MARIADB(Dialect.MYSQL, "jdbc:mariadb:", "org.mariadb.jdbc.Driver", "org.mariadb.jdbc:mariadb-java-client"),

	/** MySQL's driver, which also connects to MariaDB. */
	MYSQL(Dialect.MYSQL, "jdbc:mysql:", "com.mysql.cj.jdbc.Driver", "com.mysql:mysql-connector-j"),

	POSTGRESQL(Dialect.POSTGRESQL, "jdbc:postgresql:", "org.postgresql.Driver", "org.postgresql:postgresql"),

	H2(Dialect.H2, "jdbc:h2:", "org.h2.Driver", "com.h2database:h2");

	private static final String SET_TIMEOUTS_H2 = "set lock_timeout %1$s; set query_timeout %1$s";

	private static final String SET_TIMEOUTS_MYSQL = """
			set session sql_mode = 'STRICT_ALL_TABLES', time_zone = '+00:00', \
			innodb_lock_wait_timeout = %s%s /*!50708 , max_execution_time = %s */""";

	private static final String MARIADB_TIMEOUTS = " /*M! , max_statement_time = %s, idle_transaction_timeout = %s */";

	private final Dialect dialect;

	private final String urlPrefix;

	private final String className;

	private final String coordinates;

	NodeDriver(Dialect dialect, String urlPrefix, String className, String coordinates) {
		this.dialect = dialect;
		this.urlPrefix = urlPrefix;
		this.className = className;
		this.coordinates = coordinates;
	}

	Dialect dialect() {
		return this.dialect;
	}

	String urlPrefix() {
		return this.urlPrefix;
	}

	String className() {
		return this.className;
	}

	/** Returns the Maven coordinates of the driver. */
	String coordinates() {
		return this.coordinates;
	}

	/**
	 * Sets up a new connection, which is in auto-commit mode. PostgreSQL's session gets
	 * no settings, because PgBouncer gives it to other clients after each transaction.
	 * Behind such a pooler, server-side prepared statements are turned off for the same
	 * reason.
	 */
	void configure(Connection connection, Duration timeout) throws SQLException {
		PostgreSqlDriver.sendAsWritten(connection);
		if (this != POSTGRESQL) {
			connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
			try (Statement statement = connection.createStatement()) {
				statement.execute(sessionSettings(timeout));
			}
		}
		else if (connection.isWrapperFor(PGConnection.class) && !PostgreSqlDriver.isDirect(connection)) {
			connection.unwrap(PGConnection.class).setPrepareThreshold(0);
		}
	}

	/** Returns the statements that each transaction begins with. */
	List<String> openingStatements(Duration timeout) {
		if (this != POSTGRESQL) {
			return List.of();
		}
		return List.of("set transaction isolation level read committed",
				"set local statement_timeout = " + timeout.toMillis(), "set local lock_timeout = " + timeout.toMillis(),
				"set local idle_in_transaction_session_timeout = " + (timeout.toMillis() + 1000));
	}

	/**
	 * Returns the statement that limits all statements of a session on the server, for
	 * any driver but PostgreSQL's. MySQL and MariaDB each skip the comment that is meant
	 * for the other. MySQL's limit applies to queries only, not to transactions of silent
	 * clients. In another SQL mode, these servers could truncate a value, or take an
	 * empty one for null.
	 */
	String sessionSettings(Duration timeout) {
		long millis = timeout.toMillis();
		if (this == H2) {
			return SET_TIMEOUTS_H2.formatted(millis);
		}
		String mariaDb = (this == MARIADB) ? MARIADB_TIMEOUTS.formatted(millis / 1000.0, seconds(timeout) + 1) : "";
		return SET_TIMEOUTS_MYSQL.formatted(seconds(timeout), mariaDb, millis);
	}

	/**
	 * Returns the driver's properties, which limit the duration of requests on the
	 * client.
	 */
	Map<String, String> properties(Duration timeout) {
		return switch (this) {
			case MARIADB, MYSQL -> Map.of("connectTimeout", "" + timeout.toMillis(), "socketTimeout",
					"" + (timeout.toMillis() + 1000), "useServerPrepStmts", "true", "cachePrepStmts", "true");
			case POSTGRESQL -> Map.of("connectTimeout", "" + seconds(timeout), "socketTimeout",
					"" + (seconds(timeout) + 1), "tcpKeepAlive", "true", "ApplicationName", "sm");
			case H2 -> Map.of();
		};
	}

	private static long seconds(Duration timeout) {
		return Math.max(1, timeout.plusMillis(999).toSeconds());
	}

}
