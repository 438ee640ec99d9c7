package dev.sm.benchmarks.state;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.system.launcher.Fleet;
import dev.sm.system.launcher.Jvm;
import dev.sm.system.launcher.Servers;
import dev.sm.system.launcher.Waits;

import org.springframework.http.HttpMethod;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.util.Assert;

/**
 * Measures a whole ticket sale over HTTP with a durable state and with rows, beside a row
 * lock and {@code skip locked}. The module's README has the set-up.
 */
public final class SaleBenchmark {

	/** The first segment of each path of {@link SaleApplication}. */
	private static final List<String> VARIANTS = List.of("sm", "sm-rows", "row-lock", "skip-locked");

	private static final int CLIENTS = 48;

	private static final int SEATS = 2000;

	private static final int TURNS = 3;

	private static final Duration TIMEOUT = Duration.ofMinutes(1);

	private static final String ADD_CONCERT = "insert into concerts values (?, 0)";

	private static final String ADD_SEATS = "insert into seats (concert, number) select ?, generate_series(1, ?)";

	private static final String FREE_SEATS = "select count(*) from seats where concert = ? and buyer is null";

	private static final String SEATS_BY_BUYER = "select number from seats where concert = ? order by buyer::int";

	private final Fleet fleet;

	private final JdbcTemplate jdbc;

	private SaleBenchmark(Fleet fleet, String url) {
		this.fleet = fleet;
		this.jdbc = new JdbcTemplate(new SingleConnectionDataSource(url, true));
	}

	/**
	 * Runs the benchmark.
	 * @param args the names of the variants, or none for all
	 */
	public static void main(String[] args) throws IOException {
		List<String> variants = (args.length > 0) ? List.of(args) : VARIANTS;
		Assert.isTrue(VARIANTS.containsAll(variants), () -> "The variants are " + VARIANTS);
		Jvm jvm = Jvm.of(SaleApplication.class, (library) -> !library.matches(EventBenchmark.UNUSED_LIBRARIES)).small();
		try (Servers servers = new Servers();
				Fleet fleet = new Fleet(jvm, Files.createDirectory(servers.directory().resolve("sale")))) {
			DistantDatabase database = new DistantDatabase(servers.postgreSql());
			SaleBenchmark benchmark = new SaleBenchmark(fleet, database.url());
			benchmark.jdbc.execute(SaleApplication.TABLES);
			fleet.start(List.of("--spring.datasource.url=" + database.url(), "--spring.application.name=sale",
					"--sm.jdbc.initialize-schema=always"));
			benchmark.run(database, variants);
		}
	}

	private void run(DistantDatabase database, List<String> variants) {
		// these turns warm up
		for (int turn = 0; turn < TURNS; turn++) {
			variants.forEach(this::sell);
		}
		System.out.println(database.slowDown(this.jdbc));
		for (int turn = 0; turn < TURNS; turn++) {
			for (String variant : variants) {
				Result result = sell(variant);
				System.out.printf("%-12s %,6.0f seats a second, p99 %,5d ms%n", variant, result.seatsPerSecond(),
						result.p99().toMillis());
			}
		}
	}

	/** Sells a new concert. The clock runs until each seat's row has its buyer. */
	private Result sell(String variant) {
		String concert = UUID.randomUUID().toString();
		this.jdbc.update(ADD_CONCERT, concert);
		this.jdbc.update(ADD_SEATS, concert, SEATS);
		Integer[] answers = new Integer[SEATS];
		long[] latencies = new long[SEATS];
		AtomicInteger buyers = new AtomicInteger();
		long begun = System.nanoTime();
		Fleet.inParallel(CLIENTS, (client) -> {
			for (int buyer = buyers.getAndIncrement(); buyer < SEATS; buyer = buyers.getAndIncrement()) {
				long sent = System.nanoTime();
				answers[buyer] = buy("/" + variant + "/" + concert + "/" + buyer);
				latencies[buyer] = System.nanoTime() - sent;
			}
		}).join();
		Waits.until("each seat has a buyer", TIMEOUT,
				() -> this.jdbc.queryForObject(FREE_SEATS, Integer.class, concert) == 0);
		double seconds = (System.nanoTime() - begun) / 1e9;
		Assert.state(this.jdbc.queryForList(SEATS_BY_BUYER, Integer.class, concert).equals(List.of(answers)),
				() -> "With " + variant + ", the stored seats are not those that the buyers were told");
		Arrays.sort(latencies);
		return new Result(SEATS / seconds, Duration.ofNanos(latencies[SEATS * 99 / 100]));
	}

	private int buy(String path) {
		try {
			return Integer.parseInt(this.fleet.send(HttpMethod.POST, path, TIMEOUT));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private record Result(double seatsPerSecond, Duration p99) {
	}

}
