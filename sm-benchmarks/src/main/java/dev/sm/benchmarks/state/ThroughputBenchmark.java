package dev.sm.benchmarks.state;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.stream.IntStream;

import dev.sm.benchmarks.state.Comparison.Case;
import dev.sm.benchmarks.state.ThroughputApplication.Entries;
import dev.sm.benchmarks.state.ThroughputApplication.Peer;
import dev.sm.benchmarks.state.ThroughputApplication.WithRows;
import dev.sm.benchmarks.state.ThroughputApplication.WithSm;
import dev.sm.system.launcher.Fleet;
import dev.sm.system.launcher.Servers;
import dev.sm.system.launcher.Waits;

import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.DefaultApplicationArguments;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;

/**
 * Measures durable states, rows and inboxes beside what they replace, with a PostgreSQL
 * that is as far away and commits as slowly as a managed one. The two sides of a case
 * take turns, and the median counts. After each turn, the database must have exactly what
 * was done.
 * <p>
 * One instance owns all shards, and has the defaults of sm and of the pool. A second one
 * in the same JVM calls it over the port for calls, and sends the backlogs.
 */
public final class ThroughputBenchmark {

	private static final int CALLERS = 64;

	private static final int KEYS = 10_000;

	private static final Duration PATIENCE = Duration.ofMinutes(1);

	private final DistantDatabase distant;

	/** Does not go through the proxy. */
	private final JdbcTemplate jdbc;

	private final ConfigurableApplicationContext owner;

	private final ConfigurableApplicationContext other;

	private final Entries entries;

	private ThroughputBenchmark(String url) throws IOException {
		this.jdbc = new JdbcTemplate(new SingleConnectionDataSource(url, true));
		this.jdbc.execute(ThroughputApplication.TABLES);
		this.jdbc.execute(MessageApplication.TABLES);
		this.distant = new DistantDatabase(url);
		this.owner = start(this.distant.url(), true);
		this.other = start(url, false);
		this.entries = this.owner.getBean(Entries.class);
	}

	/**
	 * Runs the benchmark. The exit code is 1 if a count is wrong.
	 * @param args the names of the cases, or none for all, and {@code --chart=<file>} to
	 * draw the results as SVG
	 */
	public static void main(String[] args) throws IOException {
		int exitCode = 0;
		try (Servers servers = new Servers()) {
			String url = servers.postgreSql();
			new ThroughputBenchmark(url).run(new DefaultApplicationArguments(args));
		}
		catch (RuntimeException ex) {
			ex.printStackTrace(System.out);
			exitCode = 1;
		}
		System.exit(exitCode);
	}

