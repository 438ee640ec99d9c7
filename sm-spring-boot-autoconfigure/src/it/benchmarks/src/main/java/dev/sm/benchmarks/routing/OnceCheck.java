package dev.sm.benchmarks.routing;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiPredicate;

import dev.sm.benchmarks.chaos.Database;
import dev.sm.benchmarks.chaos.Waits;
import dev.sm.call.ShardKey;
import dev.sm.manager.ShardManager;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.util.FileSystemUtils;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Makes calls that are not idempotent at three instances on PostgreSQL, while these are
 * paused for longer than their sessions last, killed, and restarted one after the other.
 * Each run appends its number to a file that sm knows nothing of. No call may run twice,
 * none that was "not executed" may run, each success must, and no call may fail in the
 * rolling restart.
 * <p>
 * The argument is the least number of calls. It goes on until each fault has happened.
 */
final class OnceCheck {

	private static final int CLIENTS = 32;

	private static final int SHARDS = 24;

	/** The pace of the clients, so that their calls meet all faults. */
	private static final int PER_SECOND = Integer.getInteger("rate", 750);

	private static final int TTL_SECONDS = 8;

	/** Shorter than a takeover, so that some calls end as "not executed". */
	private static final int TIMEOUT_SECONDS = 5;

	private static final Duration PATIENCE = Duration.ofMinutes(3);

	private final List<WebProcess> running = new CopyOnWriteArrayList<>();

	/** Those to which a load balancer would send requests. */
	private final List<WebProcess> ready = new CopyOnWriteArrayList<>();

	private final Map<Integer, Answer> answers = new ConcurrentHashMap<>();

	private final AtomicInteger numbers = new AtomicInteger();

	/** A phase ends only between calls, so that each call belongs to one. */
	private final ReadWriteLock phaseLock = new ReentrantReadWriteLock(true);

	private final Path ledger;

	private final String database;

	private Phase phase = Phase.CALM;

	private volatile boolean over;

	private OnceCheck(Path ledger, String database) {
		this.ledger = ledger;
		this.database = database;
	}

	public static void main(String[] args) throws Exception {
		Path directory = Files.createTempDirectory("sm-once");
		boolean right;
		try (Database database = new Database("postgresql", directory)) {
			database.start();
			OnceCheck check = new OnceCheck(directory.resolve("ledger"), database.url());
			check.run((args.length > 0) ? Integer.parseInt(args[0]) : 100_000);
			right = check.report();
		}
		finally {
			FileSystemUtils.deleteRecursively(directory);
		}
		System.exit(right ? 0 : 1);
	}

