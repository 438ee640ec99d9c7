package dev.sm.internal.state.table;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;

/** How the reads and writes of different keys can share statements in a database. */
public sealed interface Sharing {

	/** A larger row gets a statement of its own, so that it does not delay small ones. */
	int MAX_ROW_BYTES = 16 * 1024;

	static Sharing of(Connection connection) throws SQLException {
		if (Dialect.of(connection) != Dialect.MYSQL) {
			return Dialect.isPostgreSqlWithoutCitus(connection) ? new PostgreSql() : new None();
		}
		boolean mariaDb = Dialect.isMariaDb(connection);
		return Statements
			.<Sharing>query(connection, 0, "select @@binlog_format, @@innodb_lock_wait_timeout", List.of(),
					(row, number) -> "STATEMENT".equals(row.getString(1)) ? new None()
							: new MySql(mariaDb, row.getLong(2)))
			.getFirst();
	}

	/** PostgreSQL without Citus. */
	record PostgreSql() implements Sharing {
	}

	/**
	 * MySQL or MariaDB.
	 *
	 * @param lockWaitSeconds the {@code innodb_lock_wait_timeout} of the pool's
	 * connections
	 */
	record MySql(boolean mariaDb, long lockWaitSeconds) implements Sharing {
	}

	/**
	 * Each statement has one key. H2 needs no sharing, and Citus routes a statement by
	 * its key. With {@code binlog_format=STATEMENT}, a replica of MySQL would write the
	 * rows that the primary has skipped because they were locked.
	 */
	record None() implements Sharing {
	}

}
