package dev.sm.system.launcher;

import java.nio.file.Path;
import java.util.List;

import dev.sm.fixture.PostgreSqlFixture;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A PostgreSQL with streaming replication. */
final class PostgreSql extends Database {

	private static final String OLDER_TRANSACTIONS_HAVE_ENDED = """
			select now() > ?::timestamptz and not exists (
			  select from pg_stat_activity where backend_type = 'client backend' and xact_start < ?::timestamptz)
			""";

	private final PostgreSqlFixture server;

	PostgreSql(Path data, int port, ServerProcess process) {
		super(Product.POSTGRESQL, data, port, process);
		this.server = new PostgreSqlFixture(data, port);
	}

	@Override
	void initialize() {
		this.server.initialize("sm");
	}

	@Override
	List<String> serverCommand() {
		return this.server.serverCommand("--wal-keep-size=256MB", "--wal-retrieve-retry-interval=100ms");
	}

	/**
	 * After {@code kill -9}, the server's shared memory would stay, and could block its
	 * next start.
	 */
	@Override
	public void crash() {
		this.process.quit();
	}

	@Override
	public void setReadOnly(boolean readOnly) {
		set("default_transaction_read_only", String.valueOf(readOnly));
		if (readOnly) {
			// a transaction can still write if it began before its process had read the
			// setting
			String reloaded = administrator().queryForObject("select now() + interval '1 s'", String.class);
			await(OLDER_TRANSACTIONS_HAVE_ENDED, reloaded, reloaded);
		}
	}

	@Override
	public void startAsReplicaOf(Database primary) {
		this.server.copyFrom(primary.port, "sm");
		start();
	}

	@Override
	public void catchUpWith(Database primary) {
		String position = primary.administrator().queryForObject("select pg_current_wal_flush_lsn()", String.class);
		await("select pg_last_wal_replay_lsn() >= ?::pg_lsn", position);
	}

	@Override
	public void stopReplication() {
		set("primary_conninfo", "");
	}

	@Override
	public void promote() {
		administrator().execute("select pg_promote()");
	}

	@Override
	JdbcTemplate administrator() {
		return new JdbcTemplate(new DriverManagerDataSource(url()));
	}

	private void set(String name, String value) {
		administrator().execute("alter system set %s = '%s'".formatted(name, value));
		administrator().execute("select pg_reload_conf()");
	}

	private void await(String query, @Nullable Object... arguments) {
		Waits.until(query, TIMEOUT,
				() -> Boolean.TRUE.equals(administrator().queryForObject(query, Boolean.class, arguments)));
	}

}
