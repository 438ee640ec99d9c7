package dev.sm.benchmarks.state;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;

import dev.sm.benchmarks.PostgreSqlProxy;

import org.springframework.jdbc.core.JdbcTemplate;

/**
 * A PostgreSQL behind a proxy. After {@link #slowDown}, it is as far away and commits as
 * slowly as a managed one.
 */
final class DistantDatabase {

	private static final Duration ROUND_TRIP = Duration.ofNanos(1_500_000);

	private static final int SAMPLES = 300;

	private final PostgreSqlProxy proxy;

	private final String url;

	DistantDatabase(String directUrl) throws IOException {
		URI server = URI.create(directUrl.substring("jdbc:".length()));
		this.proxy = new PostgreSqlProxy(server.getHost(), server.getPort());
		this.url = directUrl.replace(server.getAuthority(), "127.0.0.1:" + this.proxy.port())
				+ "&sslmode=disable&gssEncMode=disable";
	}

	/** Returns the JDBC URL of the proxy. */
	String url() {
		return this.url;
	}

	/**
	 * Makes the database distant, and says what was measured then.
	 * @param jdbc connects to {@link #url()}
	 */
	String slowDown(JdbcTemplate jdbc) {
		// without fsync, the server ignores the delay
		for (String setting : List.of("fsync = on", "commit_delay = 1500", "commit_siblings = 0")) {
			jdbc.execute("alter system set " + setting);
		}
		jdbc.execute("select pg_reload_conf()");
		jdbc.execute("create table commit_probe (n int)");
		// otherwise the first case would share the disk with what the warm-up has written
		jdbc.execute("checkpoint");
		this.proxy.setRoundTrip(ROUND_TRIP);
		// the proxy and the server take some time of their own
		this.proxy.setRoundTrip(ROUND_TRIP.multipliedBy(2).minusNanos(medianNanos(jdbc, "select 1")));
		long roundTrip = medianNanos(jdbc, "select 1");
		long commit = medianNanos(jdbc, "insert into commit_probe values (0)") - roundTrip;
		return "PostgreSQL with a round trip of %.1f ms and a commit of %.1f ms".formatted(roundTrip / 1e6,
				commit / 1e6);
	}

	private static long medianNanos(JdbcTemplate jdbc, String statement) {
		return LongStream.generate(() -> {
			long begun = System.nanoTime();
			jdbc.execute(statement);
			return System.nanoTime() - begun;
		}).limit(SAMPLES).sorted().toArray()[SAMPLES / 2];
	}

}
