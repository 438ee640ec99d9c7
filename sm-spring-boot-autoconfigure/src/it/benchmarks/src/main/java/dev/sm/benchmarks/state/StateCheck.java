package dev.sm.benchmarks.state;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.benchmarks.chaos.Ports;
import dev.sm.benchmarks.chaos.ServerProcess;
import dev.sm.benchmarks.chaos.Waits;

import org.springframework.util.FileSystemUtils;

/**
 * Checks that the state of shards survives restarts and faults. The exit code is 1 if an
 * acknowledged write is lost, or if a request fails without a fault.
 */
public final class StateCheck implements AutoCloseable {

	private static final Duration TIMEOUT = Duration.ofMinutes(3);

	private final Options options;

	private final Path directory;

	private final Path store;

	private final ServerProcess etcd;

	private final Fleet fleet;

	private final List<ShardClient> clients;

	private final List<Thread> running = new ArrayList<>();

	private final long begun = System.nanoTime();

	private int answered;

	private int failed;

	private boolean wrong;

	private boolean finished;

	private StateCheck(Options options) throws IOException {
		this.options = options;
		this.directory = Files.createTempDirectory("sm-state-check-");
		this.store = options.store().isEmpty() ? this.directory.resolve("store") : Path.of(options.store());
		this.etcd = new ServerProcess("etcd", this.directory);
		String url = "http://127.0.0.1:" + Ports.free();
		String peer = "http://127.0.0.1:" + Ports.free();
		this.etcd.start(List.of("etcd", "--data-dir", this.directory.resolve("etcd").toString(), "--listen-client-urls",
				url, "--advertise-client-urls", url, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
				"--initial-cluster", "default=" + peer, "--log-level", "warn"));
		this.fleet = new Fleet(IntStream.range(0, options.instances())
			.mapToObj((id) -> new Instance("i" + id, this.directory, options.launch(this.store.toString(), url)))
			.toList(), Duration.ofSeconds(90));
		this.clients = IntStream.range(0, options.shards())
			.mapToObj((shard) -> new ShardClient(shard, options.records(), this.fleet))
			.toList();
		Runtime.getRuntime().addShutdownHook(new Thread(this::close));
	}

	public static void main(String[] args) throws IOException {
		// each request once
		System.setProperty("jdk.httpclient.disableRetryConnect", "true");
		boolean wrong;
		try (StateCheck check = new StateCheck(Options.parse(args))) {
			wrong = check.run();
		}
		System.exit(wrong ? 1 : 0);
	}

	private boolean run() throws IOException {
		start();
		for (ShardClient client : this.clients) {
			client.fill();
		}
		print("%d MB in %d shards on %d instances with a heap of %d MB", this.options.megabytes(),
				this.options.shards(), this.options.instances(), this.options.heap());
		for (String scenario : this.options.scenarios()) {
			switch (scenario) {
				case "rolling" -> rolling();
				case "stop-in-order" -> stop(this.fleet.instances().stream());
				case "stop-at-once" -> stop(this.fleet.instances().parallelStream());
				case "kill-old" -> kill(0, 0);
				case "kill-next" -> kill(0, 1);
				default -> throw new IllegalArgumentException("there is no scenario '" + scenario + "'");
			}
			check(scenario);
		}
		this.finished = true;
		return this.wrong;
	}

	/** One instance after the other, under load. */
	private void rolling() {
		load(true);
		Waits.sleep(5000);
		for (int restart = 0; restart < this.options.restarts(); restart++) {
			Instance instance = this.fleet.instances().get(restart % this.options.instances());
			long begun = System.nanoTime();
			instance.stop();
			long stopped = System.nanoTime();
			start();
			print("%s stopped in %d ms, and had its share again after %d ms", instance, millis(stopped - begun),
					millis(System.nanoTime() - stopped));
		}
		end();
		this.wrong |= this.failed > 0;
	}

	/** All instances, in good order. */
	private void stop(Stream<Instance> instances) {
		long begun = System.nanoTime();
		instances.forEach(Instance::stop);
		long stopped = System.nanoTime();
		start();
		print("all stopped in %d ms, and were back after %d ms", millis(stopped - begun),
				millis(System.nanoTime() - stopped));
	}

