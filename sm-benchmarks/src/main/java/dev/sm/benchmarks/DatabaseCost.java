package dev.sm.benchmarks;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.call.ShardKey;
import dev.sm.handler.ShardHandler;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.shard.Shard;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.system.launcher.Servers;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.support.JdbcTransactionManager;

/**
 * Measures what instances ask of the PostgreSQL that they coordinate through: how long a
 * graceful stop takes if it is far away, and how many statements idle instances send. The
 * instances have sm's default settings, and share this JVM. The arguments are the numbers
 * of idle instances.
 */
public final class DatabaseCost {

	private static final int SHARDS = 180;

	private static final Duration ROUND_TRIP = Duration.ofMillis(20);

	private static final Duration WINDOW = Duration.ofSeconds(30);

	private final DatabaseProxy proxy;

	private final String url;

	private DatabaseCost(String url) {
		this.proxy = new DatabaseProxy(url);
		this.url = this.proxy.url();
	}

	public static void main(String[] args) throws Exception {
		try (Servers servers = new Servers()) {
			String url = servers.postgreSql();
			DatabaseCost cost = new DatabaseCost(url);
			cost.stop(true);
			cost.stop(false);
			for (String instances : args) {
				cost.idle(Integer.parseInt(instances));
			}
		}
		System.exit(0);
	}

	/** Stops one of two instances; the first one is the controller. */
	private void stop(boolean first) throws InterruptedException {
		List<ConfigurableApplicationContext> instances = start(Orders.class, 2, "--sm.shards.count=" + SHARDS);
		await(() -> instances.stream().allMatch((instance) -> held(instance) == SHARDS / 2));
		Thread.sleep(2_000);
		ConfigurableApplicationContext leaving = instances.remove(first ? 0 : 1);
		Orders orders = leaving.getBean(Orders.class);
		IntStream.range(0, 4 * SHARDS).parallel().forEach((key) -> orders.place("order-" + key));
		this.proxy.setRoundTrip(ROUND_TRIP);
		long before = this.proxy.statements();
		long start = System.nanoTime();
		leaving.close();
		await(() -> held(instances.get(0)) == SHARDS);
		System.out.printf(Locale.ROOT, "%d shards leave %s in %.1f s, with %d statements, at a round trip of %d ms%n",
				SHARDS / 2, first ? "the controller" : "another instance", (System.nanoTime() - start) / 1e9,
				this.proxy.statements() - before, ROUND_TRIP.toMillis());
		this.proxy.setRoundTrip(Duration.ZERO);
		instances.get(0).close();
	}

	private void idle(int count) throws InterruptedException {
		List<ConfigurableApplicationContext> instances = start(Report.class, count);
		Thread.sleep(10_000);
		long statements = this.proxy.statements();
		long pings = this.proxy.pings();
		Thread.sleep(WINDOW.toMillis());
		System.out.printf(Locale.ROOT, "%d idle instances send %.1f statements a second, and their pools %.1f pings%n",
				count, (this.proxy.statements() - statements) / (double) WINDOW.toSeconds(),
				(this.proxy.pings() - pings) / (double) WINDOW.toSeconds());
		instances.forEach(ConfigurableApplicationContext::close);
	}

	private List<ConfigurableApplicationContext> start(Class<?> bean, int count, String... arguments) {
		String service = "cost-" + System.currentTimeMillis();
		List<ConfigurableApplicationContext> instances = new ArrayList<>();
		for (int number = 1; number <= count; number++) {
			instances.add(new SpringApplicationBuilder(Instance.class, bean).web(WebApplicationType.NONE)
				.properties("spring.main.banner-mode=off", "logging.level.root=warn", "sm.service=" + service,
						"spring.application.name=" + service, "sm.participant.id=p" + number, "sm.peers.port=0",
						"sm.coordination.type=jdbc", "sm.jdbc.initialize-schema=always", "database=" + this.url)
				.run(arguments));
		}
		return instances;
	}

	private static int held(ConfigurableApplicationContext instance) {
		return instance.getBean(ShardManager.class).held().size();
	}

	private static void await(BooleanSupplier condition) throws InterruptedException {
		long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
		while (!condition.getAsBoolean()) {
			if (System.nanoTime() - deadline > 0) {
				throw new IllegalStateException("the shards were not placed within a minute");
			}
			Thread.sleep(10);
		}
	}

	@EnableAutoConfiguration
	static class Instance {

		@Bean
		HikariDataSource dataSource(Environment environment) {
			HikariDataSource dataSource = new HikariDataSource();
			dataSource.setJdbcUrl(environment.getRequiredProperty("database"));
			return dataSource;
		}

		@Bean
		JdbcTransactionManager transactionManager(HikariDataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

	/** Has all that writes to the database when a shard moves. */
	@ShardHandler
	static class Orders {

		private final KeyedState<Integer> totals;

		private final KeyedState<Integer> visits;

		Orders(KeyedStates states) {
			this.totals = states.durable("totals", Integer.class);
			this.visits = states.writeBehind("visits", Integer.class);
		}

		public void place(@ShardKey String order) {
			this.totals.update(order, (total) -> 1);
			this.visits.update(order, (visits) -> 1);
		}

		@ShardScheduled(fixedDelay = 3_000)
		public void poll(Shard shard) {
		}

	}

	static class Report {

		@ShardScheduled(cron = "0 0 3 * * *")
		void send() {
		}

	}

}
