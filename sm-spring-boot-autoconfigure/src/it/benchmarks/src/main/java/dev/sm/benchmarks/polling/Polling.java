package dev.sm.benchmarks.polling;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.h2.tools.Server;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Compares how schedulers spread one job for each of 300 rows over three instances. The
 * instances are processes that share an H2 server, and ZooKeeper for ElasticJob.
 */
public final class Polling {

	private static final List<Class<?>> POLLERS = List.of(SmPoller.class, ShedLockPoller.class, DbSchedulerPoller.class,
			ElasticJobPoller.class);

	private static final Path SOURCES = Path
		.of("sm-spring-boot-autoconfigure/src/it/benchmarks/src/main/java/dev/sm/benchmarks/polling");

	/** The pollers poll each device so often: 5 s. */
	private static final long ROUND = 5000;

	private static final int ROUNDS = 5;

	private static final String TABLES = """
			create table device as select 'device-' || x as id from system_range(1, 300);
			create table started (instance varchar);
			create table poll (device varchar, instance varchar, at bigint);
			create table shedlock (name varchar(64) primary key, lock_until timestamp, locked_at timestamp,
			locked_by varchar(255));
			create table scheduled_tasks (task_name varchar(100), task_instance varchar(100), task_data blob,
			execution_time timestamp with time zone, picked boolean, picked_by varchar(50),
			last_success timestamp with time zone, last_failure timestamp with time zone, consecutive_failures int,
			last_heartbeat timestamp with time zone, version bigint, priority smallint,
			primary key (task_name, task_instance))""";

	private Polling() {
	}

	public static void main(String[] args) throws Exception {
		Path directory = Files.createTempDirectory("polling");
		NIOServerCnxnFactory zookeeper = new NIOServerCnxnFactory();
		zookeeper.configure(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 60);
		zookeeper.startup(new ZooKeeperServer(directory.toFile(), directory.toFile(), 2000));
		Server database = Server.createTcpServer("-tcpPort", "0", "-ifNotExists", "-baseDir", directory.toString())
			.start();
		List<String> names = List.of(args);
		for (Class<?> poller : POLLERS) {
			if (!names.isEmpty() && !names.contains(poller.getSimpleName())) {
				continue;
			}
			String url = "jdbc:h2:" + database.getURL() + "/./" + poller.getSimpleName();
			JdbcClient jdbc = JdbcClient.create(new DriverManagerDataSource(url, "sa", ""));
			for (String table : TABLES.split(";", 0)) {
				jdbc.sql(table).update();
			}
			List<Process> instances = new ArrayList<>();
			for (int instance = 0; instance < 3; instance++) {
				instances.add(start(poller, directory, "--instance=" + instance, "--spring.datasource.url=" + url,
						"--zookeeper=127.0.0.1:" + zookeeper.getLocalPort()));
			}
			while (jdbc.sql("select count(*) from started").query(Integer.class).single() < instances.size()) {
				Thread.sleep(200);
			}
			Thread.sleep(3 * ROUND);
			long from = System.currentTimeMillis();
			Thread.sleep(ROUNDS * ROUND);
			instances.forEach(Process::destroyForcibly);
			report(poller,
					jdbc.sql("select * from poll where at >= ? and at < ? order by device, at")
						.params(from, from + ROUNDS * ROUND)
						.query(Poll.class)
						.list());
		}
		System.exit(0);
	}

	private static Process start(Class<?> poller, Path directory, String... arguments) throws IOException {
		List<String> command = new ArrayList<>(List.of(
				Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx256m",
				"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", System.getProperty("java.class.path"),
				PollingInstance.class.getName(), poller.getName(), "--spring.datasource.username=sa",
				"--spring.application.name=poller", "--spring.cloud.consul.enabled=false",
				"--sm.enabled=" + (poller == SmPoller.class), "--sm.jdbc.initialize-schema=always"));
		command.addAll(List.of(arguments));
		Path log = directory.resolve(poller.getSimpleName() + ".log");
		return new ProcessBuilder(command).redirectErrorStream(true)
			.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
			.start();
	}

	private static void report(Class<?> poller, List<Poll> polls) throws IOException {
		Map<Long, Map<String, Integer>> rounds = new HashMap<>();
		Map<String, String> last = new HashMap<>();
		int moved = 0;
		for (Poll poll : polls) {
			rounds.computeIfAbsent(poll.at() / ROUND, (round) -> new HashMap<>())
				.merge(poll.instance(), 1, Integer::sum);
			String before = last.put(poll.device(), poll.instance());
			moved += (before != null && !before.equals(poll.instance())) ? 1 : 0;
		}
		int busiest = rounds.values()
			.stream()
			.mapToInt((round) -> round.values().stream().mapToInt(Integer::intValue).max().orElse(0))
			.sum();
		System.out.println(String.format(Locale.ROOT,
				"%s: %d lines, %d devices, %.1f polls of each, %.0f %% by the busiest instance of a round, %.0f %% by another instance than before",
				poller.getSimpleName(), lines(poller), last.size(), (double) polls.size() / last.size(),
				100.0 * busiest / polls.size(), 100.0 * moved / (polls.size() - last.size())));
	}

	/** Counts the lines of a class, without its imports and blank lines. */
	private static long lines(Class<?> poller) throws IOException {
		return Files.readAllLines(SOURCES.resolve(poller.getSimpleName() + ".java"))
			.stream()
			.filter((line) -> !line.isBlank() && !line.startsWith("import ") && !line.startsWith("package "))
			.count();
	}

	private record Poll(String device, String instance, long at) {
	}

}
