package dev.sm.internal.schema;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import dev.sm.call.ShardKey;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.fixture.Programs;
import dev.sm.internal.call.Instances;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.job.JobRun;
import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * This build goes on from a dump of each version of the tables, taken while an instance
 * was at work. If this test fails, users would lose data in an upgrade: change the code,
 * and never a dump that is released. {@code -Ddump.write=true} writes the dump of a new
 * version.
 */
@Tag("full")
class DumpTests {

	/** It is not ASCII, so that a change of its encoding shows. */
	private static final String KEY = "Zoë 🛒";

	private static final Instant PAST = Instant.parse("2020-01-01T00:00:00Z");

	private static final Instant FUTURE = Instant.parse("2200-01-01T00:00:00Z");

	private static final ConditionFactory eventually = Awaitility.await().atMost(Duration.ofSeconds(60));

	static IntStream versions() {
		return IntStream.rangeClosed(1, Schema.VERSION);
	}

	@ParameterizedTest
	@MethodSource("versions")
	void everythingInTheDumpIsResumed(int version) throws IOException {
		String url = createDatabase("resumed_" + version);
		JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(url));
		jdbc.execute(Files.readString(dump(version)));
		AssignmentDocument former = AssignmentDocument.decode(jdbc.queryForObject("""
				select convert_from(entry_value, 'UTF8') from sm_key
				where convert_from(entry_key, 'UTF8') like '%/shop/assignments/former'""", String.class));
		Instant start = Instant.now();
		try (Instances instances = new Instances()) {
			// this TTL gives the requests to the store their longest timeout
			ApplicationContext present = start(instances, "present", url, "20s");
			Shop shop = present.getBean(Shop.class);
			shop.orders.send(KEY, "rice");
			assertThat(jdbc.queryForList("select distinct key_hash, shard from sm_message"))
				.as("hash and shard of the key, in the dump and now")
				.hasSize(1);
			shop.open.complete(true);
			assertShardsAreTakenOver(present.getBean(ShardManager.class), former);
			assertMessagesChangeTheStoredState(shop);
			assertTimersAreFoundByName(shop);
			assertJobsKnowTheirLastRun(present.getBean(Jobs.class), shop, start);
			assertThat(present.getBean(Checkout.class).pay(KEY, "present"))
				.as("the answer to a request whose receipt is in the dumps since version 2")
				.isEqualTo((version >= 2) ? "former" : "present");
		}
	}

	private static void assertShardsAreTakenOver(ShardManager manager, AssignmentDocument former) {
		eventually.untilAsserted(() -> assertThat(manager.held()).extracting(Shard::id)
			.containsExactlyInAnyOrder("0", "1", "2", "3", "4", "5", "tenant/acme"));
		assertThat(manager.held())
			.allSatisfy((shard) -> assertThat(shard.epoch()).isGreaterThan(former.entries().get(shard.id()).epoch()));
	}

	private static void assertMessagesChangeTheStoredState(Shop shop) {
		eventually.untilAsserted(() -> assertThat(shop.carts.scan())
			.containsExactly(Map.entry(KEY, new Cart("tea, milk, bread, rice"))));
	}

	private static void assertTimersAreFoundByName(Shop shop) {
		eventually.until(() -> !shop.reminded.isEmpty());
		assertThat(shop.reminded).singleElement()
			.extracting(Delivery::key, Delivery::timer, Delivery::message, Delivery::due)
			.containsExactly(KEY, "payment", "pay now", PAST);
		assertThat(shop.reminders.cancel(KEY, "renewal")).isTrue();
	}

	/**
	 * Without its progress, a job would run immediately, and know of no earlier success.
	 */
	private static void assertJobsKnowTheirLastRun(Jobs jobs, Shop shop, Instant start) {
		jobs.runNow("report");
		jobs.runNow("audit", "3");
		eventually.until(() -> shop.runs.size() >= 2);
		assertThat(shop.runs).hasSize(2).allSatisfy((run) -> assertThat(run.lastSuccess()).isBefore(start));
	}

	@BeforeAll
	static void writeDumpIfAsked() throws Exception {
		if (!Boolean.getBoolean("dump.write")) {
			return;
		}
		String url = createDatabase("dumped");
		try (Instances instances = new Instances()) {
			// each test of the dump waits for this session to expire
			ApplicationContext former = start(instances, "former", url, "6s");
			Shop shop = former.getBean(Shop.class);
			former.getBean(ShardManager.class).add(ShardSpec.of("tenant/acme"));
			shop.open.complete(true);
			shop.orders.send(KEY, "tea");
			former.getBean(Checkout.class).pay(KEY, "former");
			// a job's progress reaches the store a moment after its run
			eventually.during(Duration.ofSeconds(5))
				.until(() -> shop.runs.size() == Instances.SHARDS + 2 && shop.carts.scan().count() == 1);
			shop.open = new CompletableFuture<>();
			shop.orders.send(KEY, "milk");
			shop.orders.send(KEY, "bread");
			shop.reminders.schedule(KEY, "payment", "pay now", PAST);
			shop.reminders.schedule(KEY, "renewal", "renew now", FUTURE);
			Files.writeString(dump(Schema.VERSION),
					"-- Written by DumpTests with pg_dump. Do not edit.\n\n" + pgDump(url));
			shop.open.complete(true);
		}
	}

	/** Returns the dump without comments, settings, and commands that only psql knows. */
	private static String pgDump(String url) throws IOException, InterruptedException {
		Process process = new ProcessBuilder(Programs.require("pg_dump"), "--column-inserts", "--no-owner",
				url.substring("jdbc:".length()))
			.redirectErrorStream(true)
			.start();
		String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		assertThat(process.waitFor()).as(output).isZero();
		return output.replaceAll("(?m)^((--|SET |SELECT pg_catalog.set_config|\\\\).*)?\n", "");
	}

	private static Path dump(int version) {
		return Path.of("src/test/resources/former/tables-" + version + ".sql");
	}

	private static String createDatabase(String name) {
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		server.execute("create database " + name);
		return "jdbc:postgresql://127.0.0.1:" + server.port() + "/" + name + "?user=" + server.username();
	}

	private static ApplicationContext start(Instances instances, String id, String url, String sessionTtl) {
		return instances.start(id, List.of(DatabaseBeans.class, Shop.class, Checkout.class), "database=" + url,
				"sm.jdbc.initialize-schema=always", "sm.coordination.prefix=/sm",
				"sm.coordination.session-ttl=" + sessionTtl, "sm.state.request-retention=65000d");
	}

	record Cart(String items) {

	}

	static class Checkout {

		private final KeyedState<Long> payments;

		Checkout(KeyedStates states) {
			this.payments = states.durable("payments", Long.class);
		}

		String pay(@ShardKey String key, String answer) {
			return this.payments.invokeOnce(key, "id of " + KEY, "pay 5 €", String.class, (entry) -> answer);
		}

	}

	static class Shop {

		final List<Delivery<String>> reminded = new CopyOnWriteArrayList<>();

		final List<JobRun> runs = new CopyOnWriteArrayList<>();

		final KeyedState<Cart> carts;

		final Inbox<String> orders;

		final Inbox<String> reminders;

		/** The listeners wait for this, so that their messages stay in the table. */
		volatile CompletableFuture<Boolean> open = new CompletableFuture<>();

		Shop(KeyedStates states, Inboxes inboxes) {
			this.carts = states.durable("carts", Cart.class);
			this.orders = inboxes.transactional("orders", String.class, (order) -> {
				this.open.get();
				this.carts.update(order.key(),
						(cart) -> new Cart(((cart != null) ? cart.items() + ", " : "") + order.message()));
			});
			this.reminders = inboxes.atLeastOnce("reminders", String.class, (reminder) -> {
				this.open.get();
				this.reminded.add(reminder);
			});
		}

		@ShardScheduled(name = "report", fixedDelay = 18_000, initialDelay = 0, timeUnit = TimeUnit.DAYS)
		void report(JobRun run) {
			this.runs.add(run);
		}

		@ShardScheduled(name = "audit", fixedDelay = 18_000, initialDelay = 0, timeUnit = TimeUnit.DAYS)
		void audit(Shard shard, JobRun run) {
			this.runs.add(run);
		}

	}

}
