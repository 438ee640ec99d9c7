package dev.sm.system.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

import dev.sm.system.launcher.Commands;
import dev.sm.system.launcher.Servers;
import dev.sm.system.launcher.Waits;
import dev.sm.system.migration.Linearizability.Loss;
import dev.sm.system.migration.Linearizability.Verdict;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Migrates a pool of real Redis servers from three to four and back, again and again,
 * under real processes that read and write hot keys, and that are paused for longer than
 * their sessions live and killed, whoever copies among them; migrations are also taken
 * back in the middle, repeatedly and by all members at once. What every client asked and
 * was answered is checked for linearizability, key by key.
 */
@Tag("nightly")
class HistoriesTests {

	private static final int MEMBERS = 4;

	private static final int COLD_KEYS = 6_000;

	private static final int RATE = 1_500;

	private final Servers servers = new Servers();

	private final long seed = Long.getLong("histories.seed", System.nanoTime());

	private final Random random = new Random(this.seed);

	private final Map<String, Integer> faults = new TreeMap<>();

	private final List<MemberProcess> members = new ArrayList<>();

	private final List<Loss> losses = new ArrayList<>();

	private final String etcd;

	private final String nodes;

	private final List<Integer> ports = new ArrayList<>();

	private int started;

	private int migrations;

	HistoriesTests() {
		this.etcd = this.servers.etcd();
		Map<String, String> urls = new LinkedHashMap<>();
		for (int i = 1; i <= 4; i++) {
			this.ports.add(this.servers.redis());
			urls.put("n" + i, "redis://127.0.0.1:" + this.ports.get(i - 1));
		}
		this.nodes = urls.entrySet()
			.stream()
			.map((node) -> node.getKey() + "=" + node.getValue())
			.collect(Collectors.joining(","));
	}

	@AfterEach
	void stop() {
		this.members.forEach(MemberProcess::close);
		this.servers.close();
	}

	@BeforeEach
	void startWorking() {
		for (int i = 0; i < MEMBERS; i++) {
			this.members.add(startMember());
		}
		this.members.forEach(MemberProcess::awaitReady);
		fill();
		this.members.forEach((member) -> member.ask("work"));
	}

	@Test
	void noOperationFailsInTwentyAborts() {
		long beganAt = System.nanoTime();
		for (this.migrations = 0; this.migrations < 20; this.migrations++) {
			boolean active = this.migrations % 4 < 3;
			assertThat(ask("begin " + (active ? "ACTIVE" : "PASSIVE") + " n1=100,n2=100,n3=100,n4=100"))
				.contains("n4=100");
			// an active migration is aborted once the first keys have moved
			Waits.until("keys move", Duration.ofMinutes(1),
					() -> ask("status").matches(active ? "RUN \\S+ [1-9].*" : "RUN .*"));
			Waits.until("the pool is stable again", Duration.ofMinutes(1),
					() -> !abortOnAllMembers() && ask("status").startsWith("STABLE"));
			assertThat(ask("status")).contains("n4=0");
		}
		this.members.forEach((member) -> member.ask("rest"));
		judge();
		List<Operation> meanwhile = HistoryFiles.read(this.servers.directory())
			.values()
			.stream()
			.flatMap(List::stream)
			.filter((operation) -> operation.begin > beganAt)
			.toList();
		assertThat(meanwhile).isNotEmpty().allMatch(Operation::isAnswered);
		System.out.printf("the slowest operation took %d ms%n",
				meanwhile.stream().mapToLong((each) -> each.end - each.begin).max().orElseThrow() / 1_000_000);
	}

