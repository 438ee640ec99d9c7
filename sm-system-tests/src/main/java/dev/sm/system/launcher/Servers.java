package dev.sm.system.launcher;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

import org.springframework.util.FileSystemUtils;

/**
 * Servers on loopback with a temporary directory. Closing it, or the end of this JVM,
 * ends them and deletes it.
 */
public final class Servers implements AutoCloseable {

	private final Path directory;

	private final Map<Integer, ServerProcess> processes = new ConcurrentHashMap<>();

	private final List<Database> databases = new CopyOnWriteArrayList<>();

	public Servers() {
		try {
			this.directory = Files.createTempDirectory("sm-servers-");
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		Runtime.getRuntime().addShutdownHook(new Thread(this::close));
	}

	/** Where their logs and data are, until all is closed. */
	public Path directory() {
		return this.directory;
	}

	/**
	 * Starts a PostgreSQL, and tells its JDBC URL.
	 * @param settings such as {@code max_connections = 200}
	 */
	public String postgreSql(String... settings) {
		Database database = Database.of(Database.Product.POSTGRESQL, this.directory);
		this.databases.add(database);
		database.start();
		if (settings.length > 0) {
			List.of(settings).forEach((setting) -> database.administrator().execute("alter system set " + setting));
			// some settings are read only at the start
			database.crash();
			database.start();
		}
		return database.url();
	}

	/** Starts an etcd with one member, and tells its address. */
	public String etcd() {
		int port = Ports.free();
		String client = "http://127.0.0.1:" + port;
		String peer = "http://127.0.0.1:" + Ports.free();
		start(port, List.of("etcd", "--name", "e", "--data-dir", this.directory.resolve("etcd").toString(),
				"--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer,
				"--initial-advertise-peer-urls", peer, "--initial-cluster", "e=" + peer, "--log-level", "error"));
		return client;
	}

	/** Starts a Redis server, and tells its port. */
	public int redis(String... more) {
		int port = Ports.free();
		List<String> command = new ArrayList<>(List.of("redis-server", "--port", "" + port, "--bind", "127.0.0.1",
				"--save", "", "--appendonly", "no", "--dir", this.directory.toString()));
		command.addAll(List.of(more));
		start(port, command);
		return port;
	}

	/** Starts a program, and waits until it listens on its port. */
	public void start(int port, List<String> command) {
		ServerProcess process = new ServerProcess("server-" + port, this.directory);
		this.processes.put(port, process);
		process.start(command);
		Ports.awaitOpen(port);
	}

	/** Stops a server, so that it takes nothing from those that are still measured. */
	public void stop(int port) {
		Objects.requireNonNull(this.processes.get(port)).close();
	}

	/** A server of a Redis Cluster refuses commands until it has heard of all others. */
	public static void awaitCluster(int port) {
		Waits.until("the cluster is up at port " + port, Duration.ofMinutes(1),
				() -> Commands.output("redis-cli", "-p", "" + port, "cluster", "info").contains("cluster_state:ok"));
	}

	@Override
	public void close() {
		this.processes.values().forEach(ServerProcess::close);
		this.databases.forEach(Database::close);
		FileSystemUtils.deleteRecursively(this.directory.toFile());
	}

}
