package dev.sm.internal.job.machine;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

import dev.sm.internal.job.machine.JobSimulation.Clocks;
import dev.sm.internal.job.machine.Run.Outcome;
import dev.sm.internal.job.machine.Schedule.Cron;
import dev.sm.internal.job.machine.Schedule.Periodic;
import dev.sm.internal.job.machine.SimulatedInstance.Lease;
import dev.sm.job.ShardScheduled.Missed;

import static dev.sm.internal.job.machine.JobSimulation.MILLI;
import static dev.sm.internal.job.machine.JobSimulation.SECOND;
import static dev.sm.internal.job.machine.JobSimulation.TTL;
import static dev.sm.internal.job.machine.JobSimulation.WINDOW;

/**
 * What has really happened to one job for one shard, and so what may and must happen
 * next. It knows nothing of the store's content.
 */
final class JobHistory {

	/** How long a job waits after a second crash in a row. */
	static final long CRASH_BACKOFF = 60 * SECOND;

	private final JobSimulation world;

	private final Job job;

	private final JobKey key;

	/** Finished runs that no instance may have forgotten. */
	private final List<Done> done = new ArrayList<>();

	private final Set<String> startedOnce = new HashSet<>();

	private Lease lease;

	private Run run;

	private Schedule schedule;

	/** How often the schedule has changed. */
	private int changes;

	private int changesAtStart;

	private int failuresAtStart;

	private long startedAt;

	private long endedAt;

	/** The last change that takes a moment to have its effect. */
	private long changedAt;

	private long releasedAt;

	/** Whether the store must know the due time of the current schedule. */
	private boolean settled;

	/** When a scheduled run must have started, if it is settled. */
	private long owedAt;

	/** No cron time before this wall time may run, since the job was switched off. */
	private long offUntil;

	/** The first epoch since the shard was added. */
	private long firstEpoch;

	private long wanted;

	/** Whether its runs end their instances, until it is given up. */
	private boolean fatal;

	/** How many instances the current run has ended. */
	private int deaths;

	/** When it last began to end one. */
	private long lastDeathAt;

	/** Whether the store may show it as cut off twice, so that a new owner waits. */
	private boolean backsOff;

	/** The due time of that run. */
	private Instant fatalDue;

	/** The owners that were lost since the store has surely had a success. */
	private int losses;

	private int allLosses;

	private boolean succeeded;

	/** The last time at which a long run was in progress. */
	private long longRunAt = Time.NONE_NANOS;

	/** Whether the store may show a long run of a former owner. */
	private boolean leftBehind;

	/** The last run that was done without its shard, and who ran it. */
	private Done outlasted;

	private SimulatedInstance outlastedOn;

	private boolean paused;

	private boolean allPaused;

	/** Whether a pause for the shard alone may have outlived its removal. */
	private boolean pauseUnknown;

	JobHistory(JobSimulation world, Job job, JobKey key) {
		this.world = world;
		this.job = job;
		this.key = key;
	}

	void beginAnew() {
		this.done.clear();
		this.startedOnce.clear();
		this.wanted = 0;
		this.offUntil = 0;
		this.firstEpoch = Long.MAX_VALUE;
		this.pauseUnknown |= this.paused != this.allPaused;
		unsettle();
	}

	void unsettle() {
		this.settled = false;
		this.deaths = 0;
		this.changedAt = now();
	}

	void owned(Lease lease) {
		this.lease = lease;
		this.changedAt = now();
		this.firstEpoch = Math.min(this.firstEpoch, lease.epoch());
		this.backsOff |= this.losses >= 2;
		boolean missed = skips() && (now() - this.releasedAt > SECOND || this.world.clocks != Clocks.RIGHT);
		if (missed || this.world.clocks == Clocks.WRONG) {
			unsettle();
		}
		rescheduled();
	}

	void rescheduled() {
		Schedule schedule = this.lease.schedules.get(this.job);
		if (this.schedule == null || !schedule.text().equals(this.schedule.text())) {
			this.changes++;
			unsettle();
		}
		this.schedule = schedule;
	}

