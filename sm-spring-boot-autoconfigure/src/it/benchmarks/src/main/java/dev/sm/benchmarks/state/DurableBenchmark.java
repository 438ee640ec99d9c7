package dev.sm.benchmarks.state;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.benchmarks.chaos.Database;
import dev.sm.benchmarks.chaos.Waits;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.FileSystemUtils;

/**
 * Measures a durable state beside a table with plain columns that is read and updated by
 * hand, on one PostgreSQL and one pool. The ways take turns, and the median counts.
 */
@EnableAutoConfiguration
public class DurableBenchmark {

	private static final List<String> KEYS = IntStream.range(0, 1000).mapToObj((key) -> "account-" + key).toList();

	private static final String SELECT = "select balance, entries from account where id = ?";

	/** Calls, not seconds: the JIT compiler counts calls. */
	private static final int WARM_CALLS = 60_000;

	private static final int WARM_TURNS = 4;

	private static final int TURNS = 9;

	private static final Duration TURN = Duration.ofMillis(400);

	/**
	 * Runs the benchmark.
	 * @param args the numbers of threads to measure with
	 */
	public static void main(String[] args) throws IOException, InterruptedException, ExecutionException {
		Path directory = Files.createTempDirectory("sm-durable-");
		try (Database database = new Database("postgresql", directory)) {
			database.start();
			try (ConfigurableApplicationContext context = SpringApplication.run(DurableBenchmark.class,
					"--spring.main.web-application-type=none", "--spring.application.name=accounts",
					"--spring.datasource.url=" + database.url(), "--sm.coordination.jdbc.initialize-schema=always",
					"--spring.cloud.consul.enabled=false", "--spring.main.banner-mode=off",
					"--logging.level.root=warn")) {
				Map<String, Consumer<String>> ways = ways(context);
				ways.values()
					.forEach((way) -> IntStream.range(0, WARM_CALLS)
						.forEach((call) -> way.accept(KEYS.get(call % KEYS.size()))));
				for (int threads : Stream.of(args).map(Integer::valueOf).toList()) {
					measure(ways, threads);
				}
			}
		}
		FileSystemUtils.deleteRecursively(directory.toFile());
	}

	private static Map<String, Consumer<String>> ways(ConfigurableApplicationContext context) {
		JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
		TransactionTemplate transactions = context.getBean(TransactionTemplate.class);
		KeyedState<Account> accounts = context.getBean(KeyedStates.class).durable("accounts", Account.class);
		jdbc.execute("create table account (id varchar(100) primary key, balance bigint, entries int)");
		for (String key : KEYS) {
			jdbc.update("insert into account values (?, 0, 0)", key);
			Waits.until(key + " is owned", Duration.ofMinutes(1), () -> {
				try {
					return accounts.update(key, (none) -> new Account(0, 0)) != null;
				}
				catch (ShardNotHeldException ex) {
					return false;
				}
			});
		}
		Map<String, Consumer<String>> ways = new LinkedHashMap<>();
		ways.put("update by hand", (key) -> transactions.executeWithoutResult((status) -> {
			Account next = Account.next(select(jdbc, SELECT + " for update", key));
			jdbc.update("update account set balance = ?, entries = ? where id = ?", next.balance(), next.entries(),
					key);
		}));
		ways.put("update", (key) -> accounts.update(key, Account::next));
		ways.put("update in a transaction",
				(key) -> transactions.executeWithoutResult((status) -> accounts.update(key, Account::next)));
		ways.put("read by hand", (key) -> Objects.requireNonNull(select(jdbc, SELECT, key)));
		ways.put("read", (key) -> Objects.requireNonNull(accounts.get(key)));
		return ways;
	}

	private static Account select(JdbcTemplate jdbc, String sql, String key) {
		return jdbc.queryForObject(sql, (row, number) -> new Account(row.getLong(1), row.getInt(2)), key);
	}

	private static void measure(Map<String, Consumer<String>> ways, int threads)
			throws InterruptedException, ExecutionException {
		ExecutorService executor = Executors.newFixedThreadPool(threads);
		Map<String, List<Double>> rates = new LinkedHashMap<>();
		try {
			for (int turn = -WARM_TURNS; turn < TURNS; turn++) {
				for (Map.Entry<String, Consumer<String>> way : ways.entrySet()) {
					double rate = rate(executor, threads, way.getValue());
					if (turn >= 0) {
						rates.computeIfAbsent(way.getKey(), (name) -> new ArrayList<>()).add(rate);
					}
				}
			}
		}
		finally {
			executor.shutdown();
		}
		rates.forEach((way, all) -> {
			List<Double> byHand = rates.getOrDefault(way.startsWith("read") ? "read by hand" : "update by hand", all);
			System.out.printf("%2d threads  %-24s %,12.0f a second %8.2f times%n", threads, way, median(all),
					median(all) / median(byHand));
		});
	}

	private static double rate(ExecutorService executor, int threads, Consumer<String> way)
			throws InterruptedException, ExecutionException {
		long begun = System.nanoTime();
		Callable<Long> caller = () -> {
			long calls = 0;
			for (; System.nanoTime() - begun < TURN.toNanos(); calls++) {
				way.accept(KEYS.get(ThreadLocalRandom.current().nextInt(KEYS.size())));
			}
			return calls;
		};
		long calls = 0;
		for (Future<Long> done : executor.invokeAll(Stream.generate(() -> caller).limit(threads).toList())) {
			calls += done.get();
		}
		return calls * 1e9 / (System.nanoTime() - begun);
	}

	private static double median(List<Double> rates) {
		return rates.stream().sorted().toList().get(rates.size() / 2);
	}

	record Account(long balance, int entries) {

		static Account next(@Nullable Account old) {
			return (old != null) ? new Account(old.balance() + 100, old.entries() + 1) : new Account(100, 1);
		}

	}

}
