package dev.sm.benchmarks.state;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.task.Task;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import dev.sm.benchmarks.state.BacklogApplication.Kind;
import dev.sm.benchmarks.state.BacklogApplication.Listener;
import dev.sm.benchmarks.state.BacklogApplication.WithSm;
import dev.sm.manager.ShardManager;
import dev.sm.message.RetryLaterException;
import dev.sm.routing.ShardRouter;
import dev.sm.system.launcher.Fleet;
import dev.sm.system.launcher.Servers;
import dev.sm.system.launcher.Waits;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;
import org.springframework.web.client.RestClient;

/**
 * Measures what a backlog of messages or timers costs, and how fast it is cleared. Each
 * case has a new PostgreSQL and new instances, which all run in this JVM.
 * <p>
 * No case analyzes or vacuums sm's tables after it has filled them. Nobody does so in
 * production, and it would hide the plans that were made for an empty table.
 */
public final class BacklogBenchmark implements AutoCloseable {

	private static final String ALL_BUFFERS = "select sum(shared_blks_hit + shared_blks_read) from pg_stat_statements";

	/** The gauges search the same index as polls, but only they read {@code due_at}. */
	private static final String POLL_BUFFERS = ALL_BUFFERS + " where query ~ 'shard_count >' and query !~ 'due_at'";

	/** Only the first statement of a poll has parts for several inboxes. */
	private static final String POLLS = """
			select sum(calls) from pg_stat_statements
			where query ~ 'shard_count >.*union all.*union all' and query !~ 'due_at'""";

	private static final String INSERT_TASKS = """
			insert into scheduled_tasks (task_name, task_instance, execution_time, picked, version)
			select 'work', n, now(), false, 1 from generate_series(1, ?) n""";

	/** The threads of each side, for work without a transaction. */
	private static final int LISTENERS = 16;

	/** The threads of each side, for work in a transaction. */
	private static final int TRANSACTIONS = 7;

	private static final Duration WARM_UP = Duration.ofSeconds(6);

	private static final int TURNS = 3;

	private static final Duration PATIENCE = Duration.ofMinutes(10);

	private final String name;

	private final String url;

	private final DistantDatabase distant;

	/** Does not go through the proxy. */
	private final JdbcTemplate jdbc;

	private final List<ConfigurableApplicationContext> instances = new ArrayList<>();

	private final AtomicLong deliveries = new AtomicLong();

	/** Listeners and tasks wait for it, so that a backlog can be sent first. */
	private volatile CompletableFuture<Boolean> gate = CompletableFuture.completedFuture(true);

	private volatile Listener work = (key, count) -> {
	};

	private BacklogBenchmark(String name, String url) throws IOException {
		this.name = name;
		this.url = url;
		this.distant = new DistantDatabase(url);
		this.jdbc = new JdbcTemplate(new SingleConnectionDataSource(url, true));
		this.jdbc.execute("create extension pg_stat_statements");
		this.jdbc.execute(MessageApplication.TABLES);
		this.jdbc.execute(ThroughputApplication.TABLES);
	}

	/**
	 * Runs the benchmark. The exit code is 1 if a case fails, or a count is wrong.
	 * @param args the names of the cases, or none for all
	 */
	public static void main(String[] args) {
		Map<String, Consumer<BacklogBenchmark>> cases = new LinkedHashMap<>();
		cases.put("burst", BacklogBenchmark::burst);
		cases.put("foreign", BacklogBenchmark::foreign);
		cases.put("postponed", BacklogBenchmark::postponed);
		cases.put("at-least-once", BacklogBenchmark::atLeastOnce);
		cases.put("transactional", BacklogBenchmark::transactional);
		cases.put("timers", BacklogBenchmark::timers);
		Assert.isTrue(cases.keySet().containsAll(List.of(args)), () -> "The cases are " + cases.keySet());
		int exitCode = 0;
		for (String name : (args.length > 0) ? List.of(args) : cases.keySet()) {
			try (Servers servers = new Servers();
					BacklogBenchmark benchmark = new BacklogBenchmark(name, servers
						.postgreSql("shared_preload_libraries = pg_stat_statements", "max_connections = 200"))) {
				Objects.requireNonNull(cases.get(name)).accept(benchmark);
			}
			catch (IOException | RuntimeException ex) {
				ex.printStackTrace(System.out);
				exitCode = 1;
			}
		}
		System.exit(exitCode);
	}

