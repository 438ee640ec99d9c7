package dev.sm.system.ledger;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import org.springframework.util.function.ThrowingFunction;

/**
 * What the database has after a run. It is read with SQL, so that no memory of an
 * instance can hide a loss.
 *
 * @param postings for each account, the rows that transactions have written beside its
 * entries
 */
record Tables(Map<String, Account> accounts, Map<String, Account> visits, Map<String, List<String>> postings,
		List<Audit> audits) {

	/**
	 * Each look at a table opens a connection, which takes processor time from the
	 * instances.
	 */
	static final Duration POLL_INTERVAL = Duration.ofMillis(200);

	private static final String CREATE = """
			create table posting (account varchar(20) not null, entry varchar(40) not null);
			create table invoice (id varchar(36) primary key, account varchar(20) not null, number int not null, operation int not null, tenant varchar(20) not null);
			create index invoice_account on invoice (account);
			create table price (amount bigint primary key, product varchar(20) not null);
			create table till (id varchar(20) primary key, credits bigint not null, writes bigint not null);
			insert into till values ('till0', 0, 0), ('till1', 0, 0), ('till2', 0, 0);
			create table till_line (till varchar(20) not null, number bigint not null, amount bigint not null, payment int, booking varchar(36));
			create table chore (id int not null);
			create table probe (wave int not null, kind varchar(20) not null, shard varchar(20) not null);
			create table audit (shard varchar(20) not null, run int not null, epoch bigint not null, written bigint not null);
			""";

	private static final String STATE = "select entry_key, entry_value from sm_keyed_state where state = ? and entry_value is not null";

	private static final String POSTINGS = "select account, entry from posting";

	private static final String AUDITS = "select shard, run, epoch from audit order by shard, run";

	/**
	 * Vouchers wait for as long as a release runs that cannot read them, and the counters
	 * send until their instance shuts down.
	 */
	private static final String MESSAGES = "select count(*) from sm_message where due_at <= ? and inbox not in (?, ?)";

	private static final String SHARDS_AUDITED_SINCE = "select distinct shard from audit where written > ?";

	/**
	 * Copies sm's scripts among the application's migrations, as the guide says. The next
	 * instance that starts runs them with Flyway, and fails if a script differs from the
	 * one that has run before.
	 * @param sm the jars of sm, one of which has the scripts
	 */
	static void writeMigrations(String url, List<Path> sm, Path migrations) {
		String scripts = "classpath*:dev/sm/jdbc/%s/V*.sql"
			.formatted(url.startsWith("jdbc:postgresql") ? "postgresql" : "mysql");
		URL[] urls = sm.stream().map(Path::toUri).map(ThrowingFunction.of(URI::toURL)).toArray(URL[]::new);
		try (URLClassLoader jars = new URLClassLoader(urls, null)) {
			Files.createDirectories(migrations);
			for (Resource script : new PathMatchingResourcePatternResolver(jars).getResources(scripts)) {
				Files.write(migrations.resolve(script.getFilename()), script.getContentAsByteArray());
			}
			Files.writeString(migrations.resolve("V0_1__ledger.sql"), CREATE);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	static boolean exist(JdbcTemplate jdbc) {
		return jdbc.execute((ConnectionCallback<Boolean>) (connection) -> {
			try (ResultSet tables = connection.getMetaData()
				.getTables(connection.getCatalog(), connection.getSchema(), "posting", null)) {
				return tables.next();
			}
		});
	}

	static int waitingMessages(JdbcTemplate jdbc, long dueBy) {
		return jdbc.queryForObject(MESSAGES, Integer.class, dueBy, Cards.INBOX, Counters.INBOX);
	}

	static List<String> shardsAuditedSince(JdbcTemplate jdbc, long time) {
		return jdbc.queryForList(SHARDS_AUDITED_SINCE, String.class, time);
	}

	static Tables read(JdbcTemplate jdbc) {
		MultiValueMap<String, String> postings = new LinkedMultiValueMap<>();
		jdbc.query(POSTINGS, (RowCallbackHandler) (row) -> postings.add(row.getString(1), row.getString(2)));
		Function<byte[], Account> account = (json) -> Journal.JSON.readValue(json, Account.class);
		return new Tables(state(jdbc, "accounts", account), state(jdbc, "visits", account), postings,
				jdbc.query(AUDITS, (row, index) -> new Audit(row.getString(1), row.getInt(2), row.getLong(3))));
	}

	static <V> Map<String, V> state(JdbcTemplate jdbc, String name, Function<byte[], V> parser) {
		Map<String, V> values = new TreeMap<>();
		RowCallbackHandler reader = (row) -> values.put(new String(row.getBytes(1), StandardCharsets.UTF_8),
				parser.apply(row.getBytes(2)));
		jdbc.query(STATE, reader, name);
		return values;
	}

	Account account(String key) {
		return Account.orEmpty(this.accounts.get(key));
	}

	/** A committed run of the fenced job. */
	record Audit(String shard, int run, long epoch) {
	}

}
