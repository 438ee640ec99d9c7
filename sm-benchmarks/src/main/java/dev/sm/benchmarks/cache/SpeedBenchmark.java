package dev.sm.benchmarks.cache;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

import dev.sm.benchmarks.cache.SpeedTable.Figure;
import dev.sm.system.launcher.Commands;
import dev.sm.system.launcher.Ports;
import dev.sm.system.launcher.Servers;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;

import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;

/**
 * What reading through a pool of three Redis servers costs, beside Lettuce and Jedis by
 * hand and Redis Cluster: one value, by 1 and 16 threads, many in flight, and a hundred
 * in one call. The clients run in this process and take turns, against real servers on
 * loopback.
 */
public final class SpeedBenchmark {

	static final int KEYS = 10_000;

	static final int THREADS = 16;

	private final List<Contender> contenders = new ArrayList<>();

	private final Servers servers = new Servers();

	private SpeedBenchmark() {
	}

	/**
	 * Runs it.
	 * @param args how many turns each has (7), and how long a turn is in milliseconds
	 * (500)
	 */
	public static void main(String[] args) {
		LoggingSystem.get(SpeedBenchmark.class.getClassLoader())
			.setLogLevel(LoggingSystem.ROOT_LOGGER_NAME, LogLevel.WARN);
		int turns = (args.length > 0) ? Integer.parseInt(args[0]) : 7;
		long millis = (args.length > 1) ? Long.parseLong(args[1]) : 500;
		SpeedBenchmark program = new SpeedBenchmark();
		try {
			program.start();
			program.run(turns, millis * 1_000_000);
		}
		finally {
			program.contenders.forEach(Contender::close);
			program.servers.close();
		}
		System.exit(0);
	}

	static List<String> keys() {
		List<String> keys = new ArrayList<>(KEYS);
		for (int i = 0; i < KEYS; i++) {
			keys.add("user:profile:" + i);
		}
		Collections.shuffle(keys, new Random(1));
		return keys;
	}

	/** Every server has every key, so that all may place keys as they like. */
	private void start() {
		List<Integer> ports = List.of(this.servers.redis(), this.servers.redis(), this.servers.redis());
		ports.forEach(this::fill);
		this.contenders.addAll(List.of(new PoolOfSm(ports), new JedisByHand(ports), new LettuceByHand(ports)));
		int cluster = cluster();
		LettuceCluster lettuce = new LettuceCluster(cluster);
		keys().forEach((key) -> lettuce.set(key, value(key)));
		this.contenders.add(lettuce);
	}

	private static String value(String key) {
		return (key + "=").repeat(100).substring(0, 100);
	}

	private void fill(int port) {
		RedisClient client = RedisClient.create(RedisURI.create("127.0.0.1", port));
		try (StatefulRedisConnection<String, String> connection = client.connect()) {
			keys().forEach((key) -> connection.async().set(key, value(key)));
			connection.sync().ping();
		}
		client.shutdown();
	}

	private int cluster() {
		List<String> create = new ArrayList<>(List.of("redis-cli", "--cluster", "create"));
		List<Integer> ports = new ArrayList<>();
		for (int i = 0; i < 3; i++) {
			int port = this.servers.redis("--cluster-enabled", "yes", "--cluster-config-file", "nodes" + i + ".conf",
					"--cluster-port", "" + Ports.free());
			create.add("127.0.0.1:" + port);
			ports.add(port);
		}
		create.addAll(List.of("--cluster-replicas", "0", "--cluster-yes"));
		Commands.run(create.toArray(String[]::new));
		ports.forEach(Servers::awaitCluster);
		return ports.get(0);
	}

	private void run(int turns, long nanos) {
		List<String> keys = keys();
		SpeedTable<Contender> one = new SpeedTable<>("GET, one thread", Figure.P50, this.contenders);
		SpeedTable<Contender> few = new SpeedTable<>("GET, 16 threads", Figure.RATE, this.contenders);
		SpeedTable<Contender> later = new SpeedTable<>("GET without waiting, 256 in flight", Figure.RATE,
				this.contenders.stream().filter(Contender::hasLater).toList());
		SpeedTable<Contender> many = new SpeedTable<>("100 keys per call", Figure.P50, this.contenders);
		for (int turn = -2; turn < turns; turn++) {
			one.turn(turn, (contender) -> Turn.one(contender, keys, nanos));
			few.turn(turn, (contender) -> Turn.threads(contender, keys, nanos, THREADS));
			later.turn(turn, (contender) -> Turn.later(contender, keys, nanos));
			many.turn(turn, (contender) -> Turn.many(contender, keys, nanos));
		}
		List.of(one, few, later, many).forEach((table) -> table.print(LettuceByHand.NAME));
	}

}
