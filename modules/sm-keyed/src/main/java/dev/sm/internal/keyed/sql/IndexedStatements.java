package dev.sm.internal.keyed.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.PostgreSqlDriver;
import dev.sm.internal.jdbc.Statements;

import org.springframework.jdbc.core.PreparedStatementCallback;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.jdbc.core.RowMapperResultSetExtractor;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs statements that must use an index, whatever the database believes about the table.
 * <p>
 * A queue is nearly empty most of the time, and PostgreSQL then plans to read all of it.
 * It keeps that plan until the next analyze, so a burst would cost its square. PostgreSQL
 * has no hints. Instead, each statement here is preceded, in the same round trip, by
 * settings that discourage table scans and sorts. They never outlast the transaction, so
 * they are safe behind PgBouncer. Other databases get the statement as it is.
 * <p>
 * A statement's conditions and its order should fit exactly one index.
 */
public final class IndexedStatements {

	/**
	 * JIT is off too. If a plan cannot avoid a scan or a sort, its estimate becomes huge,
	 * and PostgreSQL would spend a fifth of a second on compiling each execution.
	 */
	private static final String SET = """
			select set_config('enable_seqscan', 'off', true), set_config('enable_sort', 'off', true),
			  set_config('sm.former_jit', current_setting('jit'), true), set_config('jit', 'off', true);
			""";

	/** Follows in a transaction, so that the plans of the application do not change. */
	private static final String RESET = """
			;
			select set_config('enable_seqscan', null, true), set_config('enable_sort', null, true),
			  set_config('jit', nullif(current_setting('sm.former_jit', true), ''), true)""";

	private IndexedStatements() {
	}

	/**
	 * Executes an update or delete, and returns how many rows it has found.
	 * @param timeoutSeconds in seconds; 0 for none
	 */
	public static int execute(Connection connection, int timeoutSeconds, String sql, List<Object> parameters)
			throws SQLException {
		return run(connection, timeoutSeconds, sql, parameters, PreparedStatement::getUpdateCount);
	}

	/** Like {@link #execute}, for a statement that returns rows. */
	public static <T> List<T> query(Connection connection, int timeoutSeconds, String sql, List<Object> parameters,
			RowMapper<T> mapper) throws SQLException {
		return run(connection, timeoutSeconds, sql, parameters,
				(statement) -> new RowMapperResultSetExtractor<>(mapper).extractData(statement.getResultSet()));
	}

	private static <T> T run(Connection connection, int timeoutSeconds, String sql, List<Object> parameters,
			PreparedStatementCallback<T> result) throws SQLException {
		Dialect dialect = Dialect.of(connection);
		String reset = TransactionSynchronizationManager.isActualTransactionActive() ? RESET : "";
		try (PreparedStatement statement = (dialect == Dialect.POSTGRESQL)
				? PostgreSqlDriver.prepareSeveral(connection, timeoutSeconds, SET + sql + reset, parameters)
				: Statements.prepare(connection, timeoutSeconds, sql, parameters)) {
			statement.execute();
			if (dialect == Dialect.POSTGRESQL) {
				statement.getMoreResults();
			}
			return result.doInPreparedStatement(statement);
		}
	}

}
