package dev.sm.internal.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;

import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.jdbc.core.RowMapperResultSetExtractor;

/** Builds statements, and runs them on a connection of the application's pool. */
public final class Statements {

	private Statements() {
	}

	/** Repeats a part of a statement, such as the placeholders of one row. */
	public static String repeat(String sql, int times, String separator) {
		return String.join(separator, Collections.nCopies(times, sql));
	}

	/** Returns a list of question marks, separated by commas. */
	public static String placeholders(int count) {
		return repeat("?", count, ", ");
	}

	/** Returns work that commits each statement, also if the pool has auto-commit off. */
	public static <T> ConnectionCallback<T> autoCommitted(ConnectionCallback<T> work) {
		return (connection) -> {
			boolean autoCommit = connection.getAutoCommit();
			if (!autoCommit) {
				connection.setAutoCommit(true);
			}
			try {
				return work.doInConnection(connection);
			}
			finally {
				if (!autoCommit && !connection.isClosed()) {
					connection.setAutoCommit(false);
				}
			}
		};
	}

	/**
	 * Returns work whose statements commit together. If the connection has a transaction
	 * already, they become a part of it.
	 */
	public static <T> ConnectionCallback<T> inOneTransaction(ConnectionCallback<T> work) {
		return (connection) -> {
			if (!connection.getAutoCommit()) {
				return work.doInConnection(connection);
			}
			connection.setAutoCommit(false);
			T result;
			try {
				result = work.doInConnection(connection);
				connection.commit();
			}
			catch (SQLException | RuntimeException | Error ex) {
				rollBack(connection, ex);
				throw ex;
			}
			connection.setAutoCommit(true);
			return result;
		};
	}

	/** Enables auto-commit only after the rollback has succeeded, because it commits. */
	private static void rollBack(Connection connection, Throwable cause) {
		try {
			connection.rollback();
			connection.setAutoCommit(true);
		}
		catch (SQLException ex) {
			cause.addSuppressed(ex);
		}
	}

	/**
	 * Executes an insert, update or delete, and returns how many rows it has found.
	 * @param timeoutSeconds in seconds; 0 for none
	 */
	public static int execute(Connection connection, int timeoutSeconds, String sql, List<Object> parameters)
			throws SQLException {
		try (PreparedStatement statement = prepare(connection, timeoutSeconds, sql, parameters)) {
			return statement.executeUpdate();
		}
	}

	public static <T> List<T> query(Connection connection, int timeoutSeconds, String sql, List<Object> parameters,
			RowMapper<T> mapper) throws SQLException {
		try (PreparedStatement statement = prepare(connection, timeoutSeconds, sql, parameters)) {
			return new RowMapperResultSetExtractor<>(mapper).extractData(statement.executeQuery());
		}
	}

	/**
	 * Prepares a statement. Each one that can lock a row in a transaction must come from
	 * here, or it fails under MariaDB's {@link SnapshotIsolation}. In a serializable
	 * transaction, a plain query locks too.
	 * @param timeoutSeconds in seconds; 0 for none. It must not be set later. H2 gets
	 * none, because it would keep it for all later statements on the connection
	 */
	public static PreparedStatement prepare(Connection connection, int timeoutSeconds, String sql,
			List<Object> parameters) throws SQLException {
		PreparedStatement statement = connection
			.prepareStatement(SnapshotIsolation.turnOff(connection, timeoutSeconds, sql));
		if (timeoutSeconds > 0 && Dialect.of(connection) != Dialect.H2) {
			statement.setQueryTimeout(timeoutSeconds);
		}
		for (int i = 0; i < parameters.size(); i++) {
			statement.setObject(i + 1, parameters.get(i));
		}
		return statement;
	}

}
