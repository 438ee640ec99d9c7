package dev.sm.benchmarks.state;

import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;

import dev.sm.benchmarks.DatabaseProxy;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * A PostgreSQL or a MariaDB behind a proxy. After {@link #slowDown}, it is as far away
 * and commits as slowly as a managed one.
 */
final class DistantDatabase {

	private static final Duration ROUND_TRIP = Duration.ofNanos(1_500_000);

	private static final int COMMIT_MICROS = 1500;

	private static final int SAMPLES = 300;

	private final DatabaseProxy proxy;

	private final String directUrl;

	DistantDatabase(String directUrl) {
		this.proxy = new DatabaseProxy(directUrl);
		this.directUrl = directUrl;
	}

	/** Returns the JDBC URL of the proxy. */
	String url() {
		return this.proxy.url();
	}

	/**
	 * Makes the database distant, and says what was measured then.
	 * @param jdbc connects to {@link #url()}
	 */
	String slowDown(JdbcTemplate jdbc) {
		boolean postgreSql = this.directUrl.startsWith("jdbc:postgresql:");
		jdbc.execute("create table commit_probe (n int)");
		if (postgreSql) {
			delayPostgreSqlCommits(jdbc);
		}
		else {
			delayMariaDbCommits();
		}
		this.proxy.setRoundTrip(ROUND_TRIP);
		// the proxy and the server take some time of their own
		this.proxy.setRoundTrip(ROUND_TRIP.multipliedBy(2).minusNanos(medianNanos(jdbc, "select 1")));
		long roundTrip = medianNanos(jdbc, "select 1");
		long commit = medianNanos(jdbc, "insert into commit_probe values (0)") - roundTrip;
		return "%s with a round trip of %.1f ms and a commit of %.1f ms"
			.formatted(postgreSql ? "PostgreSQL" : "MariaDB", roundTrip / 1e6, commit / 1e6);
	}

	private static void delayPostgreSqlCommits(JdbcTemplate jdbc) {
		// without fsync, the server ignores the delay
		for (String setting : List.of("fsync = on", "commit_delay = " + COMMIT_MICROS, "commit_siblings = 0")) {
			jdbc.execute("alter system set " + setting);
		}
		jdbc.execute("select pg_reload_conf()");
		// otherwise the first case would share the disk with what the warm-up has written
		jdbc.execute("checkpoint");
	}

	/** The binary log waits for a group that never fills, which stands for a flush. */
	private void delayMariaDbCommits() {
		new JdbcTemplate(new DriverManagerDataSource(this.directUrl.replace("user=sm", "user=administrator")))
			.execute("set global binlog_commit_wait_count = 1000, global binlog_commit_wait_usec = " + COMMIT_MICROS);
	}

	private static long medianNanos(JdbcTemplate jdbc, String statement) {
		return LongStream.generate(() -> {
			long begun = System.nanoTime();
			jdbc.execute(statement);
			return System.nanoTime() - begun;
		}).limit(SAMPLES).sorted().toArray()[SAMPLES / 2];
	}

}
