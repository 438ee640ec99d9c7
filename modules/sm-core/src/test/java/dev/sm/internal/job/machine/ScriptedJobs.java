package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.internal.job.machine.Run.Interruption;
import dev.sm.internal.job.machine.Schedule.Cron;
import dev.sm.internal.job.machine.Schedule.Periodic;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.simulation.SimulatedStore;
import dev.sm.internal.simulation.SimulationTimeline;
import dev.sm.job.ShardScheduled.Missed;
import dev.sm.shard.Shard;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

/**
 * Base class for scenarios with real {@link JobStateMachine}s on one store, in virtual
 * time. The test assigns the shards, and says when and how each run ends. An instance
 * takes the job's settings from the fields here when it starts.
 */
abstract class ScriptedJobs {

	static final Instant MIDNIGHT = Instant.parse("2026-01-01T00:00:00Z");

	static final JobKey KEY = new JobKey("report", "a");

	static final Duration PERIOD = ofMinutes(10);

	static final Schedule EVERY_MINUTE = new Cron("0 * * * * *", ZoneOffset.UTC);

	/** Enough for the writes that precede a run or a handoff. */
	static final Duration MOMENT = ofMillis(200);

	/** A run of this length has its lease in the store. */
	static final Duration LONG_RUN = ofSeconds(1).plus(MOMENT);

	static final Duration INTERRUPT_GRACE = ofSeconds(5);

	static final Duration MAX_HANDOFF_TIME = ofSeconds(10);

	private static final String ROOT = "/sm/shop.progress";

	private static final int MAX_STEPS = 5000;

	/** All runs that have started, on any instance. */
	final List<Run> runs = new ArrayList<>();

	final List<Run> reportedAsStuck = new ArrayList<>();

	final List<Shard> givenUp = new ArrayList<>();

	/** The shards that exist, with their latest epochs. */
	final Map<String, Long> shards = new HashMap<>();

	List<String> jobIds = List.of(KEY.job());

	Schedule schedule = fixedDelay(PERIOD);

	Missed missed = Missed.RUN_ONCE;

	boolean single;

	int concurrency = 1;

	int retries;

	Duration timeout;

	boolean enabled = true;

	Duration wallClockError = Duration.ZERO;

	private final SimulationTimeline time = new SimulationTimeline(0, false);

	private final SimulatedStore store = new SimulatedStore(this.time, 1);

	private final Map<Run, Interruption> interruptions = new HashMap<>();

	private int lastInstance;

	private long lastEpoch;

	static Schedule fixedDelay(Duration period) {
		return new Periodic(Periodic.Kind.FIXED_DELAY, period, Duration.ZERO);
	}

	static Schedule fixedRate(Duration period) {
		return new Periodic(Periodic.Kind.FIXED_RATE, period, Duration.ZERO);
	}

	private Job job(String id) {
		return new Job(id, this.single, this.missed, this.concurrency, this.timeout, this.retries, this.enabled);
	}

	/** Starts an instance, and gives it the shard of {@link #KEY}. */
	Ownership newOwner() {
		return new Instance().own(KEY.shard());
	}

	Instant now() {
		return MIDNIGHT.plusNanos(this.time.nowNanos()).plus(this.wallClockError);
	}

	void pass(Duration duration) {
		passUntil(() -> false, duration);
	}

	private void passUntil(BooleanSupplier done, Duration limit) {
		long end = this.time.nowNanos() + limit.toNanos();
		for (int steps = 0; !done.getAsBoolean() && this.time.step(end); steps++) {
			if (steps > MAX_STEPS) {
				throw new AssertionError("a machine keeps waking up");
			}
		}
	}

	/** Returns the next run, which must start within a {@link #MOMENT}. */
	Run expectRun() {
		return expectRunAt(now());
	}

	Run expectRunAfter(Duration delay) {
		return expectRunAt(now().plus(delay));
	}

	Run expectRunAt(Instant start) {
		int before = this.runs.size();
		passUntil(() -> this.runs.size() > before, Duration.between(now(), start).plus(MOMENT));
		assertThat(this.runs).as("a run at %s", start).hasSizeGreaterThan(before);
		assertThat(now()).as("start of the run").isAfterOrEqualTo(start);
		return this.runs.get(before);
	}

	void expectNoRunFor(Duration duration) {
		int before = this.runs.size();
		pass(duration);
		assertThat(this.runs).as("runs so far").hasSize(before);
	}

	void complete(Run run) {
		finish(run, null);
	}

	void throwFrom(Run run) {
		finish(run, "IOException");
	}

	private void finish(Run run, String error) {
		Ownership shard = (Ownership) run.shard();
		shard.instance.tell((machine) -> machine.finished(run, error, shard.isValid()));
	}

	/** Returns why a run's thread was interrupted, or {@code null} if it was not. */
	Interruption interruptionOf(Run run) {
		return this.interruptions.get(run);
	}

	JobCommand command(JobCommand.Kind kind, JobKey target) {
		JobCommand command = new JobCommand(kind, target, now(), 0);
		this.store.commit(Transaction.builder().put(command.key(ROOT), command.encode()).build());
		return new JobCommand(kind, target, now(), this.store.revision());
	}

	Progress storedProgress() {
		ProgressLog log = new ProgressLog(ROOT, "reader");
		log.update(stored("log"));
		return log.get(KEY);
	}

	List<Entry> stored(String folder) {
		return this.store.list(ROOT + "/" + folder).entries();
	}

