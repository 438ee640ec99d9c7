package dev.sm.internal.schema;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.schema.Schema.Script;
import org.jspecify.annotations.Nullable;

import org.springframework.core.io.ClassPathResource;

/**
 * One check of the tables that a feature needs, which may run the scripts that are
 * missing. Each script records itself in {@code sm_schema_version}, so it makes no
 * difference whether sm, a migration tool or a person has run it. Not thread-safe.
 */
final class SchemaCheck {

	private static final String VERSIONS = "select version, oldest_compatible from sm_schema_version";

	private static final String COLUMN_OF_VERSION_1 = "select timer_name from sm_message where 1 = 0";

	private static final String TABLE_OF_VERSION_2 = "select 1 from sm_receipt where 1 = 0";

	private static final String IN_SAVEPOINT = "savepoint probe; %s; release probe";

	private static final Pattern STATEMENT_END = Pattern.compile(";\\s*(\\n|$)");

	private final Schema schema;

	private final Script script;

	private final Statement statement;

	private final Dialect dialect;

	private final List<String> locations;

	private boolean inTransaction;

	/**
	 * @param statement one of a connection in auto-commit mode
	 * @param locations the scripts on the class path, one for each version from 1
	 */
	SchemaCheck(Schema schema, Script script, Statement statement, List<String> locations) throws SQLException {
		this.schema = schema;
		this.script = script;
		this.statement = statement;
		this.dialect = Dialect.of(statement.getConnection());
		this.locations = locations;
	}

	/** Looks before it locks, because the user may lack the right to create anything. */
	void run(boolean mayRunScripts) throws SQLException {
		Problem problem = findProblem();
		if (problem != null && mayRunScripts) {
			try (SchemaLock _ = SchemaLock.take(this.statement, this.schema)) {
				this.inTransaction = this.dialect == Dialect.POSTGRESQL;
				problem = runMissingScripts();
			}
			catch (SQLException ex) {
				if (problem == null || SqlErrors.isTransient(ex)) {
					throw ex;
				}
				throw new SchemaException(problem.message() + ". sm's own attempt failed: " + ex.getMessage(), ex);
			}
		}
		// Guarantee U1: fail at startup and name the scripts to run. Otherwise the
		// instance would start, and fail later when it uses the tables.
		if (problem != null) {
			throw new SchemaException(problem.message()
					+ (mayRunScripts ? "" : ". To let sm run its scripts, set 'sm.jdbc.initialize-schema' to 'always'"),
					problem.cause());
		}
	}

	/**
	 * Runs the missing scripts, each at most once, and returns the problem that remains.
	 * It checks the tables again before each script. Another instance may have run it
	 * while this one waited for the lock.
	 */
	private @Nullable Problem runMissingScripts() throws SQLException {
		Set<String> executed = new HashSet<>();
		Problem problem = findProblem();
		while (problem != null && executed.add(problem.scripts().get(0))) {
			for (String sql : STATEMENT_END.split(this.schema.named(read(problem.scripts().get(0))), 0)) {
				this.statement.execute(sql);
			}
			problem = findProblem();
		}
		return problem;
	}

	private @Nullable Problem findProblem() throws SQLException {
		SQLException unusable = failureOf(this.script.probe(this.dialect));
		if (unusable == null && !this.script.needsVersion()) {
			return null;
		}
		SQLException noVersions = failureOf(VERSIONS);
		Set<Integer> versions = (noVersions == null && this.script != Script.NODE) ? readVersions() : Set.of();
		if (noVersions != null && this.script.needsVersion() && failureOf(COLUMN_OF_VERSION_1) == null) {
			return problem("'sm_schema_version' is missing or may not be read", noVersions, "Make the tables match",
					this.locations);
		}
		int createdIn = this.script.createdInVersion();
		if (unusable != null && versions.contains(createdIn)) {
			// A script that creates tables may run again, and restores a dropped one.
			return problem("a table, a column or a right is missing", unusable, "Make the tables match",
					List.of(this.locations.get(createdIn - 1)));
		}
		List<String> missing = IntStream.range(0, this.locations.size())
			.filter((index) -> !versions.contains(index + 1))
			.mapToObj(this.locations::get)
			.toList();
		if (missing.isEmpty()) {
			return null;
		}
		return problem("this release needs version " + this.locations.size() + " of the tables", unusable, versions
			.isEmpty()
					? "If they are in another schema, put it into 'sm.jdbc.table-prefix', as in 'shop.sm_'. Otherwise run"
					: "Run",
				missing);
	}

	/** Returns the versions whose scripts have run, unless one shuts this release out. */
	private Set<Integer> readVersions() throws SQLException {
		Set<Integer> versions = new HashSet<>();
		try (ResultSet row = this.statement.executeQuery(this.schema.named(VERSIONS))) {
			while (row.next()) {
				// Guarantee U1: a later release has changed the tables incompatibly, so
				// this release could misread or damage their data.
				if (row.getInt(2) > this.locations.size()) {
					throw new SchemaException(
							"sm's tables have version %s, and this release of sm is made for version %s. Deploy one that is made for version %s or later"
								.formatted(row.getInt(1), this.locations.size(), row.getInt(2)),
							null);
				}
				versions.add(row.getInt(1));
			}
		}
		// A copy of the schema alone, or a test that empties all tables, loses the rows.
		// The versions are then recognized by what their scripts have created.
		if (!versions.contains(1) && failureOf(COLUMN_OF_VERSION_1) == null) {
			versions.add(1);
			if (failureOf(TABLE_OF_VERSION_2) == null) {
				versions.add(2);
			}
		}
		return versions;
	}

	/** Runs a query, and returns its failure if a table, column or right is missing. */
	private @Nullable SQLException failureOf(String query) throws SQLException {
		// Without a savepoint, a failure would end PostgreSQL's transaction and its lock.
		try {
			this.statement.execute(this.schema.named(this.inTransaction ? IN_SAVEPOINT.formatted(query) : query));
			return null;
		}
		catch (SQLException ex) {
			if (!SqlErrors.isMissingOrForbidden(ex)) {
				throw ex;
			}
			if (this.inTransaction) {
				this.statement.execute("rollback to probe; release probe");
			}
			return ex;
		}
	}

	private Problem problem(String reason, @Nullable SQLException cause, String remedy, List<String> scripts) {
		String details = (cause != null) ? " (" + cause.getMessage() + ")" : "";
		String withPrefix = this.schema.prefix().equals("sm_") ? ""
				: ", with the prefix '" + this.schema.prefix() + "'";
		String message = this.schema.named("sm cannot use " + this.script.tables() + ": " + reason) + details + ". "
				+ remedy + " " + String.join(" and ", scripts) + " of sm's jar" + withPrefix
				+ ", and let the application's user select, insert, update and delete there";
		return new Problem(message, cause, scripts);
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

	/** Why the tables cannot be used, and the scripts that may change that. */
	private record Problem(String message, @Nullable SQLException cause, List<String> scripts) {

	}

}
