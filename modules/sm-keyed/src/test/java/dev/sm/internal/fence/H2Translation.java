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

	/** Creates what the translated statements of PostgreSQL refer to. */
	static final String POSTGRESQL_SETUP = """
			create table pg_extension (extname varchar);
			create sequence numbers no cache;
			alter table sm_message alter seq drop identity;
			alter table sm_message alter seq set default next value for numbers""";

	private static final List<String> POSTGRESQL_CLAUSES = List.of("on conflict", "set_config");

	private static final List<String> MYSQL_CLAUSES = List.of("on duplicate key", "lock in share mode");

	private static final Pattern POSTGRESQL_UPSERT = Pattern.compile(
			"(?<insert>.*) on conflict \\(.*\\) do update set (?<assignments>.*?)(?: where (?<condition>.*?))?(?: returning (?<columns>.*))?");

	private static final Pattern INSERT_FROM_DERIVED_TABLE = Pattern
		.compile("insert into (?<table>\\S+)(?: as \\w+)? \\((?<columns>.*?)\\) select \\* from \\((?<rows>.*?)\\) v ");

	private static final Pattern WRITE_AND_INSERT = Pattern.compile(
			"with written as \\((?<write>.*) returning 1\\) (?<insert>insert .*) select v\\.\\* (?<rows>from .* v), written");

	/** A table's comment stands for its file or its time of creation. */
	private static final String TABLE_ID = "(select remarks from information_schema.tables where table_name = upper('$1'))";

	private H2Translation() {
	}

	static String of(Dialect dialect, String sql) {
		assertThat(sql).as("SQL for %s", dialect)
			.doesNotContain((dialect == Dialect.MYSQL) ? POSTGRESQL_CLAUSES : MYSQL_CLAUSES);
		String translated = withoutPlannerSettings(sql.replaceAll("\\s+", " "));
		Matcher combined = WRITE_AND_INSERT.matcher(translated);
		if (combined.matches()) {
			return translateWriteAndInsert(combined);
		}
		translated = translateCatalogQueries(translated);
		translated = translateSequence(translated);
		translated = translateAdvisoryLocks(translated);
		translated = translateDerivedTable(translated);
		translated = translateUpsert(translated);
		translated = translateLateralJoins(translated);
		return translateClauses(translated);
	}

	/** H2 writes in a subquery only as a {@code final table}. */
	private static String translateWriteAndInsert(Matcher statement) {
		String write = of(Dialect.POSTGRESQL, statement.group("write"));
		String insert = translateDerivedTable(statement.group("insert") + " select * " + statement.group("rows") + " ");
		return insert.replace("select * from", "select v.* from final table (" + write + ") written left join")
				+ "on true";
	}

	private static String withoutPlannerSettings(String sql) {
		return sql.replaceAll("^select set_config.*?; |; select set_config.*", "");
	}

	private static String translateCatalogQueries(String sql) {
		return sql.replace("version()", "h2version()")
			.replace("@@max_allowed_packet", Integer.toString(TestDatabase.MAX_PACKET_BYTES))
			.replace("= any ((select ?::text[])::text[])", "= any (?)")
			.replaceAll("current_setting\\('\\w+'\\)", "''")
			.replaceAll("set_config\\(.*?\\)", "'ignored'")
			.replaceAll("^show variables .*", "select 1 where false")
			.replaceAll("^select (relnamespace|concat\\('`').*", "select current_schema")
			.replaceAll("\\(select pg_relation_filepath.*?(\\w+)'\\) and indisprimary\\)", TABLE_ID)
			.replaceAll("\\(select unix_timestamp\\(create_time\\).*?(\\w+)'\\)", TABLE_ID);
	}

	/** The sequence of messages is {@code numbers}. Its comment stands for its file. */
	private static String translateSequence(String sql) {
		return sql.replaceAll("^select name, has_sequence_privilege.*", "select 'numbers', true, cast(? as varchar)")
			.replace("pg_relation_filepath('numbers')", "(select remarks from information_schema.sequences)")
			.replace("last_value from numbers", "base_value - 1 from information_schema.sequences")
			.replaceAll("seqcache from pg_sequence.*?\\)", "cache from information_schema.sequences")
			.replaceAll("^select setval\\('numbers', (.*)\\) from pg_advisory_xact_lock.*",
					"alter sequence numbers restart with $1 + 1")
			.replace("nextval('numbers')", "next value for numbers")
			.replaceAll("^insert .* returning seq; delete .*", "select next value for numbers");
	}

	/** The results need the tables and functions of {@link AdvisoryLockDatabase}. */
	private static String translateAdvisoryLocks(String sql) {
		return sql.replace("select pg_try_advisory_xact_lock_shared", "insert into pg_locks (number) values ")
			.replace("pg_terminate_backend", "abort_session")
			.replaceAll("\\(([\\w?:]+) << (\\d+)\\) \\|", "lshift($1, $2) +")
			.replaceAll("([\\w:]+) >> (\\d+)", "rshift($1, $2)")
			.replaceAll("([\\w:]+) & (\\d+)", "bitand($1, $2)")
			.replace("connection_id()", "session_id()")
			.replaceAll("^do (release_lock.*)", "delete from named_locks where name in ($1)")
			.replace("release_lock", "")
			.replace("information_schema.processlist", "(select session_id id from information_schema.sessions)")
			.replace("is_free_lock", "null is not distinct from is_used_lock")
			.replaceAll("json_table\\('(.*?)'.*? m\\b", "unnest(array$1) m (mark)")
			.replaceAll("^do ", "select ")
			.replaceAll("^kill (.*)", "call abort_session($1)");
	}

	/**
	 * H2 cannot infer the types of parameters in a derived table. In a union with an
	 * empty query of the insert's columns, they get the types of those.
	 */
	private static String translateDerivedTable(String sql) {
		Matcher insert = INSERT_FROM_DERIVED_TABLE.matcher(sql);
		if (!insert.find()) {
			return sql;
		}
		String rows = insert.group("rows");
		String queries = rows.replaceAll("^values \\((.*)\\)", "select $1").replace("), (", " union all select ");
		return sql.replace(rows, "select %s from %s where false union all %s".formatted(insert.group("columns"),
				insert.group("table"), queries));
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

	/** Rewrites the poll and the bulk delete of messages. */
	private static String translateLateralJoins(String sql) {
		return sql
			.replaceAll("^select r.*'\\{(.*)}'.* lateral \\((.*) shard = s (.*)\\) r limit .*", "$2 shard in ($1) $3")
			.replaceAll(
					"^(delete from \\S+) where ctid .* lateral \\(select ctid (from \\S+) where key_hash = h (.*)"
							+ " and seq = s and id = i (.*)\\) m\\)\\) (.*) returning id",
					"select id from old table ($1 where id in (select id $2"
							+ " where key_hash = any (?) and ? is not null and id = any (?) $3 $4) $5)");
	}

	private static String translateClauses(String sql) {
		return sql.replaceAll("for share|for no key update|lock in share mode", "for update")
			.replace(" if(", " casewhen(")
			.replace("sha2(entry_value, 256)", "rawtohex(hash('SHA-256', entry_value))")
			.replaceAll(" m force index \\(\\w+\\)", "")
			.replaceAll("^delete m from (\\(.*\\) r) straight_join (\\S+) (where .*)",
					"delete from $2 where exists (select 1 from $1 $3)")
			.replace("? h, cast(? as signed) s, ? i", "cast(? as varchar) h, cast(? as bigint) s, cast(? as varchar) i")
			.replace("delete m from", "delete from")
			.replaceAll("^(insert into \\S+) as n (.*) returning (.*)", "select $3 from final table ($1 $2) n");
	}

}
