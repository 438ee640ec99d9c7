package dev.sm.internal.coordination.jdbc;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

import dev.sm.internal.jdbc.Dialect;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.ArgumentPreparedStatementSetter;
import org.springframework.jdbc.core.JdbcOperations;
import org.springframework.jdbc.core.PreparedStatementCallback;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.jdbc.core.RowMapper;

/**
 * Executor of SQL statements, in which it replaces the default table prefix {@code sm_}.
 * A statement whose result is not needed immediately is queued. PostgreSQL gets the whole
 * queue in one round trip, with the next statement that is not queued. The drivers of the
 * other databases cannot do that, and send each immediately. Not thread-safe.
 */
final class Tables {

	private final List<Queued> queue = new ArrayList<>();

	private final JdbcOperations jdbc;

	private final Dialect dialect;

	private final boolean mariaDb;

	private final String prefix;

	/**
	 * @param mariaDb whether the server is MariaDB, with whichever driver
	 */
	Tables(JdbcOperations jdbc, Dialect dialect, boolean mariaDb, String prefix) {
		this.jdbc = jdbc;
		this.dialect = dialect;
		this.mariaDb = mariaDb;
		this.prefix = prefix;
	}

	Dialect dialect() {
		return this.dialect;
	}

	private String named(String sql) {
		// the space spares 'sm_store', the channel on which all instances listen
		return sql.replace(" sm_", " " + this.prefix);
	}

	/** Sends a statement immediately and as it is, such as a setting of the session. */
	void execute(String sql) {
		this.jdbc.execute(sql);
	}

	int update(String sql, Object... arguments) {
		this.queue.add(new Queued(sql, null, arguments));
		return flush();
	}

	<T> List<T> query(String sql, RowMapper<T> mapper, Object... arguments) {
		List<T> found = new ArrayList<>();
		query(sql, (RowCallbackHandler) (row) -> found.add(mapper.mapRow(row, found.size())), arguments);
		return found;
	}

	void query(String sql, RowCallbackHandler rows, Object... arguments) {
		queueQuery(sql, rows, arguments);
		flush();
	}

	void queue(String sql, Object... arguments) {
		queueQuery(sql, null, arguments);
	}

	/** Queues a statement once for each list of arguments. */
	void queueAll(String sql, List<Object[]> arguments) {
		if (this.dialect == Dialect.POSTGRESQL || arguments.size() <= 1 || !acceptsBatches()) {
			arguments.forEach((row) -> queue(sql, row));
		}
		else {
			this.jdbc.batchUpdate(named(sql), arguments);
		}
	}

	/** MariaDB's driver sends a batch as a bulk operation, which only rows can log. */
	private boolean acceptsBatches() {
		return !this.mariaDb || !"STATEMENT".equals(this.jdbc.queryForObject("select @@binlog_format", String.class));
	}

	/** Queues a query, whose handler has seen all rows after the next {@link #flush}. */
	void queueQuery(String sql, @Nullable RowCallbackHandler rows, Object... arguments) {
		this.queue.add(new Queued(sql, rows, arguments));
		if (this.dialect != Dialect.POSTGRESQL) {
			flush();
		}
	}

	/** Sends what is queued, and returns how many rows the last statement has changed. */
	int flush() {
		if (this.queue.isEmpty()) {
			return 0;
		}
		List<Queued> sent = List.copyOf(this.queue);
		this.queue.clear();
		PreparedStatementCallback<Integer> execution = (statement) -> {
			new ArgumentPreparedStatementSetter(
					sent.stream().flatMap((each) -> Arrays.stream(each.arguments())).toArray())
				.setValues(statement);
			statement.execute();
			sent.get(0).read(statement);
			for (Queued next : sent.subList(1, sent.size())) {
				statement.getMoreResults();
				next.read(statement);
			}
			return statement.getUpdateCount();
		};
		return this.jdbc.execute(named(sent.stream().map(Queued::sql).collect(Collectors.joining("; "))), execution);
	}

	private record Queued(String sql, @Nullable RowCallbackHandler rows, Object[] arguments) {

		void read(PreparedStatement statement) throws SQLException {
			if (this.rows != null) {
				try (ResultSet row = statement.getResultSet()) {
					while (row.next()) {
						this.rows.processRow(row);
					}
				}
			}
		}

	}

}
