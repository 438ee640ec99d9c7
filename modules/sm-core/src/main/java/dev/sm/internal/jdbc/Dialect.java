package dev.sm.internal.jdbc;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;

/**
 * Database product, with the SQL syntax that several features share. SQL that only one
 * feature needs stays with that feature, and switches on this enum.
 */
public enum Dialect {

	POSTGRESQL,

	/** MySQL and MariaDB. {@link #isMariaDb} tells them apart. */
	MYSQL,

	H2,

	/** Any other product. Only fenced transactions work there, with standard SQL. */
	OTHER;

	/**
	 * The server's id and start time. The time and the uptime are both those of the
	 * statement's start, so their difference is constant. Only MariaDB executes the first
	 * comment, and only MySQL the second.
	 */
	private static final String MYSQL_SERVER_START = """
			concat_ws(' ', @@server_id, unix_timestamp() - (select cast(variable_value as signed)
			 from /*M! information_schema.global_status */ /*!50708 performance_schema.global_status */
			 where variable_name = 'Uptime'))""";

	/** Detects the dialect. The drivers answer this without a query. */
	public static Dialect of(Connection connection) throws SQLException {
		return switch (productName(connection)) {
			case "PostgreSQL" -> POSTGRESQL;
			case "MySQL", "MariaDB" -> MYSQL;
			case "H2" -> H2;
			default -> OTHER;
		};
	}

	/**
	 * Detects the dialect for a feature that keeps the application's data.
	 * @param feature the name of that feature, which begins the exception's message
	 * @throws IllegalStateException if the dialect is {@link #OTHER}
	 */
	public static Dialect require(Connection connection, String feature) throws SQLException {
		Dialect dialect = of(connection);
		if (dialect == OTHER) {
			throw new IllegalStateException(feature + " needs PostgreSQL, MySQL, MariaDB or H2, and the application's "
					+ "database is " + productName(connection) + ". Use FencedTransactions with a table of your own");
		}
		return dialect;
	}

	/** Returns the name that the driver gives its database, for use in messages. */
	public static String productName(Connection connection) throws SQLException {
		return connection.getMetaData().getDatabaseProductName();
	}

	/** Looks at the server's version, because MySQL's driver calls MariaDB "MySQL". */
	public static boolean isMariaDb(Connection connection) throws SQLException {
		return connection.getMetaData().getDatabaseProductVersion().contains("MariaDB");
	}

	/**
	 * Whether the database is PostgreSQL without the extension Citus, which refuses some
	 * statements on distributed tables. On PostgreSQL, this runs a query.
	 */
	public static boolean isPostgreSqlWithoutCitus(Connection connection) throws SQLException {
		if (of(connection) != POSTGRESQL) {
			return false;
		}
		try (Statement statement = connection.createStatement();
				ResultSet citus = statement.executeQuery("select 1 from pg_extension where extname = 'citus'")) {
			return !citus.next();
		}
	}

	/**
	 * Returns the folder and name of the script for a version of sm's tables. Other
	 * products get H2's script, which is the closest to standard SQL.
	 */
	public String scriptName(int version) {
		return ((this == OTHER) ? H2 : this).name().toLowerCase(Locale.ROOT) + "/V" + version + "__sm.sql";
	}

	/**
	 * Returns an expression whose text changes with a restart or a failover, or
	 * {@code null} if the product has none. It is cheap, but on MySQL it also changes
	 * after each 2^24 evaluations. Where a false alarm does harm, use
	 * {@link #exactServerId()}.
	 */
	public @Nullable String serverId() {
		return switch (this) {
			// a number, because each client would format a time in its own zone
			case POSTGRESQL -> "cast(extract(epoch from pg_postmaster_start_time()) as text)";
			// the high bits are the server's id and start time
			case MYSQL -> "cast(uuid_short() >> 24 as char)";
			case H2, OTHER -> null;
		};
	}

	/**
	 * Like {@link #serverId()}, but changes only with a restart or a failover. On MySQL
	 * it takes about half a millisecond.
	 */
	public @Nullable String exactServerId() {
		return (this == MYSQL) ? MYSQL_SERVER_START : serverId();
	}

	/**
	 * Returns a condition that is true on a replica and on a demoted primary. A read-only
	 * transaction does not make it true.
	 */
	public String serverIsReadOnly() {
		return switch (this) {
			case POSTGRESQL -> "(pg_is_in_recovery() or current_setting('default_transaction_read_only') = 'on')";
			// the variable is a number or a word, depending on the product
			case MYSQL -> "(concat(@@global.read_only) not in ('0', 'OFF'))";
			case H2, OTHER -> "false";
		};
	}

	/**
	 * Returns the clause with which a query locks its rows against changes until the
	 * commit. H2 has no shared row locks, so its readers also block each other.
	 */
	public String forShare() {
		return switch (this) {
			case POSTGRESQL -> "for share";
			case MYSQL -> "lock in share mode";
			case H2, OTHER -> "for update";
		};
	}

	/**
	 * Returns a clause that orders by a column of an index without a sort. H2 sorts
	 * unless the clause also names the columns before it, and MariaDB may sort if it
	 * does.
	 * @param constants those earlier columns, for each of which the query has one value
	 */
	public String orderBy(String constants, String column) {
		return "order by " + ((this == H2) ? constants + ", " : "") + column;
	}

	/**
	 * Returns a statement that inserts rows, and updates those whose primary key exists.
	 * MySQL has deprecated {@code values(column)}, but neither MariaDB nor MySQL before
	 * 8.0.19 knows the row alias that replaces it.
	 * @param insert a plain insert, such as {@code insert into t (k, v) values (?, ?)}
	 * @param primaryKey the columns of the table's primary key
	 * @param updated the columns to overwrite in an existing row. H2 overwrites all the
	 * inserted columns, so the others must not differ
	 */
	public String upsert(String insert, String primaryKey, String... updated) {
		return switch (this) {
			case POSTGRESQL ->
				insert + " on conflict (" + primaryKey + ") do update set " + assign("%1$s = excluded.%1$s", updated);
			case MYSQL -> insert + " on duplicate key update " + assign("%1$s = values(%1$s)", updated);
			case H2, OTHER -> "merge" + insert.substring("insert".length());
		};
	}

	private static String assign(String format, String... columns) {
		return Arrays.stream(columns).map(format::formatted).collect(Collectors.joining(", "));
	}

	/**
	 * Returns a statement that inserts rows, and skips those whose primary key exists. H2
	 * cannot skip them, and fails with a duplicate key instead.
	 * @param insert a plain insert, in lower case
	 */
	public String insertIfAbsent(String insert) {
		return switch (this) {
			case POSTGRESQL -> insert + " on conflict do nothing";
			case MYSQL -> "insert ignore" + insert.substring("insert".length());
			case H2, OTHER -> insert;
		};
	}

}
