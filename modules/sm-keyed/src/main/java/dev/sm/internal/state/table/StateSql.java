package dev.sm.internal.state.table;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.keyed.sql.Unnest;
import dev.sm.internal.state.key.KeyLocks;
import org.jspecify.annotations.Nullable;

import static dev.sm.internal.jdbc.Statements.repeat;

/**
 * The SQL statements of {@link JdbcStateTable} for one database product, with their JDBC
 * timeouts. This class contains the common SQL, and a subclass for each product contains
 * the product-specific SQL. Immutable.
 */
abstract class StateSql {

	private static final int LOCK_TIMEOUT_SECONDS = (int) KeyLocks.TIMEOUT.toSeconds();

	/**
	 * An SQL condition on the difference {@code stored version - incoming version}. The
	 * condition is false if this JVM created the stored version after the incoming
	 * version. A statement that has timed out, but still reaches the database, therefore
	 * cannot overwrite a newer value. Each JVM increments its versions from a random
	 * 62-bit number, so the versions of different JVMs are practically never within this
	 * range of each other.
	 */
	private static final String STORED_NOT_NEWER = "not between 1 and 4294967296";

	/**
	 * Reads the row of a key, and whether the server is read-only. Because of the left
	 * join, the query returns the read-only flag even if the key has no row.
	 */
	private static final String READ_ROW = """
			select version, entry_value, written_at, %s from (select 1 as one) always_one
			left join %s on service = ? and state = ? and key_hash = ?""";

	/**
	 * Like {@link #READ_ROW}, for several keys. It leaves out the values that are large.
	 */
	private static final String READ_ROWS = """
			select version, case when octet_length(entry_value) <= %s then entry_value end, written_at, %s,
			  service, state, key_hash from (select 1 as one) always_one left join %s""";

	/**
	 * The insert that {@link Dialect#upsert} turns into an upsert of the row's version.
	 */
	private static final String LOCK_ROW = "insert into %s (service, state, key_hash, entry_key, version) values (?, ?, ?, ?, ?)";

	private static final String INSERT_ROW = """
			insert into %s (service, state, key_hash, entry_key, version, entry_value, written_at)
			select %s where %s""";

	/**
	 * Updates the row of a key only if its version, write time and value are unchanged.
	 * <p>
	 * Guarantee S6: an update must not overwrite a row that has changed since it was
	 * read. Comparing only the version would miss a manual correction with SQL, which
	 * rarely changes that column.
	 */
	private static final String UPDATE_UNCHANGED_ROW = """
			update %s set version = ?, entry_value = ?, written_at = ? where service = ? and state = ? and key_hash = ?
			  and version = ? and written_at = ? and %s = ? %s""";

	private static final String DELETE_UNCHANGED_ROW = """
			delete from %s where service = ? and state = ? and key_hash = ?
			  and version = ? and written_at = ? and %s = ? %s""";

	private static final String KEY = "(service = ? and state = ? and key_hash = ?)";

	private static final String DELETE_ROWS = "delete from %s where (%s) and version - ? %s and %s";

	private static final String FENCE_CHECK = "(select count(*) from (select %s from %s where (%s) %s) e) = %s";

	/**
	 * Leaves out the content of large rows, so that the limit on rows is also one on
	 * bytes.
	 */
	private static final String PAGE_OF_ROWS = """
			select version, case when %3$s then entry_value end, written_at, case when %3$s then entry_key end, key_hash
			from %1$s
			where service = ? and state = ? and key_hash > ? order by key_hash limit %2$s""";

	private static final String IS_SMALL = "octet_length(entry_key) + coalesce(octet_length(entry_value), 0) <= ";

	private static final String LARGE_ROW = """
			select version, entry_value, written_at, entry_key from %s where service = ? and state = ? and key_hash = ?""";

	private static final String PAGE_OF_EXPIRED_KEYS = """
			select key_hash from %s
			where service = ? and state = ? and written_at <= ? and key_hash > ? order by key_hash limit %s""";

	private static final String DELETE_EXPIRED_ROW = """
			delete from %s where service = ? and state = ? and written_at <= ? and key_hash = ?""";

	final String table;

	private final String epochTable;

	private final Dialect dialect;

	private final String readRow;

	private StateSql(Dialect dialect, String table, String epochTable) {
		this.dialect = dialect;
		this.table = table;
		this.epochTable = epochTable;
		this.readRow = READ_ROW.formatted(dialect.serverIsReadOnly(), table);
	}

	/** Returns the statements for a database, given the qualified names of the tables. */
	static StateSql of(Dialect dialect, String table, String epochTable) {
		return switch (dialect) {
			case POSTGRESQL -> new ForPostgreSql(table, epochTable);
			case MYSQL -> new ForMySql(table, epochTable);
			case H2, OTHER -> new ForH2(table, epochTable);
		};
	}