	private List<Case> cases() {
		WithSm sm = this.owner.getBean(WithSm.class);
		WithSm otherSm = this.other.getBean(WithSm.class);
		WithRows rows = this.owner.getBean(WithRows.class);
		Peer peer = this.owner.getBean(Peer.class);
		Peer otherPeer = this.other.getBean(Peer.class);
		AtomicLong calls = new AtomicLong();
		Consumer<String> mixed = (key) -> {
			if (calls.incrementAndGet() % 100 == 0) {
				sm.addInTransaction(key);
			}
			else {
				sm.add(key);
			}
		};
		String lock = "Durable updates, against select for update and update";
		String sql = "Durable updates, against update set n = n + 1";
		String lockWithIds = "With request ids, against a row lock and a table of ids";
		String sqlWithIds = "With request ids, against one SQL statement";
		DoubleSupplier hotOnce = callsWithIds(1, sm::addOnce);
		DoubleSupplier hotStatement = callsWithIds(1, peer::addOnceInOneStatement);
		String rowsLock = "Rows, against select for update and update";
		String rowsSql = "Rows, against update set n = n + 1";
		String rowsLockWithIds = "Rows with request ids, against a row lock and a table of ids";
		String rowsSqlWithIds = "Rows with request ids, against one SQL statement";
		DoubleSupplier hotRow = hot(rows::add, Effect.COUNTER);
		DoubleSupplier manyRows = calls(CALLERS, KEYS, rows::add, Effect.COUNTER);
		String tasks = "Messages, against db-scheduler";
		return List.of(
				new Case("hot", lock, "one hot key", 10, hot(sm::add, Effect.COUNTER), hot(peer::add, Effect.COUNTER)),
				new Case("remote", lock, "hot key, called from another instance", 6, hot(otherSm::add, Effect.COUNTER),
						hot(peer::add, Effect.COUNTER)),
				new Case("mixed", lock, "hot key, 1 in 100 in a transaction", 6, hot(mixed, Effect.COUNTER),
						hot(peer::add, Effect.COUNTER)),
				new Case("message", lock, "hot key, each with a message", 4, hot(sm::addAndSend, Effect.BOTH),
						hot(peer::addAndInsert, Effect.BOTH)),
				new Case("timer", lock, "hot key, each with a timer", 4, hot(sm::addAndSchedule, Effect.TIMER),
						hot(peer::addAndInsert, Effect.BOTH)),
				new Case("hot-insert", lock, "hot key, transactions with an insert", 0.75,
						hot(sm::addAndInsert, Effect.BOTH), hot(peer::addAndInsert, Effect.BOTH)),
				new Case("many", lock, "10,000 keys", 4, calls(CALLERS, KEYS, sm::add, Effect.COUNTER),
						calls(CALLERS, KEYS, peer::add, Effect.COUNTER)),
				new Case("many-insert", lock, "10,000 keys, transactions with an insert", 0.65,
						calls(CALLERS, KEYS, sm::addAndInsert, Effect.BOTH),
						calls(CALLERS, KEYS, peer::addAndInsert, Effect.BOTH)),
				new Case("alone", lock, "one caller", 1.4, calls(1, 1, sm::add, Effect.COUNTER),
						calls(1, 1, peer::add, Effect.COUNTER)),
				new Case("hot-sql", sql, "one hot key", 0, hot(sm::add, Effect.COUNTER),
						hot(peer::addInOneStatement, Effect.COUNTER)),
				new Case("many-sql", sql, "10,000 keys", 2, calls(CALLERS, KEYS, sm::add, Effect.COUNTER),
						calls(CALLERS, KEYS, peer::addInOneStatement, Effect.COUNTER)),
				new Case("hot-id", lockWithIds, "one hot key", 5, hotOnce, callsWithIds(1, peer::addOnce)),
				new Case("many-id", lockWithIds, "10,000 keys", 3, callsWithIds(KEYS, sm::addOnce),
						callsWithIds(KEYS, peer::addOnce)),
				new Case("hot-id-sql", sqlWithIds, "one hot key", 1.5, hotOnce, hotStatement),
				new Case("no-flush-sql", sqlWithIds, "hot key, commits without a flush", 0, withoutFlushes(hotOnce),
						withoutFlushes(hotStatement)),
				new Case("many-id-sql", sqlWithIds, "10,000 keys", 1.25, callsWithIds(KEYS, sm::addOnce),
						callsWithIds(KEYS, peer::addOnceInOneStatement)),
				new Case("row-hot", rowsLock, "one hot row", 0, hotRow, hot(peer::add, Effect.COUNTER)),
				new Case("row-many", rowsLock, "10,000 rows", 0, manyRows,
						calls(CALLERS, KEYS, peer::add, Effect.COUNTER)),
				new Case("row-hot-sql", rowsSql, "one hot row", 0, hotRow,
						hot(peer::addInOneStatement, Effect.COUNTER)),
				new Case("row-many-sql", rowsSql, "10,000 rows", 0, manyRows,
						calls(CALLERS, KEYS, peer::addInOneStatement, Effect.COUNTER)),
				new Case("row-hot-id", rowsLockWithIds, "one hot row", 10, callsWithIds(1, rows::addOnce),
						callsWithIds(1, peer::addOnce)),
				new Case("row-five-id", rowsLockWithIds, "five rows", 4, callsWithIds(5, rows::addOnce),
						callsWithIds(5, peer::addOnce)),
				new Case("row-many-id", rowsLockWithIds, "10,000 rows", 0.75, callsWithIds(KEYS, rows::addOnce),
						callsWithIds(KEYS, peer::addOnce)),
				new Case("row-hot-id-sql", rowsSqlWithIds, "one hot row", 2, callsWithIds(1, rows::addOnce),
						hotStatement),
				new Case("row-many-id-sql", rowsSqlWithIds, "10,000 rows", 0, callsWithIds(KEYS, rows::addOnce),
						callsWithIds(KEYS, peer::addOnceInOneStatement)),
				new Case("single", tasks, "one at a time", 0.6, backlog(2000, 1, otherSm::send, Effect.ENTRY),
						backlog(2000, 1, otherPeer::send, Effect.ENTRY)),
				new Case("batch-1", tasks, "in batches, one for each key", 1.5,
						backlog(4000, 1, otherSm::sendForBatch, Effect.ENTRY),
						backlog(2000, 1, otherPeer::send, Effect.ENTRY)),
				new Case("batch-20", tasks, "in batches, twenty for each key", 6,
						backlog(1000, 20, otherSm::sendForBatch, Effect.ENTRY),
						backlog(100, 20, otherPeer::send, Effect.ENTRY)),
				new Case("batch-hot", tasks, "in batches, all for one balance", 25,
						backlog(1, 10_000, otherSm::sendDeposit, Effect.BOTH),
						backlog(1, 250, otherPeer::sendDeposit, Effect.BOTH)));
	}