	void commanded(JobCommand.Kind kind, long revision, boolean all) {
		this.changedAt = now();
		if (kind == JobCommand.Kind.RUN) {
			this.wanted = revision;
			return;
		}
		this.paused = kind == JobCommand.Kind.PAUSE;
		this.allPaused = all ? this.paused : this.allPaused;
		this.pauseUnknown = false;
		unsettle();
	}

	void released(boolean planned) {
		Lease lease = this.lease;
		this.leftBehind |= (this.run != null && now() - this.startedAt >= SECOND)
				|| (!planned && this.longRunAt > lease.owner().savedUntil);
		if (!planned) {
			this.losses++;
			this.allLosses++;
			this.succeeded = false;
			this.done.removeIf((run) -> run.epoch() == lease.epoch() && run.endedAt() > lease.owner().savedUntil);
		}
		if (planned && isSteady() && !mayAwaitFormerOwner() && this.schedule == Schedule.Off.DISABLED) {
			this.offUntil = this.world.wall();
		}
		if (skips() && (!planned || !isSteady())) {
			this.wanted = planned ? this.wanted : 0;
			unsettle();
		}
		// a run that ignores the interrupt of a shutdown counts as cut off too
		this.allLosses += (planned && this.run != null) ? 1 : 0;
		this.releasedAt = now();
		this.lease = null;
	}

	/** An instance may lose what it has done in the last moments. */
	void troubled(SimulatedInstance instance) {
		if (instance.equals(this.outlastedOn) && now() - this.outlasted.endedAt() < WINDOW) {
			this.done.remove(this.outlasted);
		}
	}

	void becomeFatal() {
		this.fatal = !skips();
	}

	boolean isFatal(Run run) {
		if (this.fatal && run.trigger.request() == null && this.world.clocks == Clocks.RIGHT
				&& this.job.timeout() == null) {
			if (this.deaths == 1 && !run.due().equals(this.fatalDue)) {
				// the first instance had not even stored that its run was due
				this.deaths = 0;
			}
			this.fatalDue = run.due();
			check(++this.deaths <= 3, "J2", "ends more than three instances");
			check(this.deaths < 3 || now() - this.lastDeathAt >= CRASH_BACKOFF - MILLI, "J2",
					"ends three instances within a minute");
			this.lastDeathAt = now();
		}
		return this.fatal;
	}

	void gaveUp() {
		check(this.losses >= 2, "J2", "is given up although it was not cut off");
		this.fatal = false;
		this.wanted = 0;
		this.backsOff = true;
		unsettle();
	}

	boolean mayBackOff() {
		return this.backsOff;
	}

	boolean isLeftBehind() {
		return this.leftBehind;
	}

	void started(Run run, Lease lease) {
		check(lease.held(), "J1", "starts without its shard");
		check(this.run == null || !this.run.shard().held(), "J1", "runs twice concurrently");
		check(this.run == null || !owner(this.run).goesOn(this.run), "J1", "overlaps a former owner's run");
		this.failuresAtStart = run.shardJob.progressToReport(new Time(run.startedAtNanos, run.started))
			.attempts()
			.failures();
		check(this.failuresAtStart <= this.job.retries(), "J2", "is retried too often");
		check(run.attempt() <= this.failuresAtStart + this.allLosses + 1, "J2", "counts too many attempts");
		this.leftBehind = false;
		this.run = run;
		this.changesAtStart = this.changes;
		this.startedAt = now();
		long request = run.trigger.requestRevision();
		check(request == 0 || this.done.stream().allMatch((other) -> other.request() < request), "J5",
				"runs twice for one request");
		if (run.trigger.scheduled()) {
			checkAskedFor(run, lease);
		}
	}

