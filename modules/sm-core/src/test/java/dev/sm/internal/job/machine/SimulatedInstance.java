package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Operation;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.internal.job.machine.JobSimulation.Clocks;
import dev.sm.internal.job.machine.JobSimulation.Fault;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.simulation.SimulationTimeline;
import dev.sm.shard.Shard;

import static dev.sm.internal.job.machine.JobSimulation.MILLI;
import static dev.sm.internal.job.machine.JobSimulation.SECOND;
import static dev.sm.internal.job.machine.JobSimulation.TTL;
import static dev.sm.internal.job.machine.JobSimulation.WINDOW;

/** One process of a {@link JobSimulation}: the machine, its driver and its runs. */
final class SimulatedInstance implements JobActions {

	static final long MAX_SKEW = 5 * SECOND;

	final String name;

	boolean stopping;

	/** What ended before this must be in the store. */
	long savedUntil = -1;

	private final JobSimulation world;

	private final SimulationTimeline time;

	private final Map<Job, Schedule> schedules;

	private final JobStateMachine machine;

	private final long born;

	private final List<Lease> leases = new ArrayList<>();

	private final Map<Run, Boolean> runs = new LinkedHashMap<>();

	/** When the runs were interrupted that are not blamed for ignoring it. */
	private final Map<Run, Long> unblamed = new HashMap<>();

	/** When each job last had as many runs as it may. */
	private final Map<Job, Long> fullUntil = new HashMap<>();

	/** The runs that had been long for a while when trouble began. */
	private final Set<Run> recorded = new HashSet<>();

	/** The runs that end only when all is calm. */
	private final Set<Run> hanging = new LinkedHashSet<>();

	private final List<Runnable> inbox = new ArrayList<>();

	private Trouble trouble = Trouble.NONE;

	private long wellSince;

	/** The end of the last time without trouble in which it could renew every lease. */
	private long renewedAt;

	private long readySince;

	private long clockError;

	private long tickAt = Time.NEVER_NANOS;

	private boolean reading;

	SimulatedInstance(JobSimulation world, String name, Map<Job, Schedule> schedules) {
		this.world = world;
		this.time = world.time;
		this.name = name;
		this.schedules = schedules;
		this.born = this.time.nowNanos();
		this.wellSince = this.born;
		this.machine = new JobStateMachine(JobSimulation.ROOT, name, name, world.jobs, Duration.ofNanos(TTL), this);
		setClock();
		storeChanged();
		if (this.time.chance(0.3)) {
			this.readySince = Time.NEVER_NANOS;
			step(() -> this.machine.setStarting(true));
			later(this.time.between(0, TTL), () -> {
				this.readySince = this.time.nowNanos();
				this.machine.setStarting(false);
			});
		}
	}

	long wall() {
		return this.world.wall() + this.clockError;
	}

	void setClock() {
		if (this.world.clocks != Clocks.RIGHT) {
			long most = (this.world.clocks == Clocks.SKEWED) ? MAX_SKEW / MILLI
					: this.time.oneOf(List.of(0L, 600_000L, 86_400_000L, 40_000_000_000L));
			this.clockError = this.time.between(-most, most);
			this.time.note(this.name, "has a clock that is off by " + this.clockError + " ms");
			if (this.world.clocks == Clocks.WRONG) {
				this.leases.forEach((lease) -> lease.histories().forEach(JobHistory::unsettle));
			}
			step(() -> {
			});
		}
	}

	private void step(Runnable event) {
		if (this.trouble == Trouble.PAUSED) {
			this.inbox.add(event);
		}
		else if (this.trouble != Trouble.GONE) {
			long wakeUp = this.machine.on(new Time(this.time.nowNanos() - this.born, Instant.ofEpochMilli(wall())),
					event);
			long at = (wakeUp == Time.NEVER_NANOS) ? wakeUp : wakeUp + this.born;
			if (at < this.tickAt) {
				this.tickAt = at;
				this.time.at(at, () -> tick(at));
			}
		}
	}

