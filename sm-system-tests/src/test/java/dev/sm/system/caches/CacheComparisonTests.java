package dev.sm.system.caches;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import dev.sm.system.caches.Visit.Result;
import dev.sm.system.launcher.Database;
import dev.sm.system.launcher.Jvm;
import dev.sm.system.launcher.Ports;
import dev.sm.system.launcher.ServerProcess;
import dev.sm.system.launcher.Servers;
import dev.sm.system.launcher.Waits;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Compares sm's caches with Spring's own. Four processes of one application get the same
 * requests at the same time: on a pool and on plain Redis, with a listed Caffeine cache
 * and with a plain one. Each has ten connections to the same database.
 */
@Tag("nightly")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CacheComparisonTests {

	private static final Duration READ_INTERVAL = Duration.ofMillis(50);

	private static final Duration UNRELATED_INTERVAL = Duration.ofMillis(500);

	private static final Duration DISTURBANCE = Duration.ofSeconds(6);

	private static final Duration STALL_BEGIN = Duration.ofSeconds(1);

	private static final Duration STALL = Duration.ofSeconds(4);

	private static final Duration MAX_RECOVERY = Duration.ofSeconds(10);

	/** Leaves time to see the hits that follow the longest recovery. */
	private static final Duration CALM = MAX_RECOVERY.plusSeconds(2);

	private static final int MIN_HIT_PERCENT = 20;

	/** What only the other system tests need. */
	private static final String UNUSED_LIBRARIES = ".*(etcd|grpc|vertx|flyway|junit|mockito|-test-).*";

	private final Servers servers = new Servers();

	private final ServerProcess databaseProcess = new ServerProcess("database", this.servers.directory());

	private final Database database = Database.of(Database.Product.POSTGRESQL,
			this.servers.directory().resolve("database"), Ports.free(), this.databaseProcess);

	private final JdbcTemplate jdbc = new JdbcTemplate(new SingleConnectionDataSource(this.database.url(), true));

	/** The pool, its control, the listed cache, and its control. */
	private final List<Shop> shops = new ArrayList<>();

	private int products;

	@BeforeAll
	void start() {
		Runtime.getRuntime().addShutdownHook(new Thread(this::stop));
		this.database.start();
		this.jdbc.execute("create table product (id int primary key, price int, seconds float)");
		Jvm withSm = withSm();
		Jvm control = Jvm.of(ReportApplication.class, (name) -> !name.matches(UNUSED_LIBRARIES + "|sm-.*")).small();
		start("pool", withSm, "--sm.cache.spring.enabled=true", "--sm.coordination.type=local",
				"--spring.data.redis.port=" + this.servers.redis());
		start("redis", control, "--spring.cache.type=redis", "--spring.data.redis.port=" + this.servers.redis());
		start("listed", withSm, "--spring.cache.type=caffeine", "--sm.backplane.caches.names=reports",
				"--sm.coordination.type=jdbc", "--sm.jdbc.initialize-schema=always");
		start("caffeine", control, "--spring.cache.type=caffeine");
		this.shops.forEach(Shop::awaitReady);
	}

	private void start(String name, Jvm jvm, String... settings) {
		this.shops.add(new Shop(name, this.servers.directory(), jvm, this.database.url(), settings));
	}

	/**
	 * Returns the application with the present sm, or with the jars of an earlier one.
	 */
	private static Jvm withSm() {
		Jvm present = Jvm.of(ReportApplication.class, (name) -> !name.matches(UNUSED_LIBRARIES)).small();
		String earlier = System.getProperty("caches.earlier");
		return (earlier != null) ? present.replacing(Jvm.presentSm(), Jvm.entries(earlier)) : present;
	}

	@AfterAll
	void stop() {
		this.shops.forEach(Shop::close);
		this.database.close();
		this.servers.close();
	}

	@Test
	void situationsCoverEachPairOfValues() {
		List<List<?>> rows = Situation.all()
			.stream()
			.<List<?>>map((each) -> List.of(each.sync(), each.caller(), each.load(), each.editInterval(), each.stall()))
			.toList();
		for (int first = 0; first < rows.get(0).size(); first++) {
			for (int second = 0; second < first; second++) {
				assertThat(combinations(rows, first, second)).as("properties %d and %d", first, second)
					.isEqualTo(combinations(rows, first, first) * combinations(rows, second, second));
			}
		}
	}

	private static int combinations(List<List<?>> rows, int first, int second) {
		Set<List<?>> found = new HashSet<>();
		rows.forEach((row) -> found.add(List.of(row.get(first), row.get(second))));
		return found.size();
	}

	static Stream<Situation> situations() {
		return Situation.all()
			.stream()
			.filter((each) -> each.toString().matches(System.getProperty("caches.only", ".*")));
	}

	@ParameterizedTest
	@MethodSource("situations")
	void cachesRecoverWithoutManyMoreLoadsOrOldValues(Situation situation) {
		List<Result> results = run(situation);
		Result pool = results.get(0);
		Result redis = results.get(1);
		Result listed = results.get(2);
		Result caffeine = results.get(3);
		System.out.printf("%s%n  pool   %s | Redis    %s%n  listed %s | Caffeine %s%n", situation, pool, redis, listed,
				caffeine);
		SoftAssertions softly = new SoftAssertions();
		softly.assertThat(pool.loads()).as("pool: loads").isLessThanOrEqualTo(2 * redis.loads());
		// With sync, Caffeine runs one load at a time, and its waiting callers take all
		// connections. sm lets such callers begin the next load instead, as Redis does.
		int usualLoads = (situation.sync() && situation.caller().holdsConnection())
				? Math.max(caffeine.loads(), redis.loads()) : caffeine.loads();
		softly.assertThat(listed.loads()).as("listed cache: loads").isLessThanOrEqualTo(2 * usualLoads);
		softly.assertThat(hasHitsAgain(pool, redis)).as("pool: hits again").isTrue();
		softly.assertThat(hasHitsAgain(listed, caffeine)).as("listed cache: hits again").isTrue();
		// C4 covers only shared loads. Without sync, a pool stores whatever Spring puts.
		if (situation.sync()) {
			softly.assertThat(pool.oldAnswers()).as("pool: old answers").isZero();
		}
		softly.assertThat(listed.oldAnswers()).as("listed cache: old answers").isZero();
		softly.assertAll();
	}

	/**
	 * Where even the control queues for connections for over ten seconds, a new value
	 * cannot arrive in that time. The hits must then come from brief values.
	 */
	private static boolean hasHitsAgain(Result sm, Result control) {
		boolean lasting = sm.recovery() != null && sm.recovery().compareTo(MAX_RECOVERY) <= 0;
		return lasting
				|| (control.slowestUnrelated().compareTo(MAX_RECOVERY) > 0 && sm.hitPercent() >= MIN_HIT_PERCENT);
	}

	private List<Result> run(Situation situation) {
		int product = ++this.products;
		this.jdbc.update("insert into product values (?, 0, 0)", product);
		List<Visit> visits = this.shops.stream().map((shop) -> new Visit(shop, product, situation)).toList();
		visits.forEach(Visit::warm);
		setLoad(product, situation.load());

		Runnable edit = () -> {
			int price = this.jdbc.queryForObject("update product set price = price + 1 where id = ? returning price",
					Integer.class, product);
			visits.forEach((visit) -> visit.evict(price));
		};
		long began = System.nanoTime();
		long calm = began + DISTURBANCE.toNanos();
		long end = calm + CALM.toNanos();
		CompletableFuture
			.allOf(repeat(began, end, READ_INTERVAL, () -> visits.forEach(Visit::read)),
					repeat(began, end, UNRELATED_INTERVAL, () -> visits.forEach(Visit::readUnrelatedPage)),
					repeat(began, calm, situation.editInterval(), edit),
					repeat(calm, end, situation.calmEditInterval(), edit),
					situation.stall() ? onOwnThread(this::stallDatabase) : CompletableFuture.completedFuture(null))
			.join();

		// A queue of loads would otherwise delay the next situation.
		setLoad(product, Duration.ZERO);
		return visits.stream().map((visit) -> visit.result(calm)).toList();
	}

	private void setLoad(int product, Duration load) {
		this.jdbc.update("update product set seconds = ? where id = ?", load.toMillis() / 1000.0, product);
	}

	private void stallDatabase() {
		Waits.sleep(STALL_BEGIN.toMillis());
		this.databaseProcess.pause();
		Waits.sleep(STALL.toMillis());
		this.databaseProcess.resume();
	}

	/** Runs a task at a fixed rate. Runs that a slow one has missed are skipped. */
	private static CompletableFuture<Void> repeat(long from, long until, Duration interval, Runnable task) {
		return onOwnThread(() -> {
			for (long due = from; due < until; due = Math.max(due + interval.toNanos(), System.nanoTime())) {
				Waits.sleep(Math.max(0, Duration.ofNanos(due - System.nanoTime()).toMillis()));
				task.run();
			}
		});
	}

	private static CompletableFuture<Void> onOwnThread(Runnable task) {
		return CompletableFuture.runAsync(task, (run) -> new Thread(run).start());
	}

}
