package dev.sm.benchmarks.state;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
 * Measures application events a second, and those that a killed instance leaves waiting,
 * beside the JDBC registry of Spring Modulith. The module's README has the set-up.
 */
public final class EventBenchmark {

	private static final int CLIENTS = 12;

	private static final int TURNS = 3;

	private static final Duration TURN = Duration.ofSeconds(4);

	/** Longer than the session of an instance of sm. */
	private static final Duration AFTER_KILL = Duration.ofSeconds(15);

	static final String UNUSED_LIBRARIES = ".*(jetcd|grpc|vertx|redis|jedis|lettuce|spring-data|boot-data|netty|security).*";

	private static final String CLEAR = "truncate orders, shipments";

	private static final String ORDERS = "select count(*) from orders";

	private static final String NOT_SHIPPED = "select count(*) from (select id from orders except select order_id from shipments) o";

	private static final String SHIPPED_AGAIN = "select count(*) - count(distinct order_id) from shipments";

	private static final String STORED_EVENTS = "select (select count(*) from sm_message) + (select count(*) from event_publication)";

	private final JdbcTemplate jdbc;

	private EventBenchmark(String url) {
		this.jdbc = new JdbcTemplate(new SingleConnectionDataSource(url, true));
	}

	public static void main(String[] args) throws IOException {
		Jvm jvm = Jvm.of(EventApplication.class, (library) -> !library.matches(UNUSED_LIBRARIES)).small();
		try (Servers servers = new Servers();
				Fleet sm = new Fleet(jvm, Files.createDirectory(servers.directory().resolve("sm")));
				Fleet modulith = new Fleet(withModulith(jvm),
						Files.createDirectory(servers.directory().resolve("modulith")))) {
			DistantDatabase database = new DistantDatabase(servers.postgreSql());
			String url = "--spring.datasource.url=" + database.url();
			sm.start(List.of(url, "--spring.profiles.active=sm", "--spring.application.name=shop",
					"--sm.jdbc.initialize-schema=always"));
			// one after the other, because each instance tries to create the table
			modulith.rollingRestart(List.of(url, "--spring.profiles.active=modulith", "--sm.enabled=false",
					"--spring.modulith.events.jdbc.schema-initialization.enabled=true",
					"--spring.modulith.events.completion-mode=delete",
					"--spring.modulith.events.republish-outstanding-events-on-restart=true"));
			new EventBenchmark(database.url()).run(database, sm, modulith);
		}
	}

	/** Adds the jars that the build puts into a folder beside the benchmarks' own. */
	private static Jvm withModulith(Jvm jvm) {
		Path own = Path.of(System.getProperty("java.class.path").split(File.pathSeparator, 2)[0]);
		return jvm.replacing(List.of(own), List.of(own, own.resolveSibling("modulith/*")));
	}

	private void run(DistantDatabase database, Fleet sm, Fleet modulith) {
		this.jdbc.execute(EventApplication.TABLES);
		// these turns warm up
		rate(sm, TURN.multipliedBy(2));
		rate(modulith, TURN.multipliedBy(2));
		System.out.println(database.slowDown(this.jdbc));
		List<Long> ofSm = new ArrayList<>();
		List<Long> ofModulith = new ArrayList<>();
		for (int turn = 0; turn < TURNS; turn++) {
			ofSm.add(rate(sm, TURN));
			ofModulith.add(rate(modulith, TURN));
		}
		System.out.printf("Events a second in each turn: sm %s, Modulith %s%n", ofSm, ofModulith);
		kill("sm", sm);
		Assert.state(isExact(), "sm has not shipped each order once through the kill");
		kill("Modulith", modulith);
	}

	/** The clock runs from the first order until the last event is deleted. */
	private long rate(Fleet fleet, Duration time) {
		this.jdbc.execute(CLEAR);
		long begun = System.nanoTime();
		int failures = placeOrders(fleet, time).join();
		Assert.state(failures == 0, () -> failures + " requests have failed");
		Assert.state(awaitEvents(Duration.ofMinutes(1)), "Events still wait a minute after the last order");
		double seconds = (System.nanoTime() - begun) / 1e9;
		Assert.state(isExact(), "Not each order was shipped once");
		return Math.round(count(ORDERS) / seconds);
	}

	private void kill(String name, Fleet fleet) {
		this.jdbc.execute(CLEAR);
		CompletableFuture<Integer> orders = placeOrders(fleet, TURN);
		Waits.sleep(TURN.toMillis() / 2);
		fleet.killAndRestart(0, () -> {
			long killed = System.nanoTime();
			orders.join();
			awaitEvents(AFTER_KILL);
			printCounts("%s, %.1f s after a kill".formatted(name, (System.nanoTime() - killed) / 1e9));
		});
		awaitEvents(AFTER_KILL);
		printCounts(name + ", after the restart");
	}

	/** Places orders for some time. The result is the number of failed requests. */
	private static CompletableFuture<Integer> placeOrders(Fleet fleet, Duration time) {
		long end = System.nanoTime() + time.toNanos();
		AtomicInteger failures = new AtomicInteger();
		return Fleet.inParallel(CLIENTS, (client) -> {
			while (System.nanoTime() - end < 0) {
				try {
					fleet.send(HttpMethod.POST, "/orders", Duration.ofMinutes(1));
				}
				catch (IOException ex) {
					failures.incrementAndGet();
				}
			}
		}).thenApply((done) -> failures.get());
	}

	private boolean awaitEvents(Duration atMost) {
		return Waits.isTrue(atMost, () -> count(STORED_EVENTS) == 0);
	}

	private boolean isExact() {
		return count(NOT_SHIPPED) == 0 && count(SHIPPED_AGAIN) == 0;
	}

	private void printCounts(String when) {
		System.out.printf("%s: of %d events, %d wait, and %d were handled twice%n", when, count(ORDERS),
				count(NOT_SHIPPED), count(SHIPPED_AGAIN));
	}

	private long count(String query) {
		return this.jdbc.queryForObject(query, Long.class);
	}

}
