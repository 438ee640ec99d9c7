package dev.sm.internal.message;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

import org.springframework.aop.support.AopUtils;

/**
 * H2 under PostgreSQL's name, so that sm takes the paths that it has for a server. It
 * translates the syntax that H2 lacks, and keeps the conditions of each statement. Only
 * the tests on a real server show that the SQL is valid there.
 */
final class EmulatedPostgreSql extends InterceptedDatabase {

	private final Map<Pattern, String> translations = new LinkedHashMap<>();

	EmulatedPostgreSql() {
		this.direct.execute("""
				runscript from 'classpath:dev/sm/jdbc/h2/V1__sm.sql';
				create table pg_extension (extname varchar);
				create table server as select 1 started, false in_recovery, 1 sequence_file;
				create sequence numbers no cache;
				alter table sm_message alter seq drop identity;
				alter table sm_message alter seq set default next value for numbers""");
		translateCatalog();
		translateSequence();
		translateRows();
	}

	private void translateCatalog() {
		translate("^select set_config.*?;\\s*|;\\s*select set_config.*", "");
		translate("select version\\(\\)", "select 'PostgreSQL'");
		translate("select relnamespace.*", "select 'public'");
		translate("extract\\(epoch from pg_postmaster_start_time\\(\\)\\)", "(select started from server)");
		translate("pg_is_in_recovery\\(\\)", "(select in_recovery from server)");
		translate("current_setting\\('\\w+'\\)", "''");
		translate("\\(select pg_relation_filepath.*?indisprimary\\)", "''");
	}

	private void translateSequence() {
		translate("^select name, has_sequence_privilege.*", "select 'numbers', true, cast(? as varchar)");
		translate("pg_relation_filepath\\('numbers'\\)", "(select sequence_file from server)");
		translate("last_value from numbers", "base_value - 1 from information_schema.sequences");
		translate("seqcache from pg_sequence.*?\\)", "cache from information_schema.sequences");
		translate("^select setval\\('numbers', (.*)\\) from pg_advisory_xact_lock.*",
				"alter sequence numbers restart with $1 + 1");
		translate("nextval\\('numbers'\\)", "next value for numbers");
		translate("^insert .* returning seq; delete .*", "select next value for numbers");
	}

	private void translateRows() {
		translate("^(insert into \\S+) as n (.*) returning (.*)", "select $3 from final table ($1 $2) n");
		translate("^insert (into \\S+)(?: as t)? (.*) on conflict .*", "merge $1 $2");
		translate("^select r.*'\\{(.*)}'.* lateral \\((.*) shard = s (.*)\\) r limit .*", "$2 shard in ($1) $3");
		translate(
				"^(delete from \\S+) where ctid .* lateral \\(select ctid (from \\S+) where key_hash = h (.*)"
						+ " and seq = s and id = i (.*)\\) m\\)\\) (.*) returning id",
				"select id from old table ($1 where id in (select id $2"
						+ " where key_hash = any (?) and ? is not null and id = any (?) $3 $4) $5)");
	}

	private void translate(String regex, String replacement) {
		this.translations.put(Pattern.compile(regex), replacement);
	}

	@Override
	Connection connect() throws SQLException {
		return emulate(Connection.class, super.connect());
	}

	private <T> T emulate(Class<T> type, Object target) {
		return proxy(type, (proxy, method, arguments) -> switch (method.getName()) {
			case "getDatabaseProductName" -> "PostgreSQL";
			// sm skips the result of its planner settings, which were left out
			case "getMoreResults" -> true;
			case "getMetaData", "createStatement", "prepareStatement" ->
				emulate(method.getReturnType(), invoke(target, method, arguments));
			default -> invoke(target, method, arguments);
		});
	}

	private Object invoke(Object target, Method method, Object[] arguments) throws Throwable {
		if (arguments != null && arguments[0] instanceof String sql) {
			arguments[0] = toH2(sql);
		}
		return AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
	}

	private String toH2(String sql) {
		String translated = sql.replaceAll("\\s+", " ");
		for (Map.Entry<Pattern, String> translation : this.translations.entrySet()) {
			translated = translation.getKey().matcher(translated).replaceAll(translation.getValue());
		}
		return translated;
	}

	/** Lets another server take over, with the same rows. */
	void failOver() {
		this.direct.update("update server set started = started + 1");
	}

	/** Turns the server into a replica. */
	void demote() {
		this.direct.update("update server set in_recovery = true");
	}

	/** Does what {@code setval} does, which keeps the sequence's file. */
	void setNextNumber(long number) {
		this.direct.execute("alter sequence numbers restart with " + number);
	}

	void forbidChangesOfTheSequence() {
		translate("^alter sequence .*", "call signal('42501', 'permission denied')");
	}

	void alterSequence(String change) {
		this.direct.execute("alter sequence numbers " + change);
		this.direct.update("update server set sequence_file = sequence_file + 1");
	}

}
