package dev.sm.internal.state.table;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;

/** The SQL with which the reads and writes of different keys can share statements. */
public enum Sharing {

	POSTGRESQL, MYSQL, MARIADB,

	/**
	 * Each statement has one key. H2 needs no sharing, and Citus routes a statement by
	 * its key. With {@code binlog_format=STATEMENT}, a replica of MySQL would write the
	 * rows that the primary has skipped because they were locked.
	 */
	NONE;

	/** A larger row gets a statement of its own, so that it does not delay small ones. */
	public static final int MAX_ROW_BYTES = 16 * 1024;

	static Sharing of(Connection connection) throws SQLException {
		if (Dialect.of(connection) != Dialect.MYSQL) {
			return Dialect.isPostgreSqlWithoutCitus(connection) ? POSTGRESQL : NONE;
		}
		if (Statements.query(connection, 0, "select @@binlog_format", List.of(), (row, number) -> row.getString(1))
			.contains("STATEMENT")) {
			return NONE;
		}
		return Dialect.isMariaDb(connection) ? MARIADB : MYSQL;
	}

}
