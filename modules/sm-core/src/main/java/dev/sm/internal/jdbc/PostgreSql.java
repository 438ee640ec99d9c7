package dev.sm.internal.jdbc;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

import org.postgresql.PGConnection;
import org.postgresql.util.PGobject;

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

	/**
	 * Gives texts the type that they lack with {@code stringtype=unspecified}. Before a
	 * query with an untyped parameter, the driver may end the implicit transaction, and
	 * with it the local settings of the statements before that query.
	 */
	public static List<Object> withTypes(Connection connection, List<Object> parameters) throws SQLException {
		if (!connection.getAutoCommit() || !connection.isWrapperFor(PGConnection.class)) {
			return parameters;
		}
		List<Object> typed = new ArrayList<>(parameters);
		for (int i = 0; i < typed.size(); i++) {
			if (typed.get(i) instanceof String text) {
				PGobject varchar = new PGobject();
				varchar.setType("varchar");
				varchar.setValue(text);
				typed.set(i, varchar);
			}
		}
		return typed;
	}

}