	private void run(ApplicationArguments arguments) throws IOException {
		try (this.owner; this.other) {
			Comparison comparison = new Comparison(cases(), arguments.getNonOptionArgs());
			this.owner.getBean(Peer.class).scheduler.start();
			createCounters();
			comparison.warmUp();
			String conditions = "%s, a pool of 10, %d callers"
				.formatted(this.distant.slowDown(this.owner.getBean(JdbcTemplate.class)), CALLERS);
			List<ThroughputChart.Bar> bars = comparison.measure(conditions);
			this.owner.getBean(Peer.class).scheduler.stop();
			for (String file : Objects.requireNonNullElse(arguments.getOptionValues("chart"), List.<String>of())) {
				Files.writeString(Path.of(file), ThroughputChart.draw(conditions, bars));
			}
		}
	}

	/** Afterwards, both sides have a row for each key, and sm has them in memory. */
	private void createCounters() {
		this.jdbc.update("insert into counter select 'key-' || n, 1 from generate_series(0, ?) n", KEYS - 1);
		WithSm sm = this.owner.getBean(WithSm.class);
		Fleet
			.inParallel(10,
					(first) -> IntStream.iterate(first, (n) -> n < KEYS, (n) -> n + 10)
						.forEach((n) -> sm.add("key-" + n)))
			.join();
		this.jdbc.execute("vacuum analyze counter");
	}

	private DoubleSupplier hot(Consumer<String> operation, Effect effect) {
		return calls(CALLERS, 1, operation, effect);
	}

	/** A turn in which each caller repeats an operation, with any of some keys. */
	private DoubleSupplier calls(int callers, int keys, Consumer<String> operation, Effect effect) {
		return () -> {
			clear();
			return rate(effect, () -> Callers.repeat(callers, Integer.MAX_VALUE,
					(number) -> operation.accept("key-" + ThreadLocalRandom.current().nextInt(keys))));
		};
	}

	/** A turn in which each operation has a new request id. */
	private DoubleSupplier callsWithIds(int keys, BiConsumer<String, String> operation) {
		return calls(CALLERS, keys, (key) -> {
			// UUID.randomUUID() would make the callers share one secure generator.
			ThreadLocalRandom random = ThreadLocalRandom.current();
			operation.accept(key, new UUID(random.nextLong(), random.nextLong()).toString());
		}, Effect.REQUEST);
	}

