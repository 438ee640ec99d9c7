package dev.sm.internal.jdbc;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

import org.postgresql.PGConnection;

/** What sm asks PostgreSQL's driver. */
public final class PostgreSql {

	private PostgreSql() {
	}

	/**
	 * Whether a connection has a session of the server to itself. A pooler such as
	 * PgBouncer reports a process id that it has made up.
	 */
	public static boolean isDirect(Connection connection) throws SQLException {
		try (Statement statement = connection.createStatement();
				ResultSet process = statement.executeQuery("select pg_backend_pid()")) {
			return process.next() && process.getInt(1) == connection.unwrap(PGConnection.class).getBackendPID();
		}
	}

}