	private void tick(long at) {
		if (this.tickAt == at) {
			this.tickAt = Time.NEVER_NANOS;
			step(() -> {
			});
		}
	}

	private void later(long delay, Runnable event) {
		this.time.after(delay, () -> step(event));
	}

	boolean mayOwn() {
		return this.trouble == Trouble.NONE && !this.stopping;
	}

	boolean isWellFor(long duration) {
		return this.trouble == Trouble.NONE && this.time.nowNanos() - this.wellSince >= duration;
	}

	boolean isReadyFor(long duration) {
		return this.readySince <= this.time.nowNanos() - duration;
	}

	/** Whether a run executes, and nothing has told it to end. */
	boolean goesOn(Run run) {
		return this.trouble != Trouble.PAUSED && !this.runs.getOrDefault(run, true);
	}

	/** Whether a further run of a job could have started throughout a duration. */
	boolean hasRoomFor(Job job, long duration) {
		return room(job) > 0 && this.time.nowNanos() - this.fullUntil.getOrDefault(job, this.born) >= duration;
	}

	private long room(Job job) {
		long held = 0;
		long all = 0;
		for (Run run : this.runs.keySet()) {
			all += run.job().equals(job) ? 1 : 0;
			held += (run.job().equals(job) && run.shard().held() && !isBlamed(run)) ? 1 : 0;
		}
		return Math.min(job.concurrency() - held, 4L * job.concurrency() - all);
	}

	private boolean isBlamed(Run run) {
		return this.runs.get(run) && !this.unblamed.containsKey(run);
	}

	/**
	 * One that has lost its shard and is blamed for ignoring its interrupt does not
	 * count.
	 */
	boolean runs(JobKey key) {
		return this.runs.keySet()
			.stream()
			.anyMatch((run) -> run.shardJob.key.equals(key) && (run.shard().held() || !isBlamed(run)));
	}

	private void suffer(Trouble trouble) {
		this.time.note(this.name, trouble);
		if (isWellFor(WINDOW)) {
			this.savedUntil = this.time.nowNanos() - WINDOW;
		}
		if (isWellFor(WINDOW)) {
			this.runs.keySet()
				.stream()
				.filter((run) -> run.shard().held() && age(run) > SECOND + WINDOW)
				.forEach(this.recorded::add);
		}
		this.renewedAt = isWellFor(TTL) ? this.time.nowNanos() : this.renewedAt;
		this.world.histories().forEach((history) -> history.troubled(this));
		lookAtRuns();
		this.trouble = trouble;
	}

	/** A driver does so each second, which matters only just before a change. */
	private void lookAtRuns() {
		if (this.trouble != Trouble.PAUSED) {
			step(this.machine::checkRuns);
		}
	}

	private long age(Run run) {
		return this.time.nowNanos() - this.born - run.startedAtNanos;
	}

	/** The connections of its runs go silent, as at a failover. */
	void hang() {
		this.hanging.addAll(this.runs.keySet());
	}

	void calmDown() {
		List<Run> hung = List.copyOf(this.hanging);
		this.hanging.clear();
		hung.forEach((run) -> step(() -> finish(run, "connection reset")));
	}

	void trouble(Trouble trouble, long duration) {
		if (this.trouble != Trouble.NONE) {
			return;
		}
		suffer(trouble);
		if (this.world.fault == Fault.OUTAGE_TAKEN_FOR_CRASH) {
			this.world.noticeCrash(this);
		}
		if (duration > TTL / 2) {
			this.time.after(TTL / 2, this::loseSession);
		}
		this.time.after(duration, () -> {
			if (this.trouble != Trouble.GONE) {
				this.time.note(this.name, "is well");
				this.trouble = Trouble.NONE;
				this.wellSince = this.time.nowNanos();
				List<Runnable> waiting = List.copyOf(this.inbox);
				this.inbox.clear();
				waiting.forEach(this::step);
				storeChanged();
				this.world.assign();
			}
		});
	}

