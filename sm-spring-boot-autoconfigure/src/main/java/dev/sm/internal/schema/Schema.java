package dev.sm.internal.schema;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.sql.Statement;
import java.util.Locale;
import java.util.regex.Pattern;

import javax.sql.DataSource;

import dev.sm.internal.jdbc.Dialect;
import org.jspecify.annotations.Nullable;

import org.springframework.core.io.ClassPathResource;

/**
 * Names of sm's tables, and the rule for their creation.
 *
 * @param prefix replaces {@code sm_}; may begin with a schema, quoted or not, and a dot
 * @param create whether to create missing tables; {@code null}: only in a database inside
 * this JVM
 */
public record Schema(String prefix, @Nullable Boolean create) {

	private static final String PROPERTY = "'sm.jdbc.initialize-schema'";

	private static final Pattern PREFIX = Pattern
		.compile("(([A-Za-z_]\\w*|\"[\\p{L}\\w -]+\"|`[\\p{L}\\w -]+`)\\.)?[A-Za-z_]\\w{0,39}");

	private static final Pattern NAME = Pattern.compile("(\\bindex (?:if not exists )?)?\\bsm_");

	private static final Pattern STATEMENT_END = Pattern.compile(";\\s*(\\n|$)");

	private static final Pattern EMBEDDED = Pattern.compile("(?i)jdbc:(h2|hsqldb):(?!tcp:|ssl:|hsql|http).*");

	/** The SQL states of an unknown table or schema, and of a missing right. */
	private static final Pattern UNUSABLE = Pattern.compile("42...|3F000|90079");

	/** The SQL states of a lost connection, a deadlock, and a server that stops. */
	private static final Pattern TRANSIENT = Pattern.compile("(08|40|57)...");

	public Schema {
		if (!PREFIX.matcher(prefix).matches()) {
			throw new IllegalArgumentException("the table prefix must begin with a letter and have at most 40 letters,"
					+ " digits and '_', after a schema and '.' if there is one (was '" + prefix + "');"
					+ " quote a schema as your SQL does: \"my-schema\".sm_, or `my-schema`.sm_ on MySQL");
		}
		// MySQL tells the cases of table names apart, so SM_ and sm_ would be two stores
		int dot = prefix.indexOf('.') + 1;
		prefix = prefix.substring(0, dot) + prefix.substring(dot).toLowerCase(Locale.ROOT);
	}

	/** Puts the prefix into SQL. An index has no schema: it is in that of its table. */
	public String named(String sql) {
		if (this.prefix.equals("sm_")) {
			return sql;
		}
		String name = this.prefix.substring(this.prefix.indexOf('.') + 1);
		return NAME.matcher(sql).replaceAll((match) -> (match.group(1) != null) ? match.group(1) + name : this.prefix);
	}

	/**
	 * Makes sure that tables exist. It looks first, because the user may lack the right
	 * to create them. Several instances may call it at once.
	 * @param connection a connection without uncommitted work
	 * @throws SchemaException if the tables are missing and cannot or may not be created
	 * @throws SQLException if the database failed, and a later call may succeed
	 */
	public void prepare(Connection connection, Script script) throws SQLException {
		boolean autoCommit = connection.getAutoCommit();
		// PostgreSQL accepts nothing more in a transaction in which a statement failed
		connection.setAutoCommit(true);
		try (Statement statement = connection.createStatement()) {
			SchemaException missing = check(statement, script);
			if (missing != null) {
				if (!((this.create != null) ? this.create
						: EMBEDDED.matcher(connection.getMetaData().getURL()).matches())) {
					throw missing;
				}
				create(statement, script);
			}
		}
		finally {
			if (!connection.isClosed()) {
				connection.setAutoCommit(autoCommit);
			}
		}
	}

