package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.job.machine.Schedule.Periodic;
import dev.sm.internal.job.machine.Schedule.Periodic.Kind;
import dev.sm.internal.job.machine.SimulatedInstance.Lease;
import dev.sm.internal.simulation.SimulatedStore;
import dev.sm.internal.simulation.SimulationTimeline;
import dev.sm.job.ShardScheduled.Missed;

/**
 * Several instances with the real {@link JobStateMachine}, and all that may happen to
 * them. Ownership, which has its own simulation, is reduced to its guarantees.
 */
final class JobSimulation {

	static final String ROOT = "/sm/test.progress";

	static final long MILLI = 1_000_000;

	static final long SECOND = 1000 * MILLI;

	static final long TTL = 10 * SECOND;

	/** A write's interval, a retry, and the longest delays of the simulated network. */
	static final long WINDOW = 2500 * MILLI;

	private static final long WALL = 1_700_000_000_000L;

	private static final List<String> SHARDS = List.of("a", "b c", "ü/%\n");

	final SimulationTimeline time;

	final SimulatedStore store;

	final Fault fault;

	final Clocks clocks;

	final List<Job> jobs = new ArrayList<>();

	/** About the time between two runs. */
	final long unit;

	/** The shards that exist, with the epochs of their owners. */
	final Map<String, Long> shards = new LinkedHashMap<>();

	boolean calm;

	private final Map<JobKey, JobHistory> histories = new LinkedHashMap<>();

	private final Map<String, Lease> owners = new LinkedHashMap<>();

	private final List<SimulatedInstance> instances = new ArrayList<>();

	private final Map<Job, Schedule> deployed = new LinkedHashMap<>();

	private final Set<String> crashed = new HashSet<>();

	private long epoch;

	private long troubleUntil;

	private int started;

	private int runs;

	private JobSimulation(long seed, Fault fault, boolean traced) {
		// Random gives similar first numbers for similar seeds
		this.time = new SimulationTimeline(seed * 0x9E3779B97F4A7C15L >>> 7, traced);
		this.store = new SimulatedStore(this.time, 1);
		this.fault = fault;
		this.clocks = this.time.oneOf(List.of(Clocks.RIGHT, Clocks.RIGHT, Clocks.RIGHT, Clocks.SKEWED, Clocks.WRONG));
		this.unit = this.time.chance(0.1) ? 1200 * SECOND
				: this.time.oneOf(List.of(500 * MILLI, 3 * SECOND, 3 * SECOND, 60 * SECOND));
		for (String id : List.of("one", "two")) {
			Job job = new Job(id, false, this.time.chance(0.3) ? Missed.SKIP : Missed.RUN_ONCE, 1 + this.time.below(3),
					this.time.chance(0.3) ? Duration.ofNanos(2 * this.unit) : null, this.time.below(3), true);
			this.jobs.add(job);
			this.deployed.put(job, schedule());
		}
		this.store.listen((events, revision) -> this.instances.forEach(SimulatedInstance::storeChanged));
	}

	/**
	 * Runs one seed.
	 * @return the number of runs
	 * @throws AssertionError if a guarantee is broken
	 */
	static int run(long seed, Fault fault) {
		return new JobSimulation(seed, fault, false).run();
	}

	static List<String> trace(long seed, Fault fault) {
		JobSimulation simulation = new JobSimulation(seed, fault, true);
		try {
			simulation.run();
		}
		catch (AssertionError | RuntimeException ex) {
			simulation.time.note("end", ex);
		}
		return simulation.time.trace();
	}

	private int run() {
		this.time.note("world", this.clocks + " " + this.jobs);
		SHARDS.forEach(this::create);
		start();
		start();
		long end = Math.max(25 * this.unit, 40 * SECOND);
		for (int i = 0; i < 20; i++) {
			long at = this.time.between(0, end);
			this.time.at(at, this::disturb);
			// a second fault while the first is being handled
			if (this.time.chance(0.3)) {
				this.time.at(at + this.time.between(0, 500 * MILLI), this::disturb);
			}
		}
		advance(end + SECOND);
		this.calm = true;
		this.instances.forEach(SimulatedInstance::calmDown);
		if (this.troubleUntil > this.time.nowNanos()) {
			advance(this.troubleUntil - this.time.nowNanos() + SECOND);
		}
		if (this.instances.stream().allMatch((instance) -> instance.stopping)) {
			start();
		}
		advance(Math.max(14 * this.unit, 4 * TTL) + 2 * TTL);
		if (histories().stream().anyMatch(JobHistory::mayBackOff)) {
			advance(JobHistory.CRASH_BACKOFF);
		}
		if (histories().stream().anyMatch(JobHistory::isLeftBehind)) {
			advance(Run.LEASE_DURATION.toNanos() + Run.LEASE_MARGIN_NANOS + 3 * TTL);
		}
		if (this.shards.size() < SHARDS.size()) {
			// what nobody has cleaned up immediately takes two rounds
			advance(60 * SECOND);
		}
		checkEnd();
		return this.runs;
	}