	private void loseSession() {
		lookAtRuns();
		for (Lease lease : List.copyOf(this.leases)) {
			lease.release(false, this.time.between(500 * MILLI, TTL));
			later(this.time.between(0, 3 * SECOND), () -> this.machine.drop(lease));
		}
		if (this.world.fault != Fault.NO_WATCHDOG && this.world.fault != Fault.HELD_IGNORED) {
			later(50 * MILLI, this.machine::checkRuns);
		}
		List<Run> runs = (this.trouble == Trouble.CUT_OFF && this.world.fault != Fault.HELD_IGNORED)
				? List.copyOf(this.runs.keySet()) : List.of();
		this.time.after(51 * MILLI, () -> runs.forEach(
				(run) -> this.world.check(!goesOn(run) || age(run) > SECOND, "J1", "a run goes on without its shard")));
	}

	void crash() {
		if (this.trouble != Trouble.GONE) {
			suffer(Trouble.GONE);
			this.runs.keySet().forEach((run) -> history(run).ended(run, Run.Outcome.ABORTED));
			this.runs.clear();
			loseSession();
			this.world.gone(this);
			if (this.time.chance(0.6)) {
				this.world.noticeCrash(this);
			}
		}
	}

	void crashed(Set<String> sessions) {
		later(this.time.between(0, SECOND), () -> this.machine.setCrashedSessions(sessions));
	}

	/** A shutdown, which waits for runs as long as it may. */
	void stop() {
		if (!this.stopping) {
			this.time.note(this.name, "stops");
			this.stopping = true;
			step(() -> this.machine.setStopping(true));
			List.copyOf(this.leases).forEach(Lease::handOver);
			later(2 * TTL, () -> {
				this.leases.forEach(this.machine::interruptRuns);
				this.machine.interruptOrphans();
			});
			this.time.after(2 * TTL + WINDOW, this::crash);
			exitIfDone();
		}
	}

	private void exitIfDone() {
		if (this.stopping && this.leases.isEmpty()) {
			later(0, () -> this.machine.whenOrphansEnded(() -> this.time.after(0, this::crash)));
		}
	}

	Lease own(String shard, long epoch) {
		Lease lease = new Lease(shard, epoch);
		this.leases.add(lease);
		this.time.note(this.name,
				"owns " + lease + " " + this.world.jobs.stream().map(this.schedules::get).map(Schedule::text).toList());
		lease.histories().forEach((history) -> history.owned(lease));
		step(() -> this.machine.add(lease, this.time.nowNanos() - this.born, lease.schedules::get));
		return lease;
	}

	void storeChanged() {
		if (!this.reading) {
			this.reading = true;
			this.time.after(this.time.between(0, this.time.chance(0.8) ? 5 * MILLI : 500 * MILLI), () -> {
				this.reading = false;
				if (this.trouble != Trouble.CUT_OFF) {
					Snapshot snapshot = this.world.store.list(JobSimulation.ROOT);
					List<Entry> entries = (this.world.fault != Fault.NO_COMMANDS) ? snapshot.entries()
							: this.world.store.list(JobSimulation.ROOT + "/log").entries();
					step(() -> this.machine.onSnapshot(entries.stream().map(this::read).toList(),
							snapshot.revision() + ((this.world.fault == Fault.NO_BARRIER) ? 1000 : 0)));
				}
			});
		}
	}

	private Entry read(Entry entry) {
		return (this.world.fault != Fault.LEASES_IGNORED) ? entry : new Entry(entry.key(),
				entry.value().replaceAll("(?m)^((?:one|two) .*) \\S+$", "$1 0"), entry.revision(), null);
	}

