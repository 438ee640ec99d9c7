package dev.sm.internal.fence;

import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import dev.sm.internal.jdbc.Dialect;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rewrites the clauses of PostgreSQL and MySQL that H2 lacks in its MySQL mode.
 * Conditions and locks stay as sm has written them, so they take effect. Shared locks
 * become exclusive ones.
 */
final class H2Translation {

	private static final List<String> POSTGRESQL_CLAUSES = List.of("on conflict", "for share", "set_config");

	private static final List<String> MYSQL_CLAUSES = List.of("on duplicate key", "lock in share mode");

	private static final Pattern POSTGRESQL_UPSERT = Pattern.compile(
			"(?<insert>.*) on conflict \\(.*\\) do update set (?<assignments>.*?)(?: where (?<condition>.*?))?(?: returning (?<columns>.*))?");

	/** Matches the row of a state, and no part of the longer row of a message. */
	private static final String SEVEN_PARAMETERS = "(?<!\\?, )\\?(, \\?){6}(?!, \\?)";

	/** H2 cannot infer the types of parameters in a derived table. */
	private static final String STATE_ROW = "cast(? as varchar), cast(? as varchar), cast(? as varchar), "
			+ "cast(? as varbinary), cast(? as bigint), cast(? as varbinary), cast(? as bigint)";

	/** A table's comment stands for its file or its time of creation. */
	private static final String TABLE_ID = "(select remarks from information_schema.tables where table_name = upper('$1'))";

	private H2Translation() {
	}

	static String of(Dialect dialect, String sql) {
		assertThat(sql).as("SQL for %s", dialect)
			.doesNotContain((dialect == Dialect.MYSQL) ? POSTGRESQL_CLAUSES : MYSQL_CLAUSES);
		return translateCatalogQueries(translateUpsert(sql.replaceAll("\\s+", " "))).replace("for share", "for update")
			.replace("lock in share mode", "for update")
			.replace(" if(", " casewhen(")
			.replaceAll(" m force index \\(\\w+\\)", "")
			.replace("delete m from", "delete from")
			.replaceAll(SEVEN_PARAMETERS, STATE_ROW)
			.replace("select ? a, ? b, ? c, ? d, ? e, ? f, ? g", "values (" + STATE_ROW + ")");
	}

	private static String translateCatalogQueries(String sql) {
		return sql.replace("version()", "h2version()")
			.replace("@@max_allowed_packet", Integer.toString(TestDatabase.MAX_PACKET_BYTES))
			.replaceAll("set_config\\(.*?\\)", "'ignored'")
			.replaceAll("^show variables .*", "select 1 where false")
			.replaceAll("^select (relnamespace|concat\\('`').*", "select current_schema")
			.replaceAll("\\(select pg_relation_filepath.*?(\\w+)'\\) and indisprimary\\)", TABLE_ID)
			.replaceAll("\\(select unix_timestamp\\(create_time\\).*?(\\w+)'\\)", TABLE_ID);
	}

	/** Turns an upsert of PostgreSQL into one of MySQL. */
	private static String translateUpsert(String sql) {
		Matcher upsert = POSTGRESQL_UPSERT.matcher(sql);
		if (!upsert.matches()) {
			return sql;
		}
		String insert = upsert.group("insert").replace(" as t ", " ");
		if (upsert.group("columns") != null) {
			// H2 returns the row only from a merge, which assigns all inserted columns.
			return "select %s from final table (%s)".formatted(upsert.group("columns"),
					insert.replace("insert into", "merge into"));
		}
		String condition = Objects.requireNonNullElse(upsert.group("condition"), "true").replace("t.", "");
		String assignments = upsert.group("assignments")
			.replaceAll("(\\w+) = ([^,]+)", "$1 = casewhen(" + condition + ", $2, $1)")
			.replaceAll("excluded\\.(\\w+)", "values($1)");
		return insert + " on duplicate key update " + assignments;
	}

}