	void deleteStored(String folder) {
		Transaction.Builder transaction = Transaction.builder();
		stored(folder).forEach((entry) -> transaction.delete(entry.key()));
		this.store.commit(transaction.build());
	}

	/** A process. Its machine wakes up only for an event, or when it has asked to. */
	final class Instance implements JobActions {

		final String session = "p" + ++ScriptedJobs.this.lastInstance;

		final JobStateMachine machine = new JobStateMachine(ROOT, this.session, this.session,
				ScriptedJobs.this.jobIds.stream().map(ScriptedJobs.this::job).toList(), MAX_HANDOFF_TIME, this);

		boolean canWrite = true;

		boolean seesChanges = true;

		Duration writeLatency = ofMillis(1);

		private boolean crashed;

		private long wakeUpAt = Time.NEVER_NANOS;

		Instance() {
			ScriptedJobs.this.store.listen((events, revision) -> readStore());
			readStore();
		}

		private void readStore() {
			if (this.seesChanges && !this.crashed) {
				Snapshot snapshot = ScriptedJobs.this.store.list(ROOT);
				tell((machine) -> machine.onSnapshot(snapshot.entries(), snapshot.revision()));
			}
		}

		Ownership own(String shardId) {
			Ownership shard = new Ownership(this, shardId, ++ScriptedJobs.this.lastEpoch);
			ScriptedJobs.this.shards.put(shardId, shard.epoch());
			tell((machine) -> machine.add(shard, ScriptedJobs.this.time.nowNanos(),
					(job) -> ScriptedJobs.this.schedule));
			return shard;
		}

		void crash() {
			this.crashed = true;
		}

		/** Queues an event, which the machine gets as soon as time passes. */
		void tell(Consumer<JobStateMachine> event) {
			ScriptedJobs.this.time.after(0, () -> step(() -> event.accept(this.machine)));
		}

		private void step(Runnable event) {
			if (this.crashed) {
				return;
			}
			long at = this.machine.on(new Time(ScriptedJobs.this.time.nowNanos(), now()), event);
			if (at != this.wakeUpAt) {
				this.wakeUpAt = at;
				ScriptedJobs.this.time.at(at, () -> wakeUp(at));
			}
		}

		private void wakeUp(long at) {
			if (at == this.wakeUpAt) {
				step(() -> this.wakeUpAt = Time.NEVER_NANOS);
			}
		}

		@Override
		public void start(Run run) {
			ScriptedJobs.this.runs.add(run);
		}

		@Override
		public void interrupt(Run run) {
			assertThat(ScriptedJobs.this.interruptions.put(run, run.interruption())).as("earlier interrupt").isNull();
		}

		@Override
		public void ignoredInterrupt(Run run) {
			ScriptedJobs.this.reportedAsStuck.add(run);
		}

		@Override
		public void gaveUp(Job job, Shard shard) {
			ScriptedJobs.this.givenUp.add(shard);
		}

		@Override
		public void commit(Transaction transaction, LongConsumer done) {
			ScriptedJobs.this.time.after(this.writeLatency.toNanos(), () -> {
				boolean applied = this.canWrite && ScriptedJobs.this.store.commit(transaction).applied();
				step(() -> done.accept(applied ? ScriptedJobs.this.store.revision() : 0));
			});
		}

		@Override
		public Map<String, Long> shardEpochs() {
			return ScriptedJobs.this.shards;
		}

	}

	/** A shard at one instance, with one epoch. */
	final class Ownership extends ManagedShard {

		final Instance instance;

		private boolean valid = true;

		private int checks;

		private Ownership(Instance instance, String id, long epoch) {
			super("shop", id, epoch, ScriptedJobs.this.time::nowNanos);
			this.instance = instance;
		}

		/** Ends the ownership, as the end of its session does, and tells the machine. */
		void lose() {
			expireUnnoticed();
			this.instance.tell(JobStateMachine::checkRuns);
			pass(Duration.ZERO);
		}

		void expireUnnoticed() {
			// A driver checks the runs each second. A lease counts from the last.
			this.instance.tell(JobStateMachine::checkRuns);
			pass(Duration.ZERO);
			this.valid = false;
		}

		/** Takes the driver's steps: drains the shard, stores its progress, drops it. */
		void beginHandoff() {
			backgroundWork().drain().thenRun(this::quiesceAndDrop);
		}

		/** Skips the drain, as a shutdown does whose time is up. */
		void quiesceAndDrop() {
			this.instance.tell((machine) -> machine.quiesce(this, () -> this.instance.tell(this::drop)));
		}

		private void drop(JobStateMachine machine) {
			assertThat(machine.interruptRuns(this)).as("the drop must wait").isFalse();
			machine.drop(this);
			this.valid = false;
		}

		/** Hands the shard off, and ends its process as soon as it is released. */
		void handOff() {
			beginHandoff();
			expectRelease();
			this.instance.crash();
		}

		void expectRelease() {
			assertThat(this.valid).as("held until now").isTrue();
			passUntil(() -> !this.valid, MOMENT);
			assertThat(this.valid).as("still held").isFalse();
		}

		void reschedule(Schedule schedule) {
			this.instance.tell((machine) -> machine.reschedule(this, (job) -> schedule));
		}

		@Override
		public String sessionId() {
			return this.instance.session;
		}

		@Override
		public String task() {
			return null;
		}

		@Override
		public boolean isValid() {
			// A machine that plans in an endless loop would otherwise hang the test.
			if (++this.checks > MAX_STEPS) {
				throw new AssertionError("a machine keeps planning");
			}
			return this.valid;
		}

	}

}