	@Override
	public void commit(Transaction transaction, LongConsumer done) {
		Transaction sent = (this.world.fault != Fault.LOSSY_COMPACTION || transaction.compares().isEmpty())
				? transaction : new Transaction(transaction.compares(),
						transaction.operations().stream().filter(Operation.Delete.class::isInstance).toList());
		if (this.trouble == Trouble.CUT_OFF || (this.trouble == Trouble.LOSSY && this.time.chance(0.6))) {
			if (this.trouble == Trouble.LOSSY && this.time.chance(0.5)) {
				this.time.after(this.time.between(0, 3 * SECOND), () -> apply(sent));
			}
			later(delay(), () -> done
				.accept((this.world.fault == Fault.FAILED_WRITE_IGNORED) ? this.world.store.revision() : 0));
			return;
		}
		this.time.after(delay(), () -> {
			CommitResult result = apply(sent);
			later(delay(), () -> done.accept(result.applied() ? result.revision() : 0));
		});
	}

	private CommitResult apply(Transaction transaction) {
		CommitResult result = this.world.store.commit(transaction);
		this.time.note(this.name, result.applied() ? transaction.operations() : "is refused");
		this.world.store.compact();
		return result;
	}

	private long delay() {
		return this.time.between(MILLI / 10, this.time.chance(0.8) ? 3 * MILLI : 100 * MILLI);
	}

	@Override
	public Map<String, Long> shardEpochs() {
		return this.world.shards;
	}

	@Override
	public void start(Run run) {
		this.time.note(this.name, describe(run));
		this.world.counted();
		this.world.check(!runs(run.shardJob.key), "J1", "two concurrent runs on one instance");
		this.runs.put(run, false);
		this.world.check(room(run.job()) >= 0, "J6", "too many concurrent runs");
		this.world.check(isReadyFor(0) || run.trigger.request() != null, "J5", "runs before the application is ready");
		this.world.check(!this.stopping || !((Lease) run.shard()).backgroundWork().isDraining(), "J3",
				"starts a run that its shutdown may cut off");
		history(run).started(run, (Lease) run.shard());
		if (!this.world.calm && history(run).isFatal(run)) {
			this.time.after(this.time.chance(0.5) ? 0 : this.time.between(0, 3 * SECOND), () -> {
				crash();
				this.time.after(SECOND, this.world::start);
			});
			return;
		}
		long longest = this.time.chance(0.6) ? 5 * MILLI
				: (this.world.calm || this.time.chance(0.7)) ? this.world.unit / 2 : 6 * this.world.unit;
		String error = this.time.chance(0.15) ? "failed" : null;
		later(this.time.between(0, longest), () -> finish(run, error));
	}

	private void finish(Run run, String error) {
		if (!this.runs.containsKey(run) || this.hanging.contains(run)) {
			return;
		}
		if (room(run.job()) == 0) {
			this.fullUntil.put(run.job(), this.time.nowNanos());
		}
		boolean interrupted = this.runs.remove(run);
		long ignoredFor = this.time.nowNanos() - this.unblamed.getOrDefault(run, this.time.nowNanos());
		this.world.check(ignoredFor <= 5 * SECOND || !isWellFor(ignoredFor), "J1", "an ignored interrupt is not told");
		boolean held = run.shard().held();
		Run.Outcome outcome = (run.interruption() == Run.Interruption.TIMEOUT) ? Run.Outcome.FAILURE
				: (interrupted || !(held || (error == null && run.leased))) ? Run.Outcome.ABORTED
						: (error != null) ? Run.Outcome.FAILURE : Run.Outcome.SUCCESS;
		this.time.note(this.name, outcome + " of " + run.shardJob.key);
		history(run).ended(run, outcome);
		this.machine.finished(run, error, held || this.world.fault == Fault.HELD_IGNORED);
	}

