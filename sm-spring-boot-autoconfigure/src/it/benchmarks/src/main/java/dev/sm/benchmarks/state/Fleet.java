package dev.sm.benchmarks.state;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.benchmarks.chaos.Database;
import dev.sm.benchmarks.chaos.Waits;

import org.springframework.http.HttpMethod;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.Assert;
import org.springframework.util.FileSystemUtils;

/**
 * Three processes of a web application with one database, and the faults that can hit
 * them. It knows nothing of what the application does. Clients see it as through a load
 * balancer, and may be many threads. One thread causes the faults, each of which returns
 * when all instances are ready again.
 */
final class Fleet implements AutoCloseable {

	/** A delay of the database at which the updates of a hot key meet. */
	static final Duration DISTANT = Duration.ofMillis(2);

	private static final Duration SESSION_TTL = Duration.ofSeconds(5);

	/** Short, so that clients go on to the next owner while the last one is frozen. */
	private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);

	private static final Duration PATIENCE = Duration.ofMinutes(2);

	private final HttpClient http = HttpClient.newBuilder()
		.version(HttpClient.Version.HTTP_1_1)
		.executor(Runnable::run)
		.build();

	private final Path directory = Files.createTempDirectory("sm-fleet-");

	private final Map<String, Integer> failures = new ConcurrentHashMap<>();

	private final List<Instant> crashes = new CopyOnWriteArrayList<>();

	private final Instant begun = Instant.now();

	private final Database database;

	private final List<Instance> instances;

	private int shards;

	private volatile boolean starting;

	private volatile boolean passed;

	Fleet(String product, int shards, String... launch) throws IOException {
		this(product, Duration.ZERO, shards, launch);
	}

	/**
	 * @param product {@code postgresql}, {@code mariadb} or {@code mysql}
	 * @param delay added to each answer of the database; with zero, instances connect
	 * without a proxy, and their connections cannot be broken
	 * @param launch the options of the JVM, the main class, and its arguments
	 */
	Fleet(String product, Duration delay, int shards, String... launch) throws IOException {
		this.database = new Database(product, this.directory);
		String url = delay.isZero() ? this.database.url() : this.database.distantUrl(delay);
		this.shards = shards;
		List<String> all = new ArrayList<>(List.of(launch));
		all.addAll(List.of("--spring.application.name=fleet", "--spring.datasource.url=" + url,
				"--sm.jdbc.initialize-schema=always",
				"--sm.coordination.session-ttl=" + SESSION_TTL.toSeconds() + "s"));
		this.instances = IntStream.range(0, 3).mapToObj((id) -> new Instance("i" + id, this.directory, all)).toList();
	}

	/**
	 * Starts the fleet, runs a check, and ends this JVM. If the check fails, the exit
	 * code is 1, and the logs stay.
	 * @param tables statements that create the tables of the application
	 */
	void run(BooleanSupplier check, String... tables) {
		Runtime.getRuntime().addShutdownHook(new Thread(this::close));
		try {
			this.database.start();
			Stream.of(tables).forEach(jdbc()::execute);
			start("three instances were started");
			this.passed = check.getAsBoolean();
		}
		catch (RuntimeException ex) {
			ex.printStackTrace(System.out);
		}
		print("requests that were sent again: " + this.failures);
		print(this.passed ? "PASSED" : "FAILED; the logs are in " + this.directory);
		System.exit(this.passed ? 0 : 1);
	}

	void rollingRestart(int shards) {
		IntStream.range(0, this.instances.size()).forEach((number) -> restart(number, shards));
	}

	void restart(int number, int shards) {
		this.shards = shards;
		this.instances.get(number).stop();
		start(this.instances.get(number) + " was restarted with " + shards + " shards");
	}

	/** Stops all instances at the same time. */
	void stopAll() {
		inParallel(this.instances.size(), (number) -> this.instances.get(number).stop()).join();
		start("all were stopped and started");
	}

	void kill(int number) {
		this.crashes.add(Instant.now());
		this.instances.get(number).kill();
		start(this.instances.get(number) + " was killed and started");
	}

	/** Freezes an instance until others own its shards. */
	void pause(int number) {
		this.crashes.add(Instant.now());
		this.instances.get(number).pause(SESSION_TTL.multipliedBy(2));
		start(this.instances.get(number) + " was paused");
	}

	/** Breaks connections to the database at random points, also in commits. */
	void breakConnections() {
		print(this.database.breakConnections(Duration.ofSeconds(15)) + " connections were broken");
	}

	/** Returns the number of the instance with this participant id. */
	int numberOf(String id) {
		return this.instances.stream().map(Instance::toString).toList().indexOf(id);
	}

	/** When each kill and each pause began. */
	List<Instant> crashes() {
		return List.copyOf(this.crashes);
	}

	/** Clients should slow down meanwhile, or a JVM takes a minute to start. */
	boolean isStarting() {
		return this.starting;
	}

	/**
	 * Slows callers down while an instance starts. They go on at the same moment, so that
	 * their requests still meet.
	 */
	void yieldToStart() {
		if (this.starting) {
			Waits.sleep(1000 - System.currentTimeMillis() % 1000);
		}
	}

	boolean hasLogged(String text) {
		return this.instances.stream().anyMatch((instance) -> instance.hasLogged(text));
	}

	JdbcTemplate jdbc() {
		return new JdbcTemplate(new DriverManagerDataSource(this.database.url()));
	}

	/**
	 * @param rows a table, and perhaps a condition
	 */
	int count(String rows) {
		return Objects.requireNonNull(jdbc().queryForObject("select count(*) from " + rows, Integer.class));
	}

	private void start(String event) {
		this.starting = true;
		this.instances.stream().filter((each) -> !each.running()).forEach((each) -> each.start(this.shards));
		for (Instance instance : this.instances) {
			Waits.until(instance + " is ready", PATIENCE, () -> isReady(instance));
			instance.ready = true;
		}
		this.starting = false;
		print(event);
	}

	private boolean isReady(Instance instance) {
		Assert.state(instance.running(), () -> instance + " has ended");
		try {
			send(instance, HttpMethod.GET, "/actuator/health/readiness");
			return true;
		}
		catch (IOException ex) {
			// each try takes time from the process that starts
			Waits.sleep(100);
			return false;
		}
	}

	/**
	 * Sends a request to any instance that is ready, again and again until it succeeds.
	 */
	String ask(HttpMethod method, String path) {
		for (Instant end = Instant.now().plus(PATIENCE); Instant.now().isBefore(end); Waits.sleep(50)) {
			List<Instance> ready = this.instances.stream().filter((instance) -> instance.ready).toList();
			try {
				if (!ready.isEmpty()) {
					return send(ready.get(ThreadLocalRandom.current().nextInt(ready.size())), method, path);
				}
			}
			catch (IOException ex) {
				this.failures.merge(Objects.toString(ex.getMessage(), ex.toString()), 1, Integer::sum);
			}
		}
		throw new IllegalStateException(path + " was not answered");
	}

	private String send(Instance instance, HttpMethod method, String path) throws IOException {
		HttpRequest request = HttpRequest.newBuilder(instance.address().resolve(path))
			.method(method.name(), HttpRequest.BodyPublishers.noBody())
			.timeout(REQUEST_TIMEOUT)
			.build();
		try {
			HttpResponse<String> answer = this.http.send(request, HttpResponse.BodyHandlers.ofString());
			if (answer.statusCode() != 200) {
				throw new IOException("status " + answer.statusCode());
			}
			return answer.body();
		}
		catch (InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
	}

	/** Runs a task for each number, each on a thread of its own. */
	static CompletableFuture<Void> inParallel(int count, IntConsumer task) {
		return CompletableFuture.allOf(IntStream.range(0, count)
			.mapToObj((id) -> CompletableFuture.runAsync(() -> task.accept(id), (run) -> new Thread(run).start()))
			.toArray(CompletableFuture<?>[]::new));
	}

	void print(String line) {
		System.out.printf("%4d s  %s%n", Duration.between(this.begun, Instant.now()).toSeconds(), line);
	}

	@Override
	public void close() {
		this.instances.forEach(Instance::close);
		this.database.close();
		if (this.passed) {
			FileSystemUtils.deleteRecursively(this.directory.toFile());
		}
	}

}
