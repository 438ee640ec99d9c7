package dev.sm.benchmarks.cache;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

import dev.sm.benchmarks.cache.SpeedTable.Figure;
import dev.sm.benchmarks.migration.Servers;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;

import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;

/**
 * What reading through a pool of three Redis servers costs, beside everybody else who
 * could read from three: one value, by 1, 16 and 64 threads, many in flight, and a
 * hundred at once. Everything runs in this process, against real servers on loopback;
 * everybody has turns of half a second, one after the other, and the medians of the turns
 * are compared with the goals.
 */
public final class SpeedBenchmark {

	static final int KEYS = 10_000;

	private static final String LETTUCE = "Lettuce by hand";

	private final List<Contender> contenders = new ArrayList<>();

	private final Servers servers = new Servers();

	private SpeedBenchmark() {
	}

	/**
	 * Runs it.
	 * @param args how many turns each has (7), how long a turn is in milliseconds (500),
	 * and anything more for sm, Jedis and Lettuce alone
	 */
	public static void main(String[] args) {
		LoggingSystem.get(SpeedBenchmark.class.getClassLoader())
			.setLogLevel(LoggingSystem.ROOT_LOGGER_NAME, LogLevel.WARN);
		int turns = (args.length > 0) ? Integer.parseInt(args[0]) : 7;
		long millis = (args.length > 1) ? Long.parseLong(args[1]) : 500;
		SpeedBenchmark program = new SpeedBenchmark();
		try {
			program.start(args.length < 3);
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
	private void start(boolean all) {
		List<Integer> ports = List.of(this.servers.redis(), this.servers.redis(), this.servers.redis());
		ports.forEach(this::fill);
		this.contenders
			.addAll(List.of(new PoolOfSm(ports), new JedisByHand(ports), new LettuceByHand(LETTUCE, ports, false)));
		if (!all) {
			return;
		}
		this.contenders.add(SpringTemplates.byHand(ports));
		this.contenders.add(new LettuceByHand("twemproxy, Lettuce", List.of(twemproxy(ports)), true));
		int cluster = cluster();
		LettuceCluster lettuce = new LettuceCluster(cluster);
		keys().forEach((key) -> lettuce.set(key, value(key)));
		this.contenders.add(lettuce);
		this.contenders.add(SpringTemplates.cluster(cluster));
		this.contenders.add(new RedissonByHand(ports));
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

	private int twemproxy(List<Integer> ports) {
		int port = Servers.freePort();
		StringBuilder pool = new StringBuilder("p:\n  listen: 127.0.0.1:" + port
				+ "\n  hash: fnv1a_64\n  distribution: ketama\n  redis: true\n  servers:\n");
		ports.forEach((server) -> pool.append("   - 127.0.0.1:").append(server).append(":1\n"));
		Path file = this.servers.directory().resolve("nutcracker.yml");
		try {
			Files.writeString(file, pool);
		}
		catch (IOException ex) {
			throw new IllegalStateException(ex);
		}
		this.servers.start("nutcracker", List.of("nutcracker", "--conf-file=" + file, "--stats-addr=127.0.0.1",
				"--stats-port=" + Servers.freePort(), "--mbuf-size=16384"));
		Servers.awaitPort(port);
		return port;
	}

	private int cluster() {
		List<String> create = new ArrayList<>(List.of("redis-cli", "--cluster", "create"));
		List<Integer> ports = new ArrayList<>();
		for (int i = 0; i < 3; i++) {
			int port = this.servers.redis("--cluster-enabled", "yes", "--cluster-config-file", "nodes" + i + ".conf",
					"--cluster-port", "" + Servers.freePort());
			create.add("127.0.0.1:" + port);
			ports.add(port);
		}
		create.addAll(List.of("--cluster-replicas", "0", "--cluster-yes"));
		Servers.run(create.toArray(String[]::new));
		ports.forEach(Servers::awaitCluster);
		return ports.get(0);
	}

	private void run(int turns, long nanos) {
		List<String> keys = keys();
		SpeedTable one = new SpeedTable("GET, one thread", Figure.P50, this.contenders);
		SpeedTable few = new SpeedTable("GET, 16 threads", Figure.RATE, this.contenders);
		SpeedTable threads = new SpeedTable("GET, 64 threads", Figure.RATE, this.contenders);
		SpeedTable later = new SpeedTable("GET without waiting, 256 in flight", Figure.RATE,
				this.contenders.stream().filter(Contender::hasLater).toList());
		SpeedTable many = new SpeedTable("100 keys at once", Figure.P50, this.contenders);
		for (int turn = -2; turn < turns; turn++) {
			one.turn(turn, (contender) -> Turn.one(contender, keys, nanos));
			few.turn(turn, (contender) -> Turn.threads(contender, keys, nanos, 16));
			threads.turn(turn, (contender) -> Turn.threads(contender, keys, nanos, Turn.MAX_THREADS));
			later.turn(turn, (contender) -> Turn.later(contender, keys, nanos));
			many.turn(turn, (contender) -> Turn.many(contender, keys, nanos));
		}
		List.of(one, few, threads, later, many).forEach((table) -> table.print(LETTUCE));
		System.out.printf("%nGoals of sm%n%n| | goal | ratios | |%n|---|---|---|---|%n");
		one.printGoal("at most 1.10", (ratio) -> ratio <= 1.10, LETTUCE);
		few.printGoal("level: at least 0.95", (ratio) -> ratio >= 0.95, JedisByHand.NAME, LETTUCE);
		threads.printGoal("above 1.00", (ratio) -> ratio > 1, JedisByHand.NAME, LETTUCE);
		many.printGoal("below 1.00", (ratio) -> ratio < 1, JedisByHand.NAME, LETTUCE);
	}

}