	private void run(int calls) throws Exception {
		ExecutorService threads = Executors.newCachedThreadPool();
		try {
			for (Future<WebProcess> started : threads
				.<WebProcess>invokeAll(List.of(this::start, this::start, this::start))) {
				started.get();
			}
			awaitBalanced();
			long start = System.nanoTime();
			List<Future<?>> clients = new ArrayList<>();
			for (int client = 0; client < CLIENTS; client++) {
				Random random = new Random(client);
				clients.add(threads.submit(() -> send(random, start)));
			}
			for (Phase next : List.of(Phase.PAUSE, Phase.KILL, Phase.PAUSE, Phase.RESTART, Phase.RESTART,
					Phase.RESTART)) {
				Waits.sleep(2000);
				begin(next);
				// a new instance comes last, so that the restarts reach all of them
				inject(next, this.running.get(0));
				awaitBalanced();
				System.out.printf("%3d s: %s, %,d calls%n", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start),
						next, this.answers.size());
			}
			Waits.until("there were " + calls + " calls", PATIENCE.plusSeconds(calls / PER_SECOND),
					() -> this.answers.size() >= calls);
			this.over = true;
			for (Future<?> client : clients) {
				client.get();
			}
		}
		finally {
			this.over = true;
			threads.shutdownNow();
			this.running.forEach(WebProcess::kill);
		}
	}

	private WebProcess start() throws IOException {
		WebProcess instance = WebProcess.start(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m"),
				Application.class, this.database, "--sm.shards.count=" + SHARDS,
				"--sm.coordination.session-ttl=" + TTL_SECONDS + "s", "--sm.calls.timeout=" + TIMEOUT_SECONDS + "s",
				"--logging.level.dev.sm.internal.call=warn", "--once.ledger=" + this.ledger);
		this.running.add(instance);
		Waits.until("an instance is ready", PATIENCE, () -> held(instance) >= 0);
		this.ready.add(instance);
		return instance;
	}

	private void awaitBalanced() {
		Waits.until("each instance has its share", PATIENCE,
				() -> this.running.stream().allMatch((instance) -> held(instance) == SHARDS / 3));
	}

	private static int held(WebProcess instance) {
		Waits.sleep(100);
		try (InputStream in = instance.address().resolve("/held").toURL().openStream()) {
			return Integer.parseInt(new String(in.readAllBytes(), StandardCharsets.US_ASCII));
		}
		catch (IOException ex) {
			return -1;
		}
	}

	private void begin(Phase next) {
		this.phaseLock.writeLock().lock();
		try {
			this.phase = next;
		}
		finally {
			this.phaseLock.writeLock().unlock();
		}
		// the fault is to meet calls that are under way
		Waits.sleep(200);
	}

	private void inject(Phase fault, WebProcess instance) throws Exception {
		if (fault == Phase.PAUSE) {
			instance.signal("STOP");
			this.ready.remove(instance);
			TimeUnit.SECONDS.sleep(TTL_SECONDS + 2L);
			instance.signal("CONT");
			this.ready.add(instance);
			return;
		}
		if (fault == Phase.KILL) {
			instance.kill();
		}
		this.ready.remove(instance);
		instance.close();
		this.running.remove(instance);
		start();
	}

	private void send(Random random, long start) {
		Map<WebProcess, Posts> connections = new HashMap<>();
		while (!this.over) {
			int number = this.numbers.getAndIncrement();
			LockSupport.parkNanos(start + TimeUnit.SECONDS.toNanos(number) / PER_SECOND - System.nanoTime());
			this.phaseLock.readLock().lock();
			try {
				List<WebProcess> choice = List.copyOf(this.ready);
				WebProcess instance = choice.get(random.nextInt(choice.size()));
				Posts posts = connections.get(instance);
				if (posts == null || posts.isClosed()) {
					posts = new Posts(instance.address());
					connections.put(instance, posts);
				}
				this.answers.put(number, new Answer(this.phase, Outcome.of(posts.send(number))));
			}
			catch (ConnectException ex) {
				// no call: a load balancer would choose another instance
			}
			catch (IOException ex) {
				this.answers.put(number, new Answer(this.phase, Outcome.NO_RESPONSE));
			}
			finally {
				this.phaseLock.readLock().unlock();
			}
		}
	}

	private boolean report() throws IOException {
		Map<Integer, Integer> runs = new HashMap<>();
		Files.readAllLines(this.ledger).forEach((line) -> runs.merge(Integer.valueOf(line), 1, Integer::sum));
		Map<String, Integer> rows = new TreeMap<>();
		this.answers.forEach((number, answer) -> rows.merge("%-8s %-13s %-12s".formatted(answer.phase, answer.outcome,
				runs.containsKey(number) ? "ran" : "did not run"), 1, Integer::sum));
		rows.forEach((row, count) -> System.out.printf("%s %,8d%n", row.toLowerCase(Locale.ROOT), count));
		long twice = runs.values().stream().filter((count) -> count > 1).count();
		long denied = count(runs, (answer, ran) -> answer.outcome == Outcome.NOT_EXECUTED && ran);
		long lost = count(runs, (answer, ran) -> answer.outcome == Outcome.SUCCESS && !ran);
		long failed = count(runs, (answer, ran) -> answer.phase == Phase.RESTART && answer.outcome != Outcome.SUCCESS);
		long other = count(runs, (answer, ran) -> answer.outcome == Outcome.OTHER);
		System.out.printf(
				"%,d calls: %d ran twice, %d ran although \"not executed\", %d succeeded but did not run, "
						+ "%d failed in the rolling restart, %d had another status%n",
				this.answers.size(), twice, denied, lost, failed, other);
		if (count(runs, (answer, ran) -> answer.outcome == Outcome.NOT_EXECUTED) == 0) {
			System.out.println("No call was \"not executed\", so this run shows nothing about that outcome");
			return false;
		}
		return twice + denied + lost + failed + other == 0;
	}

	private long count(Map<Integer, Integer> runs, BiPredicate<Answer, Boolean> condition) {
		return this.answers.entrySet()
			.stream()
			.filter((each) -> condition.test(each.getValue(), runs.containsKey(each.getKey())))
			.count();
	}

	private enum Phase {

		CALM, PAUSE, KILL, RESTART

	}

	private enum Outcome {

		SUCCESS, NOT_EXECUTED, UNKNOWN, NO_RESPONSE, OTHER;

		static Outcome of(int status) {
			return switch (status) {
				case 200 -> SUCCESS;
				case 503 -> NOT_EXECUTED;
				case 502 -> UNKNOWN;
				default -> OTHER;
			};
		}

	}

	private record Answer(Phase phase, Outcome outcome) {
	}

	/** One instance. */
	@EnableAutoConfiguration
	@RestController
	static class Application {

		private final OutputStream ledger;

		private final ShardManager manager;

		private final ApplicationAvailability availability;

		Application(@Value("${once.ledger}") String file, ShardManager manager, ApplicationAvailability availability)
				throws IOException {
			this.ledger = new FileOutputStream(file, true);
			this.manager = manager;
			this.availability = availability;
		}

		public static void main(String[] args) {
			SpringApplication.run(Application.class, args);
		}

		/** Appends with one system call, so that a kill loses no entry. */
		@PostMapping("/calls/{key}/{number}")
		String run(@ShardKey @PathVariable int key, @PathVariable int number) throws IOException {
			this.ledger.write((number + "\n").getBytes(StandardCharsets.US_ASCII));
			return "done";
		}

		/** The number of shards, or -1 until this instance is ready. */
		@GetMapping("/held")
		String held() {
			boolean ready = this.availability.getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC;
			return Integer.toString(ready ? this.manager.held().size() : -1);
		}

	}

}
