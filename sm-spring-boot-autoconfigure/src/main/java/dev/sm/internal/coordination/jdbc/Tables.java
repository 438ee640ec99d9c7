package dev.sm.internal.coordination.jdbc;

import java.util.List;

import org.springframework.jdbc.core.JdbcOperations;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.jdbc.core.RowMapper;

/**
 * Executor of SQL statements, in which it replaces the default table prefix {@code SM_}.
 */
record Tables(JdbcOperations jdbc, Database database, String prefix) {

	static String named(String sql, String prefix) {
		return sql.replace("SM_", prefix);
	}

	int update(String sql, Object... arguments) {
		return this.jdbc.update(named(sql, this.prefix), arguments);
	}

	void updateAll(String sql, List<Object[]> arguments) {
		if (!arguments.isEmpty()) {
			this.jdbc.batchUpdate(named(sql, this.prefix), arguments);
		}
	}

	<T> List<T> query(String sql, RowMapper<T> mapper, Object... arguments) {
		return this.jdbc.query(named(sql, this.prefix), mapper, arguments);
	}

	void query(String sql, RowCallbackHandler rows, Object... arguments) {
		this.jdbc.query(named(sql, this.prefix), rows, arguments);
	}

}