	private @Nullable SchemaException check(Statement statement, Script script) throws SQLException {
		try {
			statement.execute(named(script.probe(statement.getConnection())));
			return null;
		}
		catch (SQLException ex) {
			if (!isUnusable(ex)) {
				throw ex;
			}
			return missing(statement, script, ex);
		}
	}

	/** Whether a database is known to be one that no other process can reach. */
	public static boolean isInMemory(DataSource dataSource) {
		try (Connection connection = dataSource.getConnection()) {
			return connection.getMetaData().getURL().startsWith("jdbc:h2:mem:");
		}
		catch (SQLException | RuntimeException ex) {
			return false;
		}
	}

	/** Whether a statement failed because a table is missing or forbidden. */
	public static boolean isUnusable(SQLException ex) {
		return UNUSABLE.matcher(String.valueOf(ex.getSQLState())).matches();
	}

	private SchemaException missing(Statement statement, Script script, SQLException cause) throws SQLException {
		return new SchemaException("sm cannot use " + named(script.tables) + " (" + cause.getMessage() + "); set "
				+ PROPERTY + " to 'always', or " + byHand(statement, script), cause);
	}

	private String byHand(Statement statement, Script script) throws SQLException {
		return "run " + script.location(statement.getConnection()) + " of sm's jar in a migration"
				+ (this.prefix.equals("sm_") ? "" : ", with the prefix '" + this.prefix + "'")
				+ ", and let the application's user select, insert, update and delete there";
	}

	private void create(Statement statement, Script script) throws SQLException {
		try {
			for (String sql : STATEMENT_END.split(named(read(script.location(statement.getConnection()))), 0)) {
				try {
					statement.execute(sql);
				}
				catch (SQLException ex) {
					// "if not exists" fails if another instance creates the same at that
					// moment, and then it exists
					statement.execute(sql);
				}
			}
			statement.execute(named(script.probe(statement.getConnection())));
		}
		catch (SQLException ex) {
			if (ex instanceof SQLTransientException || TRANSIENT.matcher(String.valueOf(ex.getSQLState())).matches()) {
				throw ex;
			}
			throw new SchemaException("sm cannot create or use " + named(script.tables) + " (" + ex.getMessage()
					+ "); remove that cause, or " + byHand(statement, script), ex);
		}
	}

	private static String read(String location) {
		try {
			return new ClassPathResource(location, Schema.class.getClassLoader())
				.getContentAsString(StandardCharsets.UTF_8);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/**
	 * The tables that one feature needs, and the script in sm's jar that creates them.
	 * All features share one script, but cache nodes, which may be in other databases.
	 */
	public enum Script {

		/** The tables of the coordination store. */
		COORDINATION("the tables 'sm_store', 'sm_key' and 'sm_session'", "sm_store, sm_key, sm_session"),

		/** The table of fenced transactions. */
		FENCE("the table 'sm_shard_epoch' for fenced transactions", "sm_shard_epoch"),

		/** The table of keyed states. */
		STATE("the table 'sm_keyed_state' for keyed states", "sm_keyed_state"),

		/** The table of inboxes. */
		MESSAGE("the table 'sm_message' for inboxes", "sm_message"),

		/** The tables of a cache node. */
		NODE("the tables 'sm_entry', ... of a cache node",
				"sm_entry, sm_staged, sm_moved, sm_record, sm_fence, sm_writer_lease");

		private final String tables;

		private final String names;

		Script(String tables, String names) {
			this.tables = tables;
			this.names = names;
		}

		/** Returns a query that fails if a table is missing. */
		private String probe(Connection connection) throws SQLException {
			boolean start = this == COORDINATION && Dialect.of(connection) == Dialect.H2;
			return "select count(*) from " + this.names + (start ? ", sm_start" : "") + " where 1 = 0";
		}

		private String location(Connection connection) throws SQLException {
			return ((this == NODE) ? "dev/sm/storage/jdbc/" : "dev/sm/jdbc/") + Dialect.of(connection).scriptName();
		}

	}

}