	private void advance(long duration) {
		for (int i = 0; i < 30; i++) {
			long until = this.time.nowNanos() + duration / 30;
			for (int steps = 0; this.time.step(until); steps++) {
				check(steps < 100_000, "J6", "a machine spins");
			}
			this.histories.values().forEach(JobHistory::audit);
		}
		check(this.store.list(ROOT).entries().size() < 80, "J6", "the log is not compacted");
	}

	private void checkEnd() {
		for (Lease lease : this.owners.values()) {
			check(!lease.leaving, "J3", "the handoff of " + lease + " never ends");
		}
		for (String shard : SHARDS) {
			check(this.shards.containsKey(shard) || !isStored(shard), "J6", "the store keeps a removed shard");
		}
	}

	private boolean isStored(String shard) {
		String field = " " + Fields.encodeText(shard) + " ";
		return this.store.list(ROOT + "/log")
			.entries()
			.stream()
			.map(Entry::value)
			.anyMatch((value) -> value.contains("\none" + field) || value.contains("\ntwo" + field));
	}

	private Schedule schedule() {
		Duration period = Duration.ofNanos(this.unit).multipliedBy(1 + this.time.below(3));
		List<String> crons = (this.unit < 60 * SECOND) ? List.of("*/2 * * * * *", "1/5 * * * * *")
				: (this.unit == 60 * SECOND) ? List.of("0 * * * * *", "7 */3 * * * *")
						: List.of("0 0 * * * *", "0 30 0,1,3,5,7,9,23 * * *");
		return switch (this.time.below(9)) {
			case 0, 1 -> new Periodic(Kind.FIXED_DELAY, period, Duration.ZERO);
			case 2, 3 -> new Periodic(Kind.FIXED_RATE, period, Duration.ZERO);
			case 4 -> Schedule.Off.DISABLED;
			default -> new Schedule.Cron(this.time.oneOf(crons), ZoneOffset.UTC);
		};
	}

	private void disturb() {
		this.histories.values().forEach(JobHistory::audit);
		if (this.instances.isEmpty()) {
			start();
			return;
		}
		SimulatedInstance instance = this.time.oneOf(this.instances);
		String shard = this.time.oneOf(SHARDS);
		Lease lease = this.owners.get(shard);
		long duration = this.time.between(0,
				this.time.chance(0.5) ? SECOND : this.time.chance(0.8) ? 2 * TTL : 9 * TTL);
		int kind = this.time.below(18);
		if ((kind >= 4 && kind <= 7) || kind == 13) {
			this.troubleUntil = Math.max(this.troubleUntil, this.time.nowNanos() + duration);
		}
		switch (kind) {
			case 0, 1 -> start();
			case 2 -> instance.crash();
			case 3 -> instance.stop();
			case 4 -> instance.trouble(SimulatedInstance.Trouble.PAUSED, duration);
			case 5 -> instance.trouble(SimulatedInstance.Trouble.CUT_OFF, duration);
			case 6 -> instance.trouble(SimulatedInstance.Trouble.LOSSY, duration);
			case 7 -> this.instances.forEach((each) -> each.trouble(SimulatedInstance.Trouble.CUT_OFF, duration));
			case 8 -> {
				this.deployed.put(this.time.oneOf(this.jobs), schedule());
				if (lease != null && this.time.chance(0.5)) {
					lease.reschedule(Map.copyOf(this.deployed));
				}
			}
			case 9 -> command(JobCommand.Kind.RUN, shard);
			case 10 -> {
				command(JobCommand.Kind.PAUSE, shard);
				this.time.after(this.time.between(0, 5 * this.unit), () -> command(JobCommand.Kind.RESUME, shard));
			}
			case 11 -> removeOrReturn(shard);
			case 12 -> instance.setClock();
			case 13 -> {
				instance.hang();
				instance.trouble(SimulatedInstance.Trouble.CUT_OFF, duration);
			}
			case 14 -> history(this.time.oneOf(this.jobs), shard).becomeFatal();
			default -> {
				if (lease != null) {
					lease.handOver();
				}
			}
		}
	}

