package dev.sm.internal.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

import org.postgresql.PGConnection;
import org.postgresql.jdbc.AutoSave;
import org.postgresql.jdbc.PgConnection;
import org.postgresql.util.PGobject;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

import org.springframework.util.ClassUtils;

/** What sm needs of PostgreSQL's driver beyond JDBC. */
public final class PostgreSqlDriver {

	private static final boolean PRESENT = ClassUtils.isPresent("org.postgresql.jdbc.PgConnection",
			PostgreSqlDriver.class.getClassLoader());

	private PostgreSqlDriver() {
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
	 * Makes the driver send the statements that are created from now on as they are
	 * written. With {@code autosave}, it would put a savepoint around each one, so that a
	 * transaction could commit after a failure. Other drivers are left alone.
	 * @return what restores the settings
	 */
	public static Runnable sendAsWritten(Connection connection) throws SQLException {
		if (!isDriverOf(connection)) {
			return () -> {
			};
		}
		PgConnection driver = connection.unwrap(PgConnection.class);
		AutoSave autosave = driver.getAutosave();
		driver.setAutosave(AutoSave.NEVER);
		Runnable restoreDescribing = stopDescribing(driver);
		return () -> {
			driver.setAutosave(autosave);
			restoreDescribing.run();
		};
	}

	/**
	 * Like {@link Statements#prepare}, for a text of several statements that must run in
	 * one transaction, even in auto-commit mode. It keeps {@code autosave}, because the
	 * transaction may be the application's.
	 */
	public static PreparedStatement prepareSeveral(Connection connection, int timeoutSeconds, String sql,
			List<Object> parameters) throws SQLException {
		if (!isDriverOf(connection)) {
			return Statements.prepare(connection, timeoutSeconds, sql, parameters);
		}
		Runnable restoreDescribing = stopDescribing(connection.unwrap(PgConnection.class));
		try {
			return Statements.prepare(connection, timeoutSeconds, sql,
					connection.getAutoCommit() ? withTypes(parameters) : parameters);
		}
		finally {
			restoreDescribing.run();
		}
	}

	/**
	 * Whether an error comes from a {@code raise} in PL/pgSQL, whatever its SQL state.
	 */
	static boolean isRaisedByFunction(SQLException error) {
		ServerErrorMessage message = (PRESENT && error instanceof PSQLException fromDriver)
				? fromDriver.getServerErrorMessage() : null;
		return message != null && "exec_stmt_raise".equals(message.getRoutine());
	}

	private static boolean isDriverOf(Connection connection) throws SQLException {
		return PRESENT && connection.isWrapperFor(PgConnection.class);
	}

	/**
	 * With {@code prepareThreshold=-1}, the driver has the server describe all statements
	 * of a text before the first one is executed, and then confuses their results. A
	 * statement takes this setting from its connection when it is created.
	 */
	private static Runnable stopDescribing(PgConnection driver) {
		boolean forceBinary = driver.getForceBinary();
		int threshold = driver.getPrepareThreshold();
		driver.setForceBinary(false);
		driver.setPrepareThreshold((threshold < 0) ? 1 : threshold);
		return () -> {
			driver.setForceBinary(forceBinary);
			driver.setPrepareThreshold(threshold);
		};
	}

	/**
	 * Gives texts the type that they lack with {@code stringtype=unspecified}. Before a
	 * query with an untyped parameter, the driver may end the implicit transaction, and
	 * with it the local settings of the statements before that query.
	 */
	private static List<Object> withTypes(List<Object> parameters) throws SQLException {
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