	/**
	 * While listeners keep up, autovacuum finds the table empty, and connections keep
	 * plans for that. This case imitates such a visit, and allows no other during the
	 * burst.
	 */
	private void burst() {
		start(3, this.url, WebApplicationType.NONE);
		this.jdbc.execute("alter table sm_message set (autovacuum_enabled = false)");
		messageRate(Kind.AT_LEAST_ONCE, 90);
		this.jdbc.execute("vacuum analyze sm_message");
		for (int round = 0; round < 40; round++) {
			messageRate(Kind.AT_LEAST_ONCE, 30);
		}
		double rate = rate(30_000, () -> {
			send(Kind.AT_LEAST_ONCE, 30_000);
			this.jdbc.execute("select pg_stat_statements_reset()");
		});
		printAtMost(number(ALL_BUFFERS) / 30_000.0, 30, "buffers for each message, at %,.0f a second".formatted(rate));
	}

	/** The first instance has all timers, and its listeners hang. */
	private void foreign() {
		start(10, this.url, WebApplicationType.NONE);
		this.gate = new CompletableFuture<>();
		List<String> keys = Stream.iterate(0, (n) -> n + 1)
			.map((n) -> "key-" + n)
			.filter(bean(ShardRouter.class)::isOwner)
			.limit(50_000)
			.toList();
		bean(WithSm.class).setDueTimers(keys.get(0), Kind.AT_LEAST_ONCE, keys, 1);
		awaitFirstDelivery();
		this.jdbc.execute("select pg_stat_statements_reset()");
		Waits.sleep(10_000);
		long polls = number(POLLS);
		printAtMost((double) number(POLL_BUFFERS) / polls, 100, "buffers for each of " + polls + " polls");
	}

	private void postponed() {
		start(2, this.url, WebApplicationType.SERVLET);
		RestClient endpoint = RestClient.create(this.instances.get(0)
			.getEnvironment()
			.resolveRequiredPlaceholders("http://127.0.0.1:${local.server.port}/actuator/inboxes"));
		Runnable request = () -> endpoint.get().retrieve().body(String.class);
		// the first request also initializes Spring MVC
		request.run();
		this.work = (key, count) -> {
			throw new RetryLaterException(Duration.ofHours(1));
		};
		send(Kind.AT_LEAST_ONCE, 100_000);
		Waits.until("all keys are postponed", PATIENCE, () -> this.deliveries.get() >= 100_000);
		send(Kind.AT_LEAST_ONCE, 20_000);
		printAtMost(DoubleStream.generate(() -> seconds(request)).limit(TURNS).max().orElseThrow(), 1,
				"seconds for the slowest of " + TURNS + " requests");
	}

	private void atLeastOnce() {
		start(1, this.distant.url(), WebApplicationType.NONE);
		Task<Void> task = Tasks.oneTime("work").execute((instance, context) -> handle(instance.getId(), 1));
		DoubleSupplier sm = () -> messageRate(Kind.AT_LEAST_ONCE, 10_000);
		DoubleSupplier peer = () -> taskRate(task, LISTENERS, 6000);
		warmUpAndSlowDown(sm, peer);
		printRatio(takeTurns(sm, peer), 1.5, "an empty listener");
		this.work = (key, count) -> Waits.sleep(20);
		printRatio(takeTurns(() -> messageRate(Kind.AT_LEAST_ONCE, 1600), () -> taskRate(task, LISTENERS, 1600)), 1,
				"a listener of 20 ms");
	}