	/** Runs a turn on a database whose commits do not wait for its disk. */
	private DoubleSupplier withoutFlushes(DoubleSupplier turn) {
		return () -> {
			String former = this.jdbc.queryForObject("show fsync", String.class);
			setFsync("off");
			double rate = turn.getAsDouble();
			setFsync(Objects.requireNonNull(former));
			return rate;
		};
	}

	/** Waits for the change, because the server reloads its settings asynchronously. */
	private void setFsync(String value) {
		this.jdbc.execute("alter system set fsync = " + value);
		this.jdbc.execute("select pg_reload_conf()");
		Waits.until("fsync is " + value, PATIENCE,
				() -> value.equals(this.jdbc.queryForObject("show fsync", String.class)));
	}

	/** A turn that handles messages, which are all waiting when the clock starts. */
	private DoubleSupplier backlog(int keys, int each, ObjLongConsumer<String> send, Effect effect) {
		int count = keys * each;
		return () -> {
			clear();
			this.entries.gate = new CompletableFuture<>();
			this.other.getBean(TransactionTemplate.class)
				.executeWithoutResult(
						(status) -> IntStream.range(0, count).forEach((n) -> send.accept("key-" + n / each, n)));
			this.jdbc.execute("vacuum analyze scheduled_tasks");
			Waits.until("the first message is there", PATIENCE, () -> this.entries.gate.getNumberOfDependents() > 0);
			return rate(effect, () -> {
				this.entries.gate.complete(true);
				return count;
			});
		};
	}

	private void clear() {
		this.jdbc.execute("truncate entry, request, sm_receipt, sm_message, scheduled_tasks");
		this.entries.inserted.set(0);
	}

	/**
	 * Times some work until all its entries have committed, and then checks its effect.
	 * @param work returns its number of operations
	 */
	private double rate(Effect effect, LongSupplier work) {
		String sum = "select (select sum(n) from counter) + sum(convert_from(entry_value, 'UTF8')::bigint) from sm_keyed_state";
		long before = count(sum);
		long begun = System.nanoTime();
		long operations = work.getAsLong();
		long entries = (effect == Effect.ENTRY || effect == Effect.BOTH) ? operations : 0;
		Waits.until("all entries have committed", PATIENCE, () -> entries == 0
				|| (this.entries.inserted.get() >= entries && count("select count(*) from entry") >= entries));
		double rate = operations * 1e9 / (System.nanoTime() - begun);
		check(sum, before + ((effect != Effect.ENTRY) ? operations : 0));
		check("select count(*) from entry", entries);
		check("select count(distinct (id, n)) from entry", entries);
		check("select count(*) from sm_message", (effect == Effect.TIMER) ? operations : 0);
		check("select count(*) from scheduled_tasks", 0);
		check("select (select count(answer) from request) + count(*) from sm_receipt",
				(effect == Effect.REQUEST) ? operations : 0);
		return rate;
	}

	private void check(String query, long expected) {
		long actual = count(query);
		Assert.state(actual == expected, () -> "'" + query + "' gave " + actual + " instead of " + expected);
	}

	private long count(String query) {
		return Objects.requireNonNull(this.jdbc.queryForObject(query, Long.class));
	}

	private static ConfigurableApplicationContext start(String url, boolean owns) {
		return SpringApplication.run(ThroughputApplication.class, "--spring.main.web-application-type=none",
				"--spring.application.name=throughput", "--spring.datasource.url=" + url,
				"--sm.jdbc.initialize-schema=always", "--sm.peers.port=0", "--server.address=127.0.0.1",
				// two are kept for the idle inboxes, so the busy one gets a lone inbox's
				// seven
				"--sm.messages.concurrency=9", "--sm.participant.enabled=" + owns, "--spring.main.banner-mode=off",
				"--logging.level.root=warn");
	}

	/** What one operation leaves in the database. */
	private enum Effect {

		/** A counter is one higher. */
		COUNTER,

		/** There is one more entry. */
		ENTRY,

		/** A counter is one higher, and there is one more entry. */
		BOTH,

		/** A counter is one higher, and one more answer is stored under its id. */
		REQUEST,

		/** A counter is one higher, and one more timer waits. */
		TIMER

	}

}