	void start() {
		if (this.instances.stream().filter((instance) -> !instance.stopping).count() < 3) {
			this.instances.add(new SimulatedInstance(this, "i" + ++this.started, Map.copyOf(this.deployed)));
			assign();
		}
	}

	void gone(SimulatedInstance instance) {
		this.instances.remove(instance);
	}

	/** Tells all instances that the process of one has ended. */
	void noticeCrash(SimulatedInstance victim) {
		this.time.note("world", "notices the crash of " + victim.name);
		this.crashed.add(victim.name);
		this.instances.forEach((each) -> each.crashed(Set.copyOf(this.crashed)));
	}

	private void command(JobCommand.Kind kind, String shard) {
		String job = this.time.oneOf(this.jobs).id();
		JobKey target = (this.time.chance(0.5) && this.shards.containsKey(shard)) ? new JobKey(job, shard)
				: JobKey.allShards(job);
		JobCommand command = new JobCommand(kind, target, Instant.ofEpochMilli(wall()), 0);
		long revision = this.store.commit(Transaction.builder().put(command.key(ROOT), command.encode()).build())
			.revision();
		this.time.note("user", command);
		this.histories.forEach((key, history) -> {
			if (key.job().equals(job) && (target.isAllShards() || key.equals(target))) {
				history.commanded(kind, revision, target.isAllShards());
			}
		});
	}

	private void create(String shard) {
		this.shards.put(shard, 0L);
		this.jobs.forEach((job) -> this.histories
			.computeIfAbsent(new JobKey(job.id(), shard), (key) -> new JobHistory(this, job, key))
			.beginAnew());
	}

	private void removeOrReturn(String shard) {
		Lease lease = this.owners.get(shard);
		if (lease != null) {
			lease.removed = true;
			lease.handOver();
		}
		else if (!this.shards.containsKey(shard) && !isStored(shard)) {
			this.time.note("user", "adds " + shard);
			create(shard);
			assign();
		}
	}

	/** Frees a shard when the controller would notice. */
	void released(Lease lease, long delay) {
		this.time.after(delay, () -> {
			this.owners.remove(lease.id());
			this.shards.put(lease.id(), 0L);
			if (lease.removed) {
				this.time.note("user", "has removed " + lease);
				this.shards.remove(lease.id());
			}
			assign();
		});
	}

	void assign() {
		List<SimulatedInstance> able = this.instances.stream().filter(SimulatedInstance::mayOwn).toList();
		for (String shard : List.copyOf(this.shards.keySet())) {
			if (!able.isEmpty() && !this.owners.containsKey(shard)) {
				this.shards.put(shard, ++this.epoch);
				this.owners.put(shard, this.time.oneOf(able).own(shard, this.epoch));
			}
		}
	}

	Collection<JobHistory> histories() {
		return this.histories.values();
	}

	JobHistory history(Job job, String shard) {
		return Objects.requireNonNull(this.histories.get(new JobKey(job.id(), shard)));
	}

	void counted() {
		this.runs++;
	}

	/** The right time of day. */
	long wall() {
		return wall(this.time.nowNanos());
	}

	long wall(long now) {
		return WALL + now / MILLI;
	}

	long now(long wall) {
		return (wall - WALL) * MILLI;
	}

	void check(boolean holds, String guarantee, String otherwise) {
		if (!holds) {
			throw new AssertionError(guarantee + ": " + otherwise);
		}
	}

	enum Clocks {

		RIGHT,

		/** Up to {@link SimulatedInstance#MAX_SKEW} off. */
		SKEWED,

		/** Off by minutes to years, and set at any time. */
		WRONG

	}

	/** Faults around the machine that the checks must notice. */
	enum Fault {

		NONE,

		/** A new owner does not wait until it knows the last owner's progress. */
		NO_BARRIER,

		/** A planned drop does not wait. */
		NO_QUIESCE,

		/** Nobody looks whether the shard of a run is still held. */
		NO_WATCHDOG,

		/** A run that has lost its shard counts as done. */
		HELD_IGNORED,

		/** A write that got no answer counts as stored. */
		FAILED_WRITE_IGNORED,

		/** A compaction deletes without writing. */
		LOSSY_COMPACTION,

		/** A new owner does not wait for a former owner's long run. */
		LEASES_IGNORED,

		/** An instance that only has trouble is reported as crashed. */
		OUTAGE_TAKEN_FOR_CRASH,

		/** An instance misses commands. */
		NO_COMMANDS

	}

}