	/** A task removes itself in the transaction of its work, as a message does. */
	private void transactional() {
		start(1, this.distant.url(), WebApplicationType.NONE);
		JdbcTemplate pool = bean(JdbcTemplate.class);
		TransactionTemplate transactions = bean(TransactionTemplate.class);
		this.work = (key, count) -> pool.update("insert into entry values (?, 0)", key);
		Task<Void> task = Tasks.custom("work", Void.class).execute((instance, context) -> {
			transactions.executeWithoutResult((status) -> {
				handle(instance.getId(), 1);
				pool.update("delete from scheduled_tasks where task_name = 'work' and task_instance = ?",
						instance.getId());
			});
			return (complete, operations) -> {
			};
		});
		DoubleSupplier sm = () -> messageRate(Kind.TRANSACTIONAL, 2000);
		DoubleSupplier peer = () -> taskRate(task, TRANSACTIONS, 2000);
		warmUpAndSlowDown(sm, peer);
		printRatio(takeTurns(sm, peer), 0.75, "an insert");
		check("select count(*) from entry", this.deliveries.get());
	}

	private void timers() {
		start(1, this.distant.url(), WebApplicationType.NONE);
		this.work = bean(WithSm.class)::add;
		DoubleSupplier batched = () -> timerRate(Kind.BATCHED, 3000);
		DoubleSupplier single = () -> timerRate(Kind.TRANSACTIONAL, 100);
		warmUpAndSlowDown(batched, single);
		Rates rates = takeTurns(batched, single);
		printAtLeast(rates.first(), 600, "timers a second in batches, %.1f times the %.0f of a transactional inbox"
			.formatted(rates.ratio(), rates.second()));
		check("select convert_from(entry_value, 'UTF8')::bigint from sm_keyed_state", this.deliveries.get());
	}

	/** The database is near at first, so the JIT sees many deliveries in a short time. */
	private void warmUpAndSlowDown(DoubleSupplier first, DoubleSupplier second) {
		for (long begun = System.nanoTime(); System.nanoTime() - begun < WARM_UP.toNanos();) {
			turn(first, second);
		}
		System.out.printf("%-14s %s%n", this.name, this.distant.slowDown(bean(JdbcTemplate.class)));
	}

	/** Returns the turn with the median ratio. */
	private static Rates takeTurns(DoubleSupplier first, DoubleSupplier second) {
		return Stream.generate(() -> turn(first, second))
			.limit(TURNS)
			.sorted(Comparator.comparingDouble(Rates::ratio))
			.toList()
			.get(TURNS / 2);
	}

	private static Rates turn(DoubleSupplier first, DoubleSupplier second) {
		return new Rates(first.getAsDouble(), second.getAsDouble());
	}

	private double messageRate(Kind inbox, int count) {
		return rate(count, () -> send(inbox, count));
	}

	private double timerRate(Kind inbox, int count) {
		return rate(count, () -> bean(WithSm.class).setDueTimers("sender", inbox, List.of("sale"), count));
	}

	private double taskRate(Task<Void> task, int threads, int count) {
		Scheduler scheduler = Scheduler.create(bean(DataSource.class), task)
			.threads(threads)
			.pollUsingLockAndFetch(4, 20)
			.pollingInterval(Duration.ofMillis(200))
			.build();
		try {
			return rate(count, () -> {
				this.jdbc.update(INSERT_TASKS, count);
				this.jdbc.execute("vacuum analyze scheduled_tasks");
				scheduler.start();
			});
		}
		finally {
			scheduler.stop();
		}
	}