	@Override
	public void interrupt(Run run) {
		this.time.note(this.name, "interrupts " + describe(run));
		this.runs.put(run, true);
		this.unblamed.put(run, this.time.nowNanos());
		Duration timeout = run.job().timeout();
		boolean late = timeout != null && this.time.nowNanos() - this.born - run.startedAtNanos >= timeout.toNanos();
		this.world.check(late || this.stopping || !run.shard().held(), "J3", "a run is interrupted");
		boolean longOutage = !isWellFor(TTL) && this.time.nowNanos() - this.renewedAt > 55 * SECOND;
		this.world.check(late || this.stopping || longOutage || !this.recorded.contains(run), "J3",
				"a short outage interrupts a long run");
		if (run.interruption() == Run.Interruption.TIMEOUT) {
			history(run).ended(run, Run.Outcome.FAILURE);
		}
		if (this.time.chance(0.7)) {
			later(delay(), () -> finish(run, this.time.chance(0.5) ? "interrupted" : null));
		}
	}

	@Override
	public void ignoredInterrupt(Run run) {
		if (room(run.job()) == 0) {
			this.fullUntil.put(run.job(), this.time.nowNanos());
		}
		this.world.check(this.unblamed.remove(run) != null, "J1", "a run is blamed twice, or without an interrupt");
	}

	@Override
	public void gaveUp(Job job, Shard shard) {
		this.time.note(this.name, "gives up " + job.id() + " for " + shard);
		this.world.history(job, shard.id()).gaveUp();
	}

	private static String describe(Run run) {
		return run.job().id() + " for " + run.shard() + ", due " + run.due() + ", attempt " + run.attempt();
	}

	private JobHistory history(Run run) {
		return this.world.history(run.job(), run.shard().id());
	}

	enum Trouble {

		NONE, PAUSED, CUT_OFF, LOSSY, GONE

	}

	/** A shard of this instance at one epoch. */
	final class Lease extends ManagedShard {

		Map<Job, Schedule> schedules = SimulatedInstance.this.schedules;

		boolean leaving;

		boolean removed;

		private boolean held = true;

		private Lease(String id, long epoch) {
			super("test", id, epoch, SimulatedInstance.this.time::nowNanos);
		}

		SimulatedInstance owner() {
			return SimulatedInstance.this;
		}

		private List<JobHistory> histories() {
			JobSimulation world = SimulatedInstance.this.world;
			return world.jobs.stream().map((job) -> world.history(job, id())).toList();
		}

		void reschedule(Map<Job, Schedule> schedules) {
			step(() -> {
				if (this.held) {
					SimulatedInstance.this.time.note(SimulatedInstance.this.name,
							this + " gets "
									+ SimulatedInstance.this.world.jobs.stream()
										.map(schedules::get)
										.map(Schedule::text)
										.toList());
					this.schedules = schedules;
					histories().forEach(JobHistory::rescheduled);
					SimulatedInstance.this.machine.reschedule(this, schedules::get);
				}
			});
		}

		void handOver() {
			if (this.leaving || !this.held) {
				return;
			}
			this.leaving = true;
			SimulatedInstance.this.time.note(SimulatedInstance.this.name, "hands over " + this);
			Runnable drop = () -> later(MILLI, () -> {
				SimulatedInstance.this.machine.drop(this);
				if (this.held) {
					release(true, delay());
				}
			});
			step((SimulatedInstance.this.world.fault == Fault.NO_QUIESCE) ? drop : () -> backgroundWork().drain()
				.thenRun(() -> later(0, () -> SimulatedInstance.this.machine.quiesce(this, drop))));
		}

		private void release(boolean planned, long delay) {
			SimulatedInstance.this.time.note(SimulatedInstance.this.name, (planned ? "drops " : "loses ") + this);
			this.held = false;
			SimulatedInstance.this.leases.remove(this);
			histories().forEach((history) -> history.released(planned));
			SimulatedInstance.this.world.released(this, delay);
			exitIfDone();
		}

		@Override
		public String sessionId() {
			return SimulatedInstance.this.name;
		}

		@Override
		public String task() {
			return null;
		}

		@Override
		public boolean isValid() {
			return this.held;
		}

		@Override
		public String toString() {
			return id() + "@" + epoch();
		}

	}

}
