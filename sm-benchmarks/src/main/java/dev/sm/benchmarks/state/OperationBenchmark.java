package dev.sm.benchmarks.state;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToDoubleFunction;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import dev.sm.benchmarks.state.Accounts.Dataset;
import dev.sm.benchmarks.state.Comparison.Case;
import dev.sm.system.launcher.Database;
import dev.sm.system.launcher.Database.Product;
import dev.sm.system.launcher.Servers;
import dev.sm.system.launcher.Waits;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;

/**
 * Measures each operation of durable states and inboxes beside hand-written SQL, on a
 * distant PostgreSQL or MariaDB. One instance owns all shards, and has the defaults of sm
 * and of the pool. After each turn, the database must have exactly what was done.
 */
public final class OperationBenchmark {

	static final String SERVICE = "operations";

	private static final int CALLERS = 64;

	/** How often in a row the pool must be seen idle before the next turn begins. */
	private static final int IDLE_SAMPLES = 10;

	private final Product product;

	private final AccountsWithSm accounts;

	private final HikariPoolMXBean pool;

	private final AccountTurns sm;

	private final AccountTurns peer;

	private OperationBenchmark(Product product, ApplicationContext context, JdbcTemplate direct) {
		this.product = product;
		this.accounts = context.getBean(AccountsWithSm.class);
		this.pool = context.getBean(HikariDataSource.class).getHikariPoolMXBean();
		this.sm = new AccountTurns(this.accounts, new AccountTables.OfSm(direct, product));
		AccountsWithSql withSql = new AccountsWithSql(context.getBean(JdbcTemplate.class),
				context.getBean(TransactionTemplate.class), product);
		withSql.createTables();
		this.peer = new AccountTurns(withSql, new AccountTables.OfPeer(direct));
	}

	/**
	 * Runs the benchmark. The exit code is 1 if a count is wrong.
	 * @param args {@code postgresql} or {@code mariadb}, and then the names of the cases,
	 * or none for all
	 */
	public static void main(String[] args) throws IOException {
		Assert.isTrue(args.length > 0 && List.of("postgresql", "mariadb").contains(args[0]),
				"The first argument must be postgresql or mariadb");
		Product product = Product.valueOf(args[0].toUpperCase(Locale.ROOT));
		int exitCode = 0;
		try (Servers servers = new Servers(); Database database = Database.of(product, servers.directory())) {
			database.start();
			run(product, database.url(), List.of(args).subList(1, args.length));
		}
		catch (RuntimeException ex) {
			ex.printStackTrace(System.out);
			exitCode = 1;
		}
		System.exit(exitCode);
	}

	private static void run(Product product, String url, List<String> names) throws IOException {
		DistantDatabase distant = new DistantDatabase(url);
		try (SingleConnectionDataSource direct = new SingleConnectionDataSource(url, true);
				ConfigurableApplicationContext context = SpringApplication.run(Application.class,
						"--spring.main.web-application-type=none", "--spring.application.name=" + SERVICE,
						"--spring.datasource.url=" + distant.url(), "--sm.jdbc.initialize-schema=always",
						"--sm.peers.port=0", "--server.address=127.0.0.1", "--spring.main.banner-mode=off",
						"--logging.level.root=warn")) {
			Comparison comparison = new Comparison(
					new OperationBenchmark(product, context, new JdbcTemplate(direct)).cases(), names);
			comparison.warmUp();
			comparison.measure(distant.slowDown(context.getBean(JdbcTemplate.class)) + ", a pool of 10");
		}
	}

	private List<Case> cases() {
		List<Case> cases = new ArrayList<>();
		cases.addAll(inMemory("update", "update", goal(1.8, 2.1), AccountTurns::update));
		cases.addAll(inMemory("id", "with a request id", goal(1.25, 2.3), AccountTurns::updateOnce));
		cases.addAll(inMemory("message", "with a message", goal(1.45, 2.2), AccountTurns::updateAndSend));
		cases.addAll(inMemory("timer", "with a timer", goal(1.7, 0.7), AccountTurns::updateAndSchedule));
		cases.addAll(fresh("new", "new key", goal(1.5, 1.7), AccountTurns::create));
		cases.addAll(fresh("remove", "removal", goal(1.7, 1.6), AccountTurns::remove));
		cases.addAll(fresh("cold-read", "cold read", goal(2.2, 2), AccountTurns::coldRead));
		cases.addAll(fresh("cold-update", "cold update", goal(1.7, 1.6), AccountTurns::coldUpdate));
		cases.add(compare("scan", "scanned accounts", goal(0.6, 0.35), (side) -> side.scan(Dataset.SMALL)));
		cases.add(compare("scan-large", "scanned accounts of 100 kB", 0, (side) -> side.scan(Dataset.LARGE)));
		double bulk = goal(0.25, 0.15);
		cases.add(compare("send-all", "messages, 1,000 in a transaction", bulk, AccountTurns::sendAll));
		cases.add(compare("schedule-all", "timers, 1,000 in a transaction", bulk, AccountTurns::scheduleAll));
		cases
			.add(compare("unschedule-all", "cancellations, 1,000 in a transaction", bulk, AccountTurns::unscheduleAll));
		return cases;
	}

	private double goal(double onPostgreSql, double onMariaDb) {
		return (this.product == Product.POSTGRESQL) ? onPostgreSql : onMariaDb;
	}

	private List<Case> inMemory(String name, String label, double goal, Turn turn) {
		return variants(name, label, goal, turn, Dataset.SMALL, Dataset.LARGE);
	}

	private List<Case> fresh(String name, String label, double goal, Turn turn) {
		return variants(name, label, goal, turn, Dataset.FRESH_SMALL, Dataset.FRESH_LARGE);
	}

	private List<Case> variants(String name, String label, double goal, Turn turn, Dataset small, Dataset large) {
		return List.of(compare(name, label + ", 64 callers", goal, (side) -> turn.run(side, small, CALLERS)),
				compare(name + "-16", label + ", 16 callers", 0, (side) -> turn.run(side, small, 16)),
				compare(name + "-1", label + ", one caller", 0, (side) -> turn.run(side, small, 1)),
				compare(name + "-large", label + ", 64 callers, 100 kB", 0, (side) -> turn.run(side, large, CALLERS)));
	}

	private Case compare(String name, String label, double goal, ToDoubleFunction<AccountTurns> turn) {
		return new Case(name, "Against hand-written SQL", label, goal, () -> withoutDeliveries(turn),
				() -> turn.applyAsDouble(this.peer));
	}

	/**
	 * Runs a turn of sm. The inbox then looks for the messages that the turn has deleted,
	 * and that must not slow the next turn.
	 */
	private double withoutDeliveries(ToDoubleFunction<AccountTurns> turn) {
		CompletableFuture<Boolean> gate = this.accounts.blockListener();
		try {
			return turn.applyAsDouble(this.sm);
		}
		finally {
			gate.complete(true);
			AtomicInteger idle = new AtomicInteger();
			Waits.until("the pool is idle", Duration.ofMinutes(1), () -> idle
				.updateAndGet((samples) -> (this.pool.getActiveConnections() == 0) ? samples + 1 : 0) >= IDLE_SAMPLES);
		}
	}

	@FunctionalInterface
	private interface Turn {

		double run(AccountTurns side, Dataset data, int callers);

	}

	@EnableAutoConfiguration
	@Import(AccountsWithSm.class)
	static class Application {

	}

}