	/**
	 * Returns the deliveries a second, from a full backlog until its last row is gone.
	 */
	private double rate(int count, Runnable fill) {
		long before = this.deliveries.get();
		this.gate = new CompletableFuture<>();
		fill.run();
		awaitFirstDelivery();
		double seconds = seconds(() -> {
			this.gate.complete(true);
			Waits.until("the backlog is cleared", PATIENCE, () -> this.deliveries.get() - before >= count
					&& number("select count(*) + (select count(*) from scheduled_tasks) from sm_message") == 0);
		});
		long delivered = this.deliveries.get() - before;
		Assert.state(delivered == count, () -> "There were " + delivered + " deliveries instead of " + count);
		return count / seconds;
	}

	private void handle(String key, int count) {
		this.gate.join();
		this.deliveries.addAndGet(count);
		this.work.handle(key, count);
	}

	private void awaitFirstDelivery() {
		Waits.until("the first delivery has begun", PATIENCE, () -> this.gate.getNumberOfDependents() > 0);
	}

	private void send(Kind inbox, int count) {
		bean(WithSm.class).send("sender", inbox, count);
	}

	/** Starts instances, and waits until the shards are spread evenly. */
	private void start(int count, String url, WebApplicationType web) {
		Listener listener = this::handle;
		for (int n = 0; n < count; n++) {
			this.instances.add(new SpringApplicationBuilder(BacklogApplication.class).web(web)
				.initializers((context) -> context.getBeanFactory().registerSingleton("listener", listener))
				.run("--spring.application.name=backlog", "--spring.datasource.url=" + url,
						"--sm.calls.timeout=" + PATIENCE, "--sm.jdbc.initialize-schema=always", "--sm.peers.port=0",
						"--server.address=127.0.0.1", "--server.port=0",
						"--management.endpoints.web.exposure.include=inboxes",
						"--sm.messages.inboxes.mails.concurrency=" + LISTENERS,
						"--sm.messages.inboxes.orders.concurrency=" + TRANSACTIONS, "--spring.main.banner-mode=off",
						"--logging.level.root=warn"));
		}
		Waits.until("the shards are spread evenly", PATIENCE, () -> {
			IntSummaryStatistics held = this.instances.stream()
				.mapToInt((each) -> each.getBean(ShardManager.class).held().size())
				.summaryStatistics();
			return held.getSum() == bean(ShardManager.class).fixedShards().orElse(-1)
					&& held.getMax() - held.getMin() <= 1;
		});
	}

	private <T> T bean(Class<T> type) {
		return this.instances.get(0).getBean(type);
	}

	private void check(String query, long expected) {
		long actual = number(query);
		Assert.state(actual == expected, () -> "'" + query + "' gave " + actual + " instead of " + expected);
	}

	private long number(String query) {
		return Objects.requireNonNull(this.jdbc.queryForObject(query, Long.class),
				() -> "'" + query + "' found nothing");
	}

	private static double seconds(Runnable action) {
		long begun = System.nanoTime();
		action.run();
		return (System.nanoTime() - begun) / 1e9;
	}

	private void printRatio(Rates rates, double goal, String listener) {
		printAtLeast(rates.ratio(), goal, "of db-scheduler with %s: %,.0f against %,.0f a second".formatted(listener,
				rates.first(), rates.second()));
	}

	private void printAtLeast(double figure, double goal, String what) {
		print(figure, what, "at least " + goal, figure >= goal);
	}

	private void printAtMost(double figure, double goal, String what) {
		print(figure, what, "at most " + goal, figure <= goal);
	}

	private void print(double figure, String what, String goal, boolean met) {
		System.out.printf("%-14s %,.2f %s; goal: %s%s%n", this.name, figure, what, goal, met ? "" : ", missed");
	}

	@Override
	public void close() {
		this.gate.complete(true);
		Fleet.inParallel(this.instances.size(), (n) -> this.instances.get(n).close()).join();
	}

	/** The deliveries a second of the two sides of a comparison. */
	private record Rates(double first, double second) {

		double ratio() {
			return this.first / this.second;
		}

	}

}