	String readRow() {
		return this.readRow;
	}

	/** Maps the first three columns of a query. */
	static StateRow mapRow(ResultSet result) throws SQLException {
		return new StateRow(result.getLong(1), result.getBytes(2), result.getLong(3));
	}

	/** Returns a query for the rows with some primary keys, and adds its parameters. */
	String readRows(List<List<Object>> keys, List<Object> parameters) {
		return READ_ROWS.formatted(Sharing.MAX_ROW_BYTES, this.dialect.serverIsReadOnly(), rowsOf(keys, parameters));
	}

	/** Returns the right side of a join that finds the rows with some primary keys. */
	String rowsOf(List<List<Object>> keys, List<Object> parameters) {
		keys.forEach(parameters::addAll);
		return this.table + " on " + repeat(KEY, keys.size(), " or ");
	}

	String lockRow() {
		return this.dialect.upsert(LOCK_ROW.formatted(this.table), "service, state, key_hash", "version");
	}

	/**
	 * Returns a statement like {@link #lockRow} that also returns the row, or
	 * {@code null} if the database does not support such a statement.
	 */
	@Nullable String lockAndReadRow() {
		return null;
	}

	/**
	 * @param condition further SQL for the where clause, beginning with "and", or empty
	 */
	String insertRow(String condition) {
		return INSERT_ROW.formatted(this.table, newRow(), "1 = 1 " + condition);
	}

	/** Returns the select list and the source of {@link #INSERT_ROW}. */
	String newRow() {
		return "* from " + valuesTable(1);
	}

	/**
	 * @param byHash whether the expected value is given as its SHA-256 hash, which only
	 * MySQL and MariaDB need
	 */
	String updateUnchangedRow(boolean byHash, String condition) {
		return UPDATE_UNCHANGED_ROW.formatted(this.table, comparedValue(byHash), condition);
	}

	String deleteUnchangedRow(boolean byHash, String condition) {
		return DELETE_UNCHANGED_ROW.formatted(this.table, comparedValue(byHash), condition);
	}

	private static String comparedValue(boolean byHash) {
		return byHash ? "sha2(entry_value, 256)" : "coalesce(entry_value, '')";
	}

	/**
	 * Returns a statement that inserts or overwrites rows if the {@link #fenceCheck} is
	 * true. On PostgreSQL and MySQL, the statement skips a row if this JVM has already
	 * stored a later version of it.
	 */
	abstract String upsertRows(int rows, String fenceCheck);

	String deleteRows(int rows, String fenceCheck) {
		String keys = repeat(KEY, rows, " or ");
		return DELETE_ROWS.formatted(this.table, keys, STORED_NOT_NEWER, fenceCheck);
	}

	/**
	 * Returns an SQL condition that is true if the epoch table contains exactly the given
	 * epoch for each shard. Its parameters are the service, id and epoch of each shard.
	 * <p>
	 * Guarantee O2: the condition also locks those rows of the epoch table. Otherwise a
	 * new owner could raise an epoch between the check and the commit of the statement.
	 */
	String fenceCheck(int shards) {
		String epochs = repeat("(service = ? and shard = ? and epoch = ?)", shards, " or ");
		return FENCE_CHECK.formatted(fenceColumn(), this.epochTable, epochs, this.dialect.forShare(), shards);
	}

	/**
	 * Returns the expression that the fence check selects from the epoch table. Its value
	 * is ignored, because the check only counts the rows.
	 */
	String fenceColumn() {
		return "shard";
	}

	String pageOfRows(int rows, int maxRowBytes) {
		return PAGE_OF_ROWS.formatted(this.table, rows, IS_SMALL + maxRowBytes);
	}

	String largeRow() {
		return LARGE_ROW.formatted(this.table);
	}

	String pageOfExpiredKeys(int rows) {
		return PAGE_OF_EXPIRED_KEYS.formatted(this.table, rows);
	}

	String deleteExpiredRow() {
		return DELETE_EXPIRED_ROW.formatted(this.table);
	}

	/**
	 * Returns a derived table with the given number of rows. Each row has a parameter for
	 * each column of {@link #INSERT_ROW}.
	 */
	abstract String valuesTable(int rows);

	/** Returns the JDBC timeout of a statement that may wait for a lock; 0 means none. */
	int timeoutSeconds() {
		return LOCK_TIMEOUT_SECONDS;
	}

	/** Like {@link #timeoutSeconds}, for the insert, update or delete of a single row. */
	int singleRowTimeoutSeconds() {
		return timeoutSeconds();
	}

	private static final class ForPostgreSql extends StateSql {