	private void checkAskedFor(Run run, Lease lease) {
		check(!(this.schedule instanceof Schedule.Off), "J5", "runs although it is switched off");
		check(!this.paused || this.pauseUnknown || !isSteady() || run.trigger.request() != null, "J5",
				"runs although it is paused");
		long due = run.due().toEpochMilli();
		check(!(this.schedule instanceof Cron cron) || next(cron, due - 1) == due, "J5", "runs at another time");
		Done last = this.done.stream().filter(Done::scheduled).reduce(null, (first, second) -> second);
		boolean sameOwner = last != null && last.epoch() == lease.epoch();
		if (last != null && this.schedule instanceof Periodic periodic
				&& (this.world.clocks != Clocks.WRONG || sameOwner) && last.changes() == this.changes) {
			long period = periodic.period().toNanos();
			long earliest = (periodic.kind() == Periodic.Kind.FIXED_DELAY) ? last.endedAt() + period
					: this.world.now(last.due()) + period;
			boolean comparable = periodic.kind() == Periodic.Kind.FIXED_DELAY || this.world.clocks == Clocks.RIGHT;
			check(!comparable || now() >= earliest - skew(lease), "J4", "runs before its period is over");
		}
		if (this.world.clocks != Clocks.WRONG && this.schedule instanceof Cron) {
			check(due <= this.world.wall() + SimulatedInstance.MAX_SKEW / MILLI, "J5", "runs early");
			check(this.world.clocks != Clocks.RIGHT || due <= this.world.wall(), "J5", "runs early");
			check(due >= this.offUntil - skew(lease) / MILLI, "J5", "runs for a time when it was switched off");
			boolean changed = last != null && last.changes() != this.changes && this.world.clocks != Clocks.RIGHT;
			check(last == null || changed || due > last.due(), "J5", "repeats a run that is done");
			check(!skips() || this.startedOnce.add(due + " " + run.attempt() + " " + this.changes), "J2",
					"repeats a run that must not happen twice");
		}
	}

	/** Each handoff may shift a period by the difference of two clocks. */
	private long skew(Lease lease) {
		long each = (this.world.clocks == Clocks.SKEWED) ? 4 * SimulatedInstance.MAX_SKEW : 2 * MILLI;
		return each * (lease.epoch() - this.firstEpoch + 1);
	}

	void ended(Run run, Outcome outcome) {
		if (!run.equals(this.run)) {
			// one that was given up has returned, and makes room
			this.changedAt = now();

			return;
		}

		this.run = null;
		this.endedAt = now();
		this.longRunAt = (now() - this.startedAt >= SECOND) ? now() : this.longRunAt;
		this.succeeded = outcome == Outcome.SUCCESS && run.shard().held();
		if (!run.shard().held()) {
			endedWithoutShard(run, outcome);
			return;
		}
		boolean over = switch (outcome) {
			case SUCCESS -> true;
			case FAILURE -> this.failuresAtStart >= this.job.retries();
			case ABORTED -> skips();
		};
		if (outcome != Outcome.SUCCESS || (skips() && this.wanted != 0)) {
			this.changedAt = now();
		}
		if (over && run.trigger.requestRevision() >= this.wanted) {
			this.wanted = 0;
		}
		if (over && outcome != Outcome.ABORTED) {
			this.done.add(done(run));
		}
		if (run.trigger.scheduled()) {
			this.owedAt = over ? Math.max(following(this.startedAt), now()) : now();
		}
	}

	private void endedWithoutShard(Run run, Outcome outcome) {
		this.changedAt = now();
		if (outcome == Outcome.ABORTED && !skips()) {
			return;
		}
		// the next owner may learn of this end, or not
		this.wanted = (run.trigger.requestRevision() >= this.wanted) ? 0 : this.wanted;
		unsettle();
		if (outcome == Outcome.SUCCESS && owner(run).isWellFor(TTL)
				&& this.world.shards.containsKey(this.key.shard())) {
			this.outlasted = done(run);
			this.outlastedOn = owner(run);
			this.done.add(this.outlasted);
		}
	}

