package dev.sm.system.ledger;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.system.launcher.Fleet;
import dev.sm.system.launcher.Waits;
import dev.sm.system.ledger.Event.Outcome;
import dev.sm.system.ledger.Event.Repair;
import dev.sm.system.ledger.Notebook.Notes;
import dev.sm.system.ledger.Workshop.Task;
import tools.jackson.databind.JsonNode;

import org.springframework.dao.DataAccessException;
import org.springframework.http.HttpMethod;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Uses and repairs the {@link Workshop} through any instance, until it is closed. One
 * thread updates notebooks, one repairs them, and one looks after the chores.
 */
final class Operators implements AutoCloseable {

	private static final Duration TIMEOUT = Duration.ofSeconds(40);

	private static final String READ_ROW = "select entry_value from sm_keyed_state where state = ? and entry_key = ? and entry_value is not null";

	private static final String CORRECT_ROW = "update sm_keyed_state set entry_value = ? where state = ? and entry_key = ? and entry_value = ?";

	private final AtomicInteger ids = new AtomicInteger();

	private final AtomicInteger wantedCorrections = new AtomicInteger();

	private final Fleet fleet;

	private final JdbcTemplate jdbc;

	private final Journal journal;

	private CompletableFuture<Void> threads = CompletableFuture.completedFuture(null);

	private volatile boolean finished;

	private volatile boolean closed;

	Operators(Cluster cluster, Journal journal) {
		this.fleet = cluster.fleet();
		this.jdbc = cluster.jdbcThroughProxy();
		this.journal = journal;
	}

	void start() {
		List<Runnable> work = List.of(() -> repeat(100, this::append), () -> repeat(300, this::repairNotebook),
				() -> repeat(1000, this::tendChores));
		this.threads = Fleet.inParallel(work.size(), (thread) -> work.get(thread).run());
	}

	/**
	 * Asks for corrections by SQL. They come only on request, because their reload clears
	 * the memory of all owners, and would hide what a fault has left there.
	 */
	void correct(int times) {
		this.wantedCorrections.set(times);
	}

	/**
	 * Makes the last corrections. From then on it sends no chores, but still discards.
	 */
	void finish() {
		this.finished = true;
		correct(6);
		Waits.isTrue(TIMEOUT, () -> this.threads.isDone() || this.wantedCorrections.get() <= 0);
	}

	private void repeat(int meanMillis, Runnable round) {
		while (!this.closed) {
			// the start of an instance needs the processors
			Waits.sleep(random(2 * meanMillis) * (this.fleet.allReady() ? 1L : 3L));
			round.run();
		}
	}

	/** Updates and repairs go to the same notebook for a second, so that they meet. */
	private static Notebook currentNotebook() {
		return Notebook.values()[Math.floorMod(Journal.now() / 1000, Notebook.values().length)];
	}

	private void append() {
		record(Step.APPEND, currentNotebook().name(), (task, seen) -> post("/workshop", task));
	}

	private void repairNotebook() {
		Notebook notebook = currentNotebook();
		if (notebook.isDurable() && this.wantedCorrections.get() > 0) {
			record(Step.CORRECT, notebook.name(), this::correctBySql);
			return;
		}
		Step step = List.of(Step.SET, Step.SET, Step.SET, Step.REMOVE, Step.SET_UNREADABLE).get(random(5));
		record(step, notebook.name(), (task, seen) -> {
			long version = read(notebook, seen);
			Notes next = new Notes(seen).with(task.id());
			Object value = (step == Step.SET_UNREADABLE) ? Map.of("ids", next.ids(), "typo", 1) : next;
			return post("/actuator/keys",
					Map.of("action", (step == Step.REMOVE) ? "remove" : "set", "state", notebook.state(), "key",
							task.key(), "value", Journal.JSON.writeValueAsString(value), "version", version));
		});
	}

	private Outcome correctBySql(Task task, List<Integer> seen) throws IOException {
		Notebook notebook = Notebook.valueOf(task.key());
		byte[] key = task.key().getBytes(StandardCharsets.UTF_8);
		byte[] old = this.jdbc.queryForObject(READ_ROW, byte[].class, notebook.state(), key);
		byte[] next = Journal.JSON.writeValueAsBytes(Journal.JSON.readValue(old, Notes.class).with(task.id()));
		if (this.jdbc.update(CORRECT_ROW, next, notebook.state(), key, old) == 0) {
			return Outcome.DECLINED;
		}
		if (post("/actuator/keys", Map.of("action", "reload", "state", notebook.state())) != Outcome.CONFIRMED) {
			return Outcome.OUTCOME_UNKNOWN;
		}
		read(notebook, seen);
		this.wantedCorrections.decrementAndGet();
		return Outcome.CONFIRMED;
	}