		private static final String LOCK_AND_READ_ROW = """
				insert into %s (service, state, key_hash, entry_key, version) values (?, ?, ?, ?, ?)
				on conflict (service, state, key_hash) do update set version = excluded.version
				returning version, entry_value, written_at""";

		private static final String UPSERT_ROWS = """
				insert into %s as t (service, state, key_hash, entry_key, version, entry_value, written_at)
				select * from %s where %s
				on conflict (service, state, key_hash) do update
				set version = excluded.version, entry_value = excluded.entry_value, written_at = excluded.written_at
				where t.version - excluded.version %s""";

		ForPostgreSql(String table, String epochTable) {
			super(Dialect.POSTGRESQL, table, epochTable);
		}

		/** The subquery is lateral, so that stale statistics cannot cause a scan. */
		@Override
		String rowsOf(List<List<Object>> keys, List<Object> parameters) {
			return "(" + Unnest.of(keys, parameters) + " k (a, b, c) cross join lateral (select * from " + this.table
					+ " where service = a and state = b and key_hash = c offset 0) found) on true";
		}

		@Override
		String lockAndReadRow() {
			return LOCK_AND_READ_ROW.formatted(this.table);
		}

		@Override
		String upsertRows(int rows, String fenceCheck) {
			return UPSERT_ROWS.formatted(this.table, valuesTable(rows), fenceCheck, STORED_NOT_NEWER);
		}

		@Override
		String valuesTable(int rows) {
			return "(values " + repeat("(?, ?, ?, ?, ?, ?, ?)", rows, ", ") + ") v";
		}

		@Override
		String fenceColumn() {
			return "set_config('lock_timeout', '" + LOCK_TIMEOUT_SECONDS + "s', true)";
		}

		/**
		 * Returns 0, which means no JDBC timeout, because the driver would wake a timer
		 * thread for each statement that has a timeout. Instead, {@link #fenceColumn}
		 * sets a lock timeout on the server for statements that check the fence.
		 */
		@Override
		int singleRowTimeoutSeconds() {
			return 0;
		}

	}

	private static final class ForMySql extends StateSql {

		/**
		 * The upsert assigns the version last, because MySQL evaluates the assignments in
		 * order, and each condition must still see the stored version.
		 */
		private static final String UPSERT_ROWS = """
				insert into %1$s (service, state, key_hash, entry_key, version, entry_value, written_at)
				select * from %2$s where %3$s on duplicate key update
				  entry_value = if(version - values(version) %4$s, values(entry_value), entry_value),
				  written_at = if(version - values(version) %4$s, values(written_at), written_at),
				  version = if(version - values(version) %4$s, values(version), version)""";

		ForMySql(String table, String epochTable) {
			super(Dialect.MYSQL, table, epochTable);
		}

		@Override
		String upsertRows(int rows, String fenceCheck) {
			return UPSERT_ROWS.formatted(this.table, valuesTable(rows), fenceCheck, STORED_NOT_NEWER);
		}

		/** Parameters that feed an insert directly get the types of its columns. */
		@Override
		String newRow() {
			return "?, ?, ?, ?, ?, ?, ? from dual";
		}

		/**
		 * The first query returns no row, and gives the columns the types of the table.
		 * Otherwise a value could be cut after 64 KB without an error: by MySQL in a
		 * server-side prepared statement, and by MariaDB if it is a hexadecimal literal.
		 */
		@Override
		String valuesTable(int rows) {
			return "(select service a, state b, key_hash c, entry_key d, version e, entry_value f, written_at g from "
					+ this.table + " where false" + " union all select ?, ?, ?, ?, ?, ?, ?".repeat(rows) + ") v";
		}

	}

	private static final class ForH2 extends StateSql {

		private static final String UPSERT_ROWS = """
				merge into %s (service, state, key_hash, entry_key, version, entry_value, written_at) select * from %s where %s""";

		ForH2(String table, String epochTable) {
			super(Dialect.H2, table, epochTable);
		}

		@Override
		String upsertRows(int rows, String fenceCheck) {
			return UPSERT_ROWS.formatted(this.table, valuesTable(rows), fenceCheck);
		}

		@Override
		String valuesTable(int rows) {
			return "(values "
					+ repeat("(cast(? as varchar), cast(? as varchar), cast(? as varchar), cast(? as varbinary),"
							+ " cast(? as bigint), cast(? as varbinary), cast(? as bigint))", rows, ", ")
					+ ") v";
		}

		/**
		 * Returns 0, which means no JDBC timeout. H2 has its own lock timeout, and it
		 * would apply the timeout of one statement to all later statements on the same
		 * connection.
		 */
		@Override
		int timeoutSeconds() {
			return 0;
		}

	}

}