	private Done done(Run run) {
		return new Done(run.shard().epoch(), this.changesAtStart, run.trigger.scheduled(),
				run.trigger.requestRevision(), run.due().toEpochMilli(), now());
	}

	private static SimulatedInstance owner(Run run) {
		return ((Lease) run.shard()).owner();
	}

	/** The latest time for the run after one that ends now. */
	private long following(long startedAt) {
		if (this.schedule instanceof Periodic periodic) {
			return ((periodic.kind() == Periodic.Kind.FIXED_RATE) ? startedAt : now()) + periodic.period().toNanos();
		}
		if (!(this.schedule instanceof Cron cron)) {
			return Time.NEVER_NANOS;
		}
		long wall = this.lease.owner().wall();
		// after a step back a job waits for three intervals, 2 minutes to 3 hours
		long wait = switch (this.world.clocks) {
			case RIGHT -> 0;
			case SKEWED -> 2 * SimulatedInstance.MAX_SKEW / MILLI;
			case WRONG ->
				Math.max(120_000, Math.min(10_800_000, 3 * (next(cron, next(cron, wall)) - next(cron, wall))));
		};
		return now() + (next(cron, wall + wait) - wall) * MILLI;
	}

	private static long next(Cron cron, long after) {
		return cron.next(Instant.ofEpochMilli(after)).toEpochMilli();
	}

	/** Checks that no run is owed although nothing is in its way. */
	void audit() {
		if (this.lease == null || this.lease.leaving || !isSteady() || this.lease.owner().runs(this.key)) {
			return;
		}
		this.losses = (this.succeeded && now() - this.endedAt >= WINDOW) ? 0 : this.losses;
		this.backsOff &= !this.succeeded || now() - this.endedAt < WINDOW;
		if (mayAwaitFormerOwner() || mayAwaitBackOff()) {
			return;
		}
		if (!this.settled) {
			this.settled = true;
			this.owedAt = following(now());
		}
		// a run may first wait for the store, and so do the shards whose turn comes after
		// it
		long claim = SECOND;
		if (now() - this.endedAt >= claim && this.lease.owner().hasRoomFor(this.job, claim)) {
			long slack = skew(this.lease) + claim;
			check(this.wanted == 0, "J2", "does not run on request");
			check(this.paused || this.pauseUnknown || now() - slack <= this.owedAt, "J2", "misses a run");
		}
	}

	/** While the owner waits for a former owner's long run, it stores nothing. */
	private boolean mayAwaitFormerOwner() {
		long timeout = Objects.requireNonNullElse(this.job.timeout(), Run.LEASE_DURATION).toNanos();
		long takeover = Math.min(timeout, Run.LEASE_DURATION.toNanos()) + Run.LEASE_MARGIN_NANOS + TTL;
		return this.leftBehind
				&& (this.run != null || now() - this.changedAt < takeover || !this.lease.owner().isWellFor(takeover));
	}

	/** The wait after two crashes begins when that for a former owner's run has ended. */
	private boolean mayAwaitBackOff() {
		long wait = CRASH_BACKOFF + WINDOW
				+ (this.leftBehind ? Run.LEASE_DURATION.toNanos() + Run.LEASE_MARGIN_NANOS + TTL : 0);
		return this.backsOff && (now() - this.changedAt < wait || !this.lease.owner().isWellFor(wait));
	}

	private boolean isSteady() {
		return this.lease.owner().isWellFor(WINDOW) && this.lease.owner().isReadyFor(WINDOW)
				&& now() - this.changedAt >= WINDOW;
	}

	private boolean skips() {
		return this.job.missed() == Missed.SKIP;
	}

	private long now() {
		return this.world.time.nowNanos();
	}

	private void check(boolean holds, String guarantee, String otherwise) {
		if (!holds) {
			this.world.check(false, guarantee, this.key + " " + otherwise);
		}
	}

	private record Done(long epoch, int changes, boolean scheduled, long request, long due, long endedAt) {
	}

}
