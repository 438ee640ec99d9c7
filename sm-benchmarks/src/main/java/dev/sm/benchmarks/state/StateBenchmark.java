package dev.sm.benchmarks.state;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.call.ShardKey;
import dev.sm.routing.ShardRouter;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.system.launcher.Fleet;
import dev.sm.system.launcher.Servers;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.LockModeType;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Measures keyed states beside a table with plain columns that is read and updated by
 * hand, on one PostgreSQL and one pool, first with JDBC and then with JPA. The ways take
 * turns, and the median counts. Each thread uses the keys of one shard.
 */
@EnableAutoConfiguration
@Import(StateBenchmark.Accounts.class)
public class StateBenchmark {

	private static final List<String> KEYS = IntStream.range(0, 4000).mapToObj((key) -> "account-" + key).toList();

	private static final int WARM_TURNS = 10;

	private static final int TURNS = 5;

	private static final Duration TURN = Duration.ofMillis(250);

	/**
	 * Runs the benchmark.
	 * @param args the numbers of threads to measure with
	 */
	public static void main(String[] args) {
		try (Servers servers = new Servers()) {
			String url = servers.postgreSql();
			for (Class<?>[] sources : List.of(new Class<?>[] { StateBenchmark.class },
					new Class<?>[] { StateBenchmark.class, Jpa.class })) {
				try (ConfigurableApplicationContext context = new SpringApplication(sources).run(
						"--spring.main.web-application-type=none", "--spring.application.name=accounts",
						"--spring.datasource.url=" + url, "--sm.jdbc.initialize-schema=always", "--sm.peers.port=0",
						"--spring.main.banner-mode=off", "--logging.level.root=warn")) {
					run(context.getBean(Accounts.class), Stream.of(args).map(Integer::valueOf).toList());
				}
			}
		}
	}

	private static void run(Accounts accounts, List<Integer> threadCounts) {
		accounts.createTable();
		KEYS.forEach(accounts::create);
		rates(accounts, 1, WARM_TURNS);
		for (int threads : threadCounts) {
			Map<Way, Double> rates = rates(accounts, threads, TURNS);
			rates.forEach((way, rate) -> System.out.printf("%-4s %2d threads  %-28s %,12.0f a second %8.2f times%n",
					accounts.technology(), threads, way, rate, rate / Objects.requireNonNull(rates.get(way.peer()))));
		}
	}

	private static Map<Way, Double> rates(Accounts accounts, int threads, int turns) {
		Map<Way, List<Double>> all = new EnumMap<>(Way.class);
		for (int turn = 0; turn < turns; turn++) {
			for (Way way : Way.values()) {
				AtomicLong calls = new AtomicLong();
				long begun = System.nanoTime();
				Fleet.inParallel(threads, (shard) -> calls.addAndGet(switch (way) {
					case UPDATE_BY_HAND, READ_BY_HAND -> accounts.repeat("" + shard, way);
					case WRITE_BEHIND_WITH_ITS_CALL, READ_WITH_ITS_CALL ->
						repeat(accounts.keysOf("" + shard), (key) -> accounts.once(key, way));
					default -> accounts.repeatAtOwner("" + shard, way);
				})).join();
				all.computeIfAbsent(way, (same) -> new ArrayList<>())
					.add(calls.get() * 1e9 / (System.nanoTime() - begun));
			}
		}
		Map<Way, Double> medians = new EnumMap<>(Way.class);
		all.forEach((way, rates) -> medians.put(way, rates.stream().sorted().toList().get(turns / 2)));
		return medians;
	}

	private static long repeat(List<String> keys, Consumer<String> action) {
		long calls = 0;
		for (long begun = System.nanoTime(); System.nanoTime() - begun < TURN.toNanos(); calls++) {
			action.accept(keys.get(ThreadLocalRandom.current().nextInt(keys.size())));
		}
		return calls;
	}

	enum Way {

		UPDATE_BY_HAND, DURABLE, DURABLE_IN_A_TRANSACTION, WRITE_BEHIND, WRITE_BEHIND_WITH_ITS_CALL, READ_BY_HAND, READ,
		READ_WITH_ITS_CALL;

		Way peer() {
			return (compareTo(READ_BY_HAND) < 0) ? UPDATE_BY_HAND : READ_BY_HAND;
		}

	}

	record Account(long amount) {

		static Account next(@Nullable Account old) {
			return new Account((old != null) ? old.amount() + 100 : 0);
		}

	}

	static class Accounts {

		private static final String SELECT = "select amount from posting where id = ?";

		private final Map<String, List<String>> keys = new HashMap<>();

		private final KeyedState<Account> durable;

		private final KeyedState<Account> writeBehind;

		private final ShardRouter router;

		private final JdbcTemplate jdbc;

		private final TransactionTemplate transactions;

		private final @Nullable EntityManager entities;

		Accounts(KeyedStates states, ShardRouter router, JdbcTemplate jdbc, TransactionTemplate transactions,
				@Nullable EntityManagerFactory factory) {
			this.durable = states.durable("durable", Account.class);
			this.writeBehind = states.writeBehind("write-behind", Account.class);
			this.router = router;
			this.jdbc = jdbc;
			this.transactions = transactions;
			this.entities = (factory != null) ? SharedEntityManagerCreator.createSharedEntityManager(factory) : null;
		}

		String technology() {
			return (this.entities != null) ? "JPA" : "JDBC";
		}

		void createTable() {
			this.jdbc.execute("drop table if exists posting");
			this.jdbc.execute(Jpa.TABLE);
		}

		void create(@ShardKey String key) {
			this.jdbc.update("insert into posting values (?, 0)", key);
			this.durable.update(key, Account::next);
			this.keys.computeIfAbsent(this.router.shardFor(key), (shard) -> new ArrayList<>()).add(key);
		}

		List<String> keysOf(String shard) {
			return Objects.requireNonNull(this.keys.get(shard));
		}

		long repeat(String shard, Way way) {
			return StateBenchmark.repeat(keysOf(shard), (key) -> once(key, way));
		}

		/** One call for a whole turn, so that only the state is measured. */
		long repeatAtOwner(@ShardKey(shardId = true) String shard, Way way) {
			return repeat(shard, way);
		}

		void once(@ShardKey String key, Way way) {
			switch (way) {
				case UPDATE_BY_HAND -> this.transactions.executeWithoutResult((status) -> updateByHand(key));
				case DURABLE -> this.durable.update(key, Account::next);
				case DURABLE_IN_A_TRANSACTION ->
					this.transactions.executeWithoutResult((status) -> this.durable.update(key, Account::next));
				case WRITE_BEHIND, WRITE_BEHIND_WITH_ITS_CALL -> this.writeBehind.update(key, Account::next);
				case READ_BY_HAND ->
					Objects.requireNonNull((this.entities != null) ? this.entities.find(Jpa.Posting.class, key)
							: this.jdbc.queryForObject(SELECT, Long.class, key));
				case READ, READ_WITH_ITS_CALL -> Objects.requireNonNull(this.durable.get(key));
			}
		}

		private void updateByHand(String key) {
			if (this.entities != null) {
				this.entities.find(Jpa.Posting.class, key, LockModeType.PESSIMISTIC_WRITE).amount += 100;
			}
			else {
				Long amount = this.jdbc.queryForObject(SELECT + " for update", Long.class, key);
				this.jdbc.update("update posting set amount = ? where id = ?", Objects.requireNonNull(amount) + 100,
						key);
			}
		}

	}

}
