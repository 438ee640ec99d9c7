package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.storage.Utf8;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.PreparedStatementCallback;
import org.springframework.jdbc.core.RowCallbackHandler;

import static dev.sm.internal.jdbc.Statements.placeholders;

/**
 * Runs a node's statements on one borrowed connection. In each statement, it replaces the
 * table prefix {@code sm_}, and puts the database's time in milliseconds in place of
 * <code>{now}</code>. A parameter is a byte array, a text (sent as UTF-8 bytes), a
 * number, or {@code null} for a missing number. Not thread-safe.
 */
final class JdbcSession {

	private final Connection connection;

	private final Dialect dialect;

	private final Schema schema;

	private final List<String> opening;

	private boolean inTransaction;

	private boolean committing;

	/** The query of {@link #require} that has not been sent yet. */
	private @Nullable Requirement unsent;

	private boolean nextIsLast;

	/**
	 * @param opening the statements that each transaction begins with
	 */
	JdbcSession(Connection connection, Dialect dialect, Schema schema, List<String> opening) {
		this.opening = opening;
		this.schema = schema;
		this.connection = connection;
		this.dialect = dialect;
	}

	Dialect dialect() {
		return this.dialect;
	}

	/** Returns an expression for the database's own time in milliseconds. */
	private String currentTimeExpression() {
		return switch (this.dialect) {
			case POSTGRESQL -> "(extract(epoch from statement_timestamp()) * 1000)::bigint";
			case MYSQL -> "cast(unix_timestamp(now(3)) * 1000 as signed)";
			case H2, OTHER -> "cast(extract(epoch from current_timestamp) * 1000 as bigint)";
		};
	}

	/** Returns the current time of the database. */
	long nowEpochMillis() throws SQLException {
		return query("select {now}", (row) -> row.getLong(1)).get(0);
	}

	<T> List<T> query(String sql, Mapper<T> mapper, Object... parameters) throws SQLException {
		return query(sql, mapper, List.of(parameters));
	}

	<T> List<T> query(String sql, Mapper<T> mapper, Collection<?> parameters) throws SQLException {
		List<T> found = new ArrayList<>();
		forEachRow(sql, parameters, (row) -> found.add(mapper.map(row)));
		return found;
	}

	void forEachRow(String sql, Collection<?> parameters, RowCallbackHandler handler) throws SQLException {
		execute(sql, parameters, (statement) -> {
			try (ResultSet rows = statement.getResultSet()) {
				while (rows.next()) {
					handler.processRow(rows);
				}
			}
			return true;
		});
	}

	boolean exists(String sql, Object... parameters) throws SQLException {
		return !query(sql, (row) -> row.getInt(1), parameters).isEmpty();
	}

	/**
	 * Runs a query that must find a row, or else the transaction must be rolled back. On
	 * PostgreSQL, the query is sent in front of the next statement.
	 * @throws MissingRowException if it finds no row. On PostgreSQL, the next statement
	 * or the commit throws that instead
	 */
	void require(String sql, Object parameter) throws SQLException {
		this.unsent = new Requirement(sql, parameter);
		if (!joinsStatements()) {
			checkUnsent();
		}
	}

	private void checkUnsent() throws SQLException {
		Requirement requirement = this.unsent;
		this.unsent = null;
		if (requirement != null && !exists(requirement.sql(), requirement.parameter())) {
			throw new MissingRowException();
		}
	}

	/**
	 * Announces that only a {@link #rollback} follows the next statement. On PostgreSQL,
	 * both are sent together. Its driver sends no second rollback.
	 */
	void rollBackAfterNext() {
		this.nextIsLast = joinsStatements();
	}

	/** The drivers of MySQL and MariaDB prepare only one statement at a time. */
	private boolean joinsStatements() {
		return this.dialect == Dialect.POSTGRESQL;
	}

	int update(String sql, @Nullable Object... parameters) throws SQLException {
		return update(sql, Arrays.<@Nullable Object>asList(parameters));
	}

	int update(String sql, Collection<? extends @Nullable Object> parameters) throws SQLException {
		return execute(sql, parameters, PreparedStatement::getUpdateCount);
	}

	/**
	 * Runs a statement for a list of values, in batches.
	 * @param sql has {@code %s} in place of the list
	 * @return the number of changed rows
	 */
	long updateAll(String sql, List<?> values) throws SQLException {
		long changed = 0;
		for (List<?> batch : ParameterBatches.padded(values)) {
			changed += update(sql.formatted(placeholders(batch.size())), batch);
		}
		return changed;
	}

	/**
	 * Runs a statement. The first one of a transaction is sent together with the opening
	 * statements, which saves a round trip.
	 */
	private <T> T execute(String sql, Collection<? extends @Nullable Object> parameters,
			PreparedStatementCallback<T> result) throws SQLException {
		List<String> statements = new ArrayList<>(this.inTransaction ? List.of() : this.opening);
		int openingCount = statements.size();
		List<@Nullable Object> values = new ArrayList<>(parameters);
		Requirement requirement = this.unsent;
		if (requirement != null) {
			statements.add(this.schema.named(requirement.sql()));
			values.addFirst(requirement.parameter());
		}
		statements.add(this.schema.named(sql.replace("{now}", currentTimeExpression())));
		if (this.nextIsLast) {
			statements.add("rollback");
		}
		this.inTransaction = !this.nextIsLast;
		this.nextIsLast = false;
		this.unsent = null;
		try (PreparedStatement statement = this.connection.prepareStatement(String.join("; ", statements))) {
			bind(statement, values);
			statement.execute();
			for (int skipped = 0; skipped < openingCount; skipped++) {
				statement.getMoreResults();
			}
			if (requirement != null) {
				if (!statement.getResultSet().next()) {
					throw new MissingRowException();
				}
				statement.getMoreResults();
			}
			return result.doInPreparedStatement(statement);
		}
	}

	/** Whether a commit was sent; until then, a lost connection leaves nothing behind. */
	boolean committing() {
		return this.committing;
	}

	void commit() throws SQLException {
		checkUnsent();
		this.committing = true;
		this.inTransaction = false;
		this.connection.commit();
	}

	void rollback() throws SQLException {
		this.inTransaction = false;
		this.connection.rollback();
	}

	private static void bind(PreparedStatement statement, Collection<? extends @Nullable Object> parameters)
			throws SQLException {
		int index = 1;
		for (Object parameter : parameters) {
			switch (parameter) {
				case byte[] bytes -> statement.setBytes(index, bytes);
				case String text -> statement.setBytes(index, Utf8.bytes(text));
				case Number number -> statement.setLong(index, number.longValue());
				case null, default -> statement.setNull(index, Types.BIGINT);
			}
			index++;
		}
	}

	private record Requirement(String sql, Object parameter) {
	}

	/** Thrown if the query of {@link #require} has found no row. */
	@SuppressWarnings("serial")
	static final class MissingRowException extends SQLException {

	}

	/** Function that reads a row. */
	interface Mapper<T> {

		T map(ResultSet row) throws SQLException;

	}

}
