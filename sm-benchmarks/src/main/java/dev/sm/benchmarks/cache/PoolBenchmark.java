package dev.sm.benchmarks.cache;

import java.util.List;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.system.launcher.Database;
import dev.sm.system.launcher.Database.Product;
import dev.sm.system.launcher.Servers;

import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Times hits, misses and writes of a pool, with small and large values. Redis nodes run
 * beside Spring Data Redis, and a database node beside hand-written SQL.
 */
public final class PoolBenchmark {

	private static final int TURNS = 5;

	private static final long TURN_NANOS = 300_000_000;

	private static final int CONNECTIONS = 10;

	private static final List<String> SETTINGS = List.of("sm.cache.pools.default.timeout=20s",
			"sm.cache.jdbc.initialize-schema=always", "sm.cache.jdbc.connections=" + CONNECTIONS);

	private PoolBenchmark() {
	}

	/**
	 * Runs it.
	 * @param args the kinds of node: {@code redis}, {@code postgresql} and
	 * {@code mariadb} (all)
	 */
	public static void main(String[] args) {
		LoggingSystem.get(PoolBenchmark.class.getClassLoader())
			.setLogLevel(LoggingSystem.ROOT_LOGGER_NAME, LogLevel.WARN);
		for (String kind : (args.length > 0) ? List.of(args) : List.of("redis", "postgresql", "mariadb")) {
			try (Servers servers = new Servers()) {
				switch (kind) {
					case "redis" -> onRedis(servers);
					case "postgresql" -> onDatabase(Product.POSTGRESQL, servers);
					case "mariadb" -> onDatabase(Product.MARIADB, servers);
					default -> throw new IllegalArgumentException("'" + kind + "' is not redis, postgresql or mariadb");
				}
			}
		}
		System.exit(0);
	}

	private static void onRedis(Servers servers) {
		List<String> urls = Stream.generate(() -> "redis://127.0.0.1:" + servers.redis()).limit(3).toList();
		LettuceConnectionFactory server = new LettuceConnectionFactory("127.0.0.1", servers.redis());
		server.start();
		try (PoolOfSm pool = new PoolOfSm(urls, SETTINGS)) {
			run("Redis", new RedisComparisons(pool.template(), server).all());
		}
		finally {
			server.destroy();
		}
	}

	private static void onDatabase(Product product, Servers servers) {
		try (Database database = Database.of(product, servers.directory())) {
			database.start();
			try (HikariDataSource connections = new HikariDataSource();
					PoolOfSm pool = new PoolOfSm(List.of(database.url()), SETTINGS)) {
				connections.setJdbcUrl(database.url());
				connections.setMaximumPoolSize(CONNECTIONS);
				CacheTable table = new CacheTable(connections, product == Product.POSTGRESQL);
				run(product.name(), ValueComparisons.of(pool.template(), table::read, table::write).toList());
			}
		}
	}

	private static void run(String title, List<Comparison> comparisons) {
		System.out.printf("%n| %s | sm, per second | peer, per second | ratio |%n|---|---:|---:|---:|%n", title);
		comparisons.forEach((comparison) -> comparison.run(TURNS, TURN_NANOS));
	}

}