	/** Adds a notebook's ids to a list, and returns its version. */
	private long read(Notebook notebook, List<Integer> seen) throws IOException {
		JsonNode state = get("/actuator/keys?key=" + notebook).path("states").path(notebook.state());
		if (state.isMissingNode()) {
			throw new IOException("The owner gave no values");
		}
		if (state.hasNonNull("value")) {
			seen.addAll(Journal.JSON.readValue(state.get("value").asString(), Notes.class).ids());
		}
		return state.get("version").asLong();
	}

	private void tendChores() {
		if (!this.finished) {
			String prefix = "chore" + this.ids.incrementAndGet() + "-";
			for (int i = 0; i < 4; i++) {
				Step step = List.of(Step.SEND, Step.SEND_FLAKY, Step.SEND_POISON).get(random(3));
				record(step, prefix + random(3), (task, seen) -> post("/workshop", task));
			}
			record(Step.CANCEL, prefix + "timer", (task, seen) -> scheduleAndCancel(task));
		}
		record(Step.RETRY, "chores", (task, seen) -> changeFailures("retry", "all", true));
		record(Step.DISCARD, "chores", (task, seen) -> discardPoison());
	}

	private Outcome scheduleAndCancel(Task task) throws IOException {
		if (post("/workshop", task) != Outcome.CONFIRMED) {
			return Outcome.OUTCOME_UNKNOWN;
		}
		Waits.sleep(random(60));
		return post("/actuator/keys", Map.of("action", "cancel", "inbox", "chores", "key", task.key(), "timer", ""));
	}

	private Outcome discardPoison() throws IOException {
		for (JsonNode group : get("/actuator/inboxes").findParents("group")) {
			if (group.get("error").asString().endsWith("status 404")) {
				return changeFailures("discard", "group", group.get("group").asString());
			}
		}
		return Outcome.DECLINED;
	}

	private Outcome changeFailures(String action, String selector, Object value) throws IOException {
		String request = Journal.JSON.writeValueAsString(Map.of("action", action, "inbox", "chores", selector, value));
		HttpResponse<String> answer = this.fleet.post("/actuator/inboxes", request, TIMEOUT);
		Outcome outcome = outcomeOf(answer);
		return (outcome == Outcome.CONFIRMED && Journal.JSON.readTree(answer.body()).get("count").asLong() == 0)
				? Outcome.DECLINED : outcome;
	}

	private JsonNode get(String path) throws IOException {
		return Journal.JSON.readTree(this.fleet.send(HttpMethod.GET, path, TIMEOUT));
	}

	private Outcome post(String path, Object body) throws IOException {
		return outcomeOf(this.fleet.post(path, Journal.JSON.writeValueAsString(body), TIMEOUT));
	}

	private static Outcome outcomeOf(HttpResponse<String> answer) {
		if (answer.statusCode() < 500) {
			return (answer.statusCode() == 200) ? Outcome.CONFIRMED : Outcome.DECLINED;
		}
		return (answer.statusCode() == 503) ? Outcome.OUTCOME_UNKNOWN : Outcome.FAILED;
	}

	private void record(Step step, String key, Attempt attempt) {
		Task task = new Task(step, key, this.ids.incrementAndGet());
		List<Integer> seen = new ArrayList<>();
		long begin = Journal.now();
		Outcome outcome;
		try {
			outcome = attempt.run(task, seen);
		}
		catch (IOException | DataAccessException ex) {
			outcome = Outcome.NO_ANSWER;
		}
		this.journal.add(new Repair(begin, Journal.now(), step, key, task.id(), outcome, seen));
	}

	private static int random(int bound) {
		return ThreadLocalRandom.current().nextInt(bound);
	}

	@Override
	public void close() {
		this.closed = true;
		this.threads.join();
	}

	private interface Attempt {

		/**
		 * @param seen takes the ids that the attempt reads in a notebook
		 */
		Outcome run(Task task, List<Integer> seen) throws IOException;

	}

}