	/** One instance hands over its shards, and one is killed meanwhile. */
	private void kill(int stops, int killed) {
		load(true);
		Waits.sleep(5000);
		end();
		awaitSnapshots();
		load(false);
		Instance leaving = this.fleet.instances().get(stops);
		int before = this.fleet.shards(leaving);
		Thread stop = new Thread(leaving::stop);
		stop.start();
		int[] left = { before };
		Waits.until("a shard has moved", TIMEOUT, () -> {
			int now = this.fleet.shards(leaving);
			left[0] = (now >= 0) ? now : left[0];
			return left[0] < before || !leaving.running();
		});
		this.fleet.instances().get(killed).kill();
		print("%s was killed when %s had %d of %d shards", this.fleet.instances().get(killed), leaving, left[0],
				before);
		join(stop);
		start();
		end();
	}

	/**
	 * Waits until each shard was saved after the last write. The first snapshot that ends
	 * may have begun before.
	 */
	private void awaitSnapshots() {
		for (int time = 0; time < 2; time++) {
			Instant since = Instant.now();
			Waits.until("all shards are saved", TIMEOUT, () -> saved(since) == this.options.shards());
		}
	}

	private long saved(Instant since) {
		try (Stream<Path> files = Files.walk(this.store)) {
			return files.filter((file) -> file.getFileName().toString().matches("\\d+"))
				.filter((file) -> file.toFile().lastModified() > since.toEpochMilli())
				.count();
		}
		catch (IOException | UncheckedIOException ex) {
			return 0;
		}
	}

	/** Starts all instances that do not run, and waits until shards are spread evenly. */
	private void start() {
		List<Instance> instances = this.fleet.instances();
		this.fleet.start(this.options.shards());
		int most = (int) Math.ceil(1.1 * this.options.shards() / instances.size());
		Waits.until("shards are spread evenly", TIMEOUT, () -> {
			List<Integer> shares = instances.stream().map(this.fleet::shards).toList();
			return shares.stream().mapToInt(Integer::intValue).sum() == this.options.shards()
					&& shares.stream().allMatch((share) -> share <= most);
		});
	}

	private void load(boolean writes) {
		long pause = TimeUnit.SECONDS.toNanos(this.clients.size()) / this.options.rate();
		for (ShardClient client : this.clients) {
			Thread thread = new Thread(() -> client.run(pause, writes));
			thread.setDaemon(true);
			thread.start();
			this.running.add(thread);
		}
	}

	private void end() {
		this.clients.forEach(ShardClient::end);
		this.running.forEach(StateCheck::join);
		this.running.clear();
		int answered = this.clients.stream().mapToInt(ShardClient::answered).sum();
		int failed = this.clients.stream().mapToInt(ShardClient::failed).sum();
		print("%d requests, %d failed, longest gap of a shard %d ms", answered + failed - this.answered - this.failed,
				failed - this.failed, this.clients.stream().mapToLong(ShardClient::gap).max().orElse(0));
		this.answered = answered;
		this.failed = failed;
	}

	/** Reads everything. */
	private void check(String scenario) {
		this.clients.forEach(ShardClient::check);
		Map<String, Integer> problems = new TreeMap<>();
		this.clients.forEach((client) -> client.problems()
			.forEach((problem, times) -> problems.merge(problem, times, Integer::sum)));
		problems.forEach((problem, times) -> print("%d times %s", times, problem));
		boolean lost = problems.keySet().stream().anyMatch((problem) -> !problem.startsWith("failed"));
		print("%s: %s; heap after collections at most %s MB, resident memory %s MB", scenario,
				lost ? "state is LOST" : "nothing is lost",
				this.fleet.instances().stream().map(Instance::heap).toList(),
				this.fleet.instances().stream().map(Instance::memory).toList());
		this.wrong |= lost;
	}

	private static void join(Thread thread) {
		try {
			thread.join();
		}
		catch (InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
	}

	private static long millis(long nanos) {
		return TimeUnit.NANOSECONDS.toMillis(nanos);
	}

	@SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
	private void print(String format, Object... arguments) {
		System.out.printf("%4d s  %s%n", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - this.begun),
				String.format(format, arguments));
	}

	@Override
	public void close() {
		this.fleet.instances().forEach(Instance::close);
		this.etcd.close();
		if (this.wrong || !this.finished) {
			print("logs are in %s", this.directory);
		}
		else {
			FileSystemUtils.deleteRecursively(this.directory.toFile());
		}
	}

}