	@Test
	void eachKeyIsLinearizableThroughMigrationsAndFaults() {
		System.out.println("seed " + this.seed);
		long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("histories.minutes", 3)).toNanos();
		while (System.nanoTime() < end) {
			boolean active = this.random.nextInt(4) > 0;
			boolean four = !ask("status").contains("n4=0");
			migrate("n1=100,n2=100,n3=100,n4=" + (four ? 0 : 100), active);
		}
		// nobody may write while the histories are read
		this.members.forEach(MemberProcess::close);
		judge();
	}

	private MemberProcess startMember() {
		return new MemberProcess("m" + ++this.started, this.etcd, this.servers.directory(), this.nodes, 3, RATE);
	}

	/** Keys that nobody uses, so that a migration takes a while. */
	private void fill() {
		Member.quiet();
		try (var store = Member.store(this.etcd);
				var pools = Member.pools("filler", store, Member.settings("p", Member.nodes(this.nodes), 3, RATE))) {
			Member.fill(pools.get("p"), "cold", COLD_KEYS, "value");
		}
	}

	/** One migration with a fault in it. */
	private void migrate(String weights, boolean active) {
		long began = System.nanoTime();
		String begun = ask("begin " + (active ? "ACTIVE " : "PASSIVE ") + weights);
		if (begun.startsWith("refused") || begun.startsWith("failed")) {
			System.out.println("  begin: " + begun);
			Waits.sleep(500);
			return;
		}
		this.migrations++;
		Waits.sleep(this.random.nextInt(1500));
		String fault = disturb();
		boolean abort = this.random.nextInt(4) == 0;
		long ending = 0;
		boolean aborted = false;
		while (true) {
			String status = ask("status");
			assertThat(Duration.ofNanos(System.nanoTime() - began)).as("the time of the migration %s", status)
				.isLessThan(Duration.ofMinutes(3));
			if (status.startsWith("STABLE")) {
				assertThat(status.contains("n4=0")).as("whether the pool ends without n4: %s", status)
					.isEqualTo(weights.contains("n4=0") != aborted);
				break;
			}
			if (aborted || (abort && status.startsWith("RUN"))) {
				aborted |= abortOnAllMembers();
			}
			else if (status.startsWith("RUN")
					&& (active ? status.startsWith("RUN 0 ") : System.nanoTime() - began > 4_000_000_000L)) {
				ending = (ending == 0) ? System.nanoTime() : ending;
				ask("end");
			}
			Waits.sleep(100);
		}
		if (!active && ending != 0) {
			this.losses.add(new Loss(ending, System.nanoTime()));
		}
		System.out.printf("%s to %s: %s after %.1f s, %s%n", active ? "active" : "passive", weights,
				aborted ? "taken back" : "ended", (System.nanoTime() - began) / 1e9, fault);
		heal();
	}

	/** Lets all members abort at the same time, and returns whether any has agreed. */
	private boolean abortOnAllMembers() {
		List<CompletableFuture<String>> answers = this.members.stream()
			.filter(MemberProcess::answers)
			.map((member) -> CompletableFuture.supplyAsync(() -> member.ask("abort"),
					(task) -> new Thread(task).start()))
			.toList();
		return answers.stream()
			.map(CompletableFuture::join)
			.filter((answer) -> answer != null && !answer.startsWith("refused") && !answer.startsWith("failed"))
			.count() > 0;
	}

	private String disturb() {
		MemberProcess victim = this.members.get(this.random.nextInt(this.members.size()));
		String fault;
		switch (this.random.nextInt(5)) {
			case 0 -> fault = "nothing happens";
			case 1 -> {
				fault = "a member is killed";
				victim.close();
			}
			case 2 -> {
				victim = this.members.stream().max(Comparator.comparingLong(MemberProcess::controlled)).orElseThrow();
				fault = "the copier is killed";
				victim.close();
			}
			case 3 -> {
				fault = "a member is paused";
				pause(victim);
			}
			default -> {
				victim = this.members.stream().max(Comparator.comparingLong(MemberProcess::controlled)).orElseThrow();
				fault = "the copier is paused";
				pause(victim);
			}
		}
		this.faults.merge(fault, 1, Integer::sum);
		return fault;
	}

	/** Longer than its session lives, and than its commands may take. */
	private void pause(MemberProcess victim) {
		victim.pause();
		long millis = 4_000L + this.random.nextInt(5_000);
		Thread later = new Thread(() -> {
			Waits.sleep(millis);
			victim.resume();
		});
		later.setDaemon(true);
		later.start();
	}

	private void heal() {
		for (int i = 0; i < this.members.size(); i++) {
			if (!this.members.get(i).alive()) {
				MemberProcess fresh = startMember().awaitReady();
				fresh.ask("work");
				this.members.set(i, fresh);
			}
		}
	}

	/** Asks whoever answers. */
	private String ask(String command) {
		while (true) {
			for (MemberProcess member : this.members) {
				String answer = member.answers() ? member.ask(command) : null;
				if (answer != null) {
					return answer;
				}
			}
			Waits.sleep(100);
		}
	}

	private void judge() {
		Map<String, List<Operation>> histories = HistoryFiles.read(this.servers.directory());
		long answered = 0;
		long unanswered = 0;
		int undecided = 0;
		int wrong = 0;
		for (Map.Entry<String, List<Operation>> history : histories.entrySet()) {
			answered += history.getValue().stream().filter(Operation::isAnswered).count();
			unanswered += history.getValue().stream().filter((operation) -> !operation.isAnswered()).count();
			Verdict verdict = Linearizability.judge(history.getValue(), this.losses);
			undecided += verdict.decided() ? 0 : 1;
			if (!verdict.linearizable()) {
				wrong++;
				System.out.println("VIOLATION: key " + history.getKey() + ": " + verdict.why());
			}
		}
		long cold = this.ports.stream()
			.mapToLong((port) -> Commands.output("redis-cli", "-p", "" + port, "--scan", "--pattern", "cold*")
				.lines()
				.count())
			.sum();
		System.out.printf("%d migrations, faults %s%n", this.migrations, this.faults);
		System.out.printf("%d keys, %d answered operations, %d unanswered, %d keys undecided, %d violations%n",
				histories.size(), answered, unanswered, undecided, wrong);
		System.out.printf("%d of %d keys that nobody used are there (all, unless a passive migration ended)%n", cold,
				COLD_KEYS);
		assertThat(this.migrations).as("migrations").isPositive();
		assertThat(wrong).as("keys that are not linearizable").isZero();
		if (this.losses.isEmpty()) {
			assertThat(cold).as("keys that nobody used").isGreaterThanOrEqualTo(COLD_KEYS);
		}
	}

}
