package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

import dev.sm.coordination.Entry;
import dev.sm.internal.job.machine.Run.Interruption;
import dev.sm.internal.job.machine.ScheduledShard.Stage;
import dev.sm.internal.ownership.BackgroundWork;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this instance starts and interrupts the runs of one service's jobs, and
 * when it stores their progress. The driver calls {@link #on(Time, Runnable)} for each
 * event, and again at the wake-up time that the method returns. Not thread-safe.
 * <p>
 * A run is <em>orphaned</em> if it is still executing after this instance has lost its
 * shard. A long run may continue in that state under a lease; see {@link Run}. A
 * <em>barrier</em> is a write that this instance makes to the progress log after it has
 * acquired a shard. Once this instance has read the log up to the barrier, it has seen
 * everything that the shard's previous owners wrote before the barrier. A <em>planned
 * release</em> gives up a shard for a handoff, a restart or a deletion.
 */
public final class JobStateMachine {

	/**
	 * If the wall clock jumps by more than this amount relative to the monotonic clock,
	 * the due times of all jobs are recalculated.
	 */
	private static final Duration MAX_CLOCK_STEP = Duration.ofSeconds(30);

	/**
	 * How long a shard waits to read its barrier from the progress log before a new
	 * barrier is written. If another instance compacts the log immediately after the
	 * write, this instance's watch may never report the barrier. Without a retry, the
	 * shard's jobs would then never start.
	 */
	private static final long BARRIER_TIMEOUT_NANOS = Duration.ofSeconds(5).toNanos();

	/**
	 * The number of shards for which timers are delayed by 1 millisecond. The delay lets
	 * one wake-up start several runs, which saves thread switches in a large service.
	 */
	private static final int SHARDS_PER_MILLI_OF_SLACK = 100;

	private static final int MAX_SLACK_MILLIS = 50;

	private final String root;

	private final String participant;

	private final Duration maxHandoffTime;

	private final JobActions actions;

	private final Map<String, JobBulkhead> bulkheads = new LinkedHashMap<>();

	private final Map<String, ScheduledShard> shards = new LinkedHashMap<>();

	private final Set<ScheduledShard> loading = new LinkedHashSet<>();

	private final Set<ScheduledShard> saving = new LinkedHashSet<>();

	/**
	 * The jobs whose run continues under a lease after the loss of its shard. A job stays
	 * in this set until the end of the run is stored.
	 */
	private final Set<ShardJob> jobsWithLeasedOrphans = new LinkedHashSet<>();

	/** The callbacks of {@link #whenOrphansEnded} that are still waiting. */
	private final List<Runnable> orphanCallbacks = new ArrayList<>();

	/** The jobs that wait for a time on the monotonic clock, in nanoseconds. */
	private final JobQueue<Long> monotonicTimers = new JobQueue<>(Time.NEVER_NANOS);

	private final JobQueue<Instant> wallTimers = new JobQueue<>(Time.WALL_NEVER);

	private final Commands commands = new Commands();

	private final ProgressLog log;

	private final ProgressWriter writer;

	private final LogCleaner cleaner;

	private Time time = new Time(0, Instant.EPOCH);

	/** The readings of both clocks when the last jump of the wall clock was detected. */
	private Time lastClockStep = this.time;

	/** The store revision up to which this instance has read progress and commands. */
	private long revision;

	/**
	 * When the application's startup began, or {@code null} once the application is
	 * ready.
	 */
	private @Nullable Instant startingSince;

	/**
	 * The session ids of the processes that have recently crashed. The runs of those
	 * processes have certainly ended, so there is no need to wait for their leases.
	 */
	private Set<String> crashedSessions = Set.of();

	private boolean stopping;

	private long checkRunsAtNanos = Time.NEVER_NANOS;

	private long retryBarrierAtNanos = Time.NEVER_NANOS;

	/**
	 * Creates a state machine.
	 * @param root the prefix of the jobs' keys in the store
	 * @param processId an id that is unique to this process and is never reused
	 * @param participant the id of this instance
	 * @param maxHandoffTime how long a planned handoff may take before the runs that
	 * became due during the handoff count as missed
	 */
	public JobStateMachine(String root, String processId, String participant, List<Job> jobs, Duration maxHandoffTime,
			JobActions actions) {
		this.participant = participant;
		this.root = root;
		this.maxHandoffTime = maxHandoffTime;
		this.actions = actions;
		jobs.forEach((job) -> this.bulkheads.put(job.id(), new JobBulkhead(job)));
		this.log = new ProgressLog(root, processId);
		this.writer = new ProgressWriter(this.log, actions, this::onWritten);
		this.cleaner = new LogCleaner(jobs, this.log, this.commands, actions);
	}

	/**
	 * Processes an event, and then does all work that is due.
	 * @param event a callback that invokes other methods of this state machine, or does
	 * nothing if the driver only wants to wake the state machine up
	 * @return when to call this method again, in nanoseconds of the monotonic clock, or
	 * {@link Time#NEVER_NANOS}
	 */
	public long on(Time time, Runnable event) {
		this.time = time;
		if (Duration.between(this.lastClockStep.toWall(time.nowNanos()), time.wall())
			.abs()
			.compareTo(MAX_CLOCK_STEP) > 0) {
			this.lastClockStep = time;
			this.shards.values().forEach(this::plan);
		}
		event.run();
		if (time.nowNanos() >= this.checkRunsAtNanos) {
			checkRuns();
		}
		if (time.nowNanos() >= this.retryBarrierAtNanos) {
			this.retryBarrierAtNanos = Time.NEVER_NANOS;
			this.loading.forEach((owned) -> this.writer.requestBarrier(owned, time));
		}
		this.monotonicTimers.drainDue(time.nowNanos(), this::plan);
		this.wallTimers.drainDue(time.wall(), this::plan);
		this.bulkheads.values().forEach(this::startRuns);
		this.writer.writeIfDue(time);
		this.cleaner.cleanIfDue(time);
		this.jobsWithLeasedOrphans.removeIf((job) -> job.run() == null && job.isStored());
		if (this.jobsWithLeasedOrphans.isEmpty()) {
			this.orphanCallbacks.forEach(Runnable::run);
			this.orphanCallbacks.clear();
		}
		long nextTimerAtNanos = Math.min(this.monotonicTimers.earliestTime(),
				time.toMonotonicNanos(this.wallTimers.earliestTime()));
		if (nextTimerAtNanos != Time.NEVER_NANOS) {
			nextTimerAtNanos += TimeUnit.MILLISECONDS
				.toNanos(Math.min(this.shards.size() / SHARDS_PER_MILLI_OF_SLACK, MAX_SLACK_MILLIS));
		}
		long nextStoreWorkAtNanos = Math.min(this.retryBarrierAtNanos,
				Math.min(this.writer.wakeUpAtNanos(), this.cleaner.wakeUpAtNanos()));
		return Math.min(this.checkRunsAtNanos, Math.min(nextTimerAtNanos, nextStoreWorkAtNanos));
	}

	/**
	 * Sets whether the application is starting. Scheduled runs wait until the application
	 * is ready. Runs that are requested during startup do not wait, because the startup
	 * code may be waiting for them.
	 */
	public void setStarting(boolean starting) {
		this.startingSince = starting ? this.time.wall() : null;
		this.shards.values().forEach(this::plan);
	}

	/**
	 * Sets whether the application is shutting down. During shutdown, the release of a
	 * shard no longer waits for a run that the shard's previous owner is still executing.
	 */
	public void setStopping(boolean stopping) {
		this.stopping = stopping;
		this.shards.values().forEach(this::plan);
	}

	/**
	 * Adds a shard. Its jobs start as soon as their stored progress has been read.
	 * @param ownedAtNanos the monotonic time at which this instance became the shard's
	 * owner
	 */
	public void add(Shard shard, long ownedAtNanos, Function<Job, Schedule> schedules) {
		ScheduledShard last = this.shards.get(shard.id());
		if (last != null) {
			drop(last.shard);
		}
		ScheduledShard owned = new ScheduledShard(shard, this.participant, ownedAtNanos);
		for (JobBulkhead bulkhead : this.bulkheads.values()) {
			if (bulkhead.job.runsFor(shard.id())) {
				owned.jobs.add(new ShardJob(bulkhead.job, owned, schedules.apply(bulkhead.job)));
			}
		}
		this.shards.put(shard.id(), owned);
		this.loading.add(owned);
		this.writer.requestBarrier(owned, this.time);
	}

	/**
	 * Changes the schedules of a shard's jobs. If a job is running, its new schedule
	 * takes effect when the run ends.
	 */
	public void reschedule(Shard shard, Function<Job, Schedule> schedules) {
		ScheduledShard owned = owned(shard);
		if (owned != null) {
			owned.jobs.forEach((job) -> job.reschedule(schedules.apply(job.job)));
			plan(owned);
		}
	}

	/**
	 * Prepares the release of a shard: starts no more runs for the shard, waits for the
	 * runs in progress to end, and stores their progress. For a planned release, the
	 * caller drains the shard's {@link BackgroundWork} first.
	 * @param done called when the progress is stored, or when the shard is removed with
	 * {@link #drop}, whichever happens first
	 */
	public void quiesce(Shard shard, Runnable done) {
		ScheduledShard owned = owned(shard);
		if (owned == null) {
			done.run();
			return;
		}
		owned.quiesceCallbacks.add(done);
		if (owned.mayRun()) {
			owned.stage = Stage.LEAVING;
			if (owned.shard.isValid() && owned.jobs.stream().anyMatch(this::isBusy)) {
				// Store the handoff of the idle jobs now, because a busy job may ignore
				// its interrupt and prevent the final write. The next owner would then
				// assume that the idle jobs had crashed too, and skip their at-most-once
				// runs.
				handOver(owned.jobs.stream().filter((job) -> job.hasTakenOver() && !isBusy(job)).toList());
			}
			plan(owned);
		}
		else if (owned.stage == Stage.LOADING || owned.stage == Stage.ENDED) {
			end(owned);
		}
	}

	/**
	 * Interrupts the runs of a shard whose release cannot wait any longer. If the shard
	 * is already lost, runs with a valid lease continue.
	 * @return whether the caller should wait for an interrupted run to end
	 */
	public boolean interruptRuns(Shard shard) {
		ScheduledShard owned = owned(shard);
		if (owned == null) {
			return false;
		}
		List<Run> runs = owned.jobs.stream().map(ShardJob::run).filter(Objects::nonNull).toList();
		for (Run run : runs) {
			if (owned.shard.isValid()) {
				interrupt(run, Interruption.SHUTDOWN);
			}
			check(run);
		}
		if (!runs.isEmpty()) {
			plan(owned);
		}
		return runs.stream().anyMatch((run) -> run.interruption() != null && !isTimedOutOnObsoleteShard(run, owned));
	}

	/**
	 * Interrupts, at shutdown, all runs that are still executing although this instance
	 * has lost their shard.
	 */
	public void interruptOrphans() {
		this.bulkheads.values()
			.forEach((bulkhead) -> bulkhead.orphans.forEach((run) -> interrupt(run, Interruption.SHUTDOWN)));
	}

	/**
	 * Registers a callback that is invoked when all runs that continue under a lease have
	 * ended, and their ends are stored. The shutdown waits for the callback, so that the
	 * next owners do not have to wait for the leases to expire.
	 */
	public void whenOrphansEnded(Runnable done) {
		this.orphanCallbacks.add(done);
	}

	/**
	 * Removes a shard, and interrupts its runs unless they may continue under a lease.
	 */
	public void drop(Shard shard) {
		ScheduledShard owned = owned(shard);
		if (owned != null) {
			interruptRuns(shard);
			this.shards.remove(shard.id());
			end(owned);
			this.cleaner.scanSoon(shard.epoch(), this.time);
		}
	}

	/**
	 * Permanently stops scheduling the jobs of a shard, and invokes the callbacks that
	 * were passed to {@link #quiesce}.
	 */
	private void end(ScheduledShard owned) {
		boolean loaded = owned.stage != Stage.LOADING && owned.stage != Stage.ENDED;
		this.loading.remove(owned);
		owned.stage = Stage.ENDED;
		this.saving.remove(owned);
		if (loaded) {
			plan(owned);
		}
		owned.quiesceCallbacks.forEach(Runnable::run);
		owned.quiesceCallbacks.clear();
	}

	private @Nullable ScheduledShard owned(Shard shard) {
		ScheduledShard owned = this.shards.get(shard.id());
		return (owned != null && owned.shard.epoch() == shard.epoch()) ? owned : null;
	}

	/**
	 * Processes the end of a run.
	 * @param error the class name of the exception that the run threw, or {@code null}
	 * @param held whether this instance still held the shard when the run ended
	 */
	public void finished(Run run, @Nullable String error, boolean held) {
		ShardJob job = run.shardJob;
		if (bulkhead(job).finished(run, this.time.nowNanos())) {
			this.writer.flushSoon();
		}
		job.finished(run, error, held, this.time);
		if (run.trigger.request() != null) {
			this.cleaner.scanSoon(0, this.time);
		}
		this.writer.save(job, this.time);
		ScheduledShard current = this.shards.get(job.key.shard());
		if (job.owned.stage == Stage.ACTIVE) {
			plan(job);
		}
		else if (current != null) {
			plan(current);
		}
	}

	/**
	 * Checks all runs in progress. This writes or renews the leases of long runs, and
	 * interrupts each run that has timed out, or has lost its shard and has no valid
	 * lease. The driver calls this method when a shard is lost. The driver also calls it
	 * periodically while {@link #hasRuns()} is true, because a lease is measured from the
	 * last check at which the shard was still held.
	 */
	public void checkRuns() {
		this.checkRunsAtNanos = Time.NEVER_NANOS;
		runs().forEach(this::check);
	}

	private void check(Run run) {
		boolean held = run.shard().isValid();
		// Guarantee J1: a run that has neither its shard nor a valid lease must be
		// interrupted, because the next owner may start the same run again.
		if (!run.extendLease(held, this.time.nowNanos()) || (!held && hasNewerOwnerWritten(run))) {
			interrupt(run, Interruption.NOT_HELD);
		}
		if (!held) {
			bulkhead(run.shardJob).markOrphaned(run);
		}
		if (run.isOverdue(this.time.nowNanos()) && run.interruption() == null) {
			interrupt(run, Interruption.TIMEOUT);
			run.shardJob.timedOut(run, this.time);
			this.writer.save(run.shardJob, this.time);
		}
		else if (run.isOverdue(this.time.nowNanos())) {
			run.markStuck();
			bulkhead(run.shardJob).stuck.add(run);
			this.actions.ignoredInterrupt(run);
			this.jobsWithLeasedOrphans.remove(run.shardJob);
			ScheduledShard owned = this.shards.get(run.shard().id());
			if (owned != null) {
				plan(owned);
			}
		}
		ScheduledShard current = this.shards.get(run.shard().id());
		if (current != null && current.mayRun() && isTimedOutOnObsoleteShard(run, current)) {
			plan(current);
		}
		if (run.interruption() == null) {
			maintainLease(run, held);
		}
		this.checkRunsAtNanos = Math.min(this.checkRunsAtNanos, run.deadlineNanos());
	}

	private void maintainLease(Run run, boolean held) {
		if (this.time.nowNanos() >= run.nextLeaseWriteAtNanos(held)) {
			run.requestLeaseWrite(this.time.nowNanos());
			this.writer.save(run.shardJob, this.time);
			this.writer.flushSoon();
		}
		if (!held) {
			this.jobsWithLeasedOrphans.add(run.shardJob);
		}
		this.checkRunsAtNanos = Math.min(this.checkRunsAtNanos, run.nextLeaseCheckAtNanos(held));
	}

	/**
	 * Whether a later owner of the shard has taken over the job, in which case the given
	 * run must stop. During a valid lease, this happens only if the store has lost the
	 * record of the lease.
	 */
	private boolean hasNewerOwnerWritten(Run run) {
		Progress stored = this.log.get(run.shardJob.key);
		return stored != null && stored.version().epoch() > run.shard().epoch();
	}

	private void interrupt(Run run, Interruption reason) {
		if (!run.markInterrupted(reason, this.time.nowNanos())) {
			return;
		}
		this.checkRunsAtNanos = Math.min(this.checkRunsAtNanos, run.deadlineNanos());
		this.actions.interrupt(run);
		if (run.withdrawLeaseIfHeld()) {
			this.writer.save(run.shardJob, this.time);
		}
	}

	/**
	 * Sets the session ids of the processes that have recently crashed, and stops waiting
	 * for the runs of those processes.
	 */
	public void setCrashedSessions(Set<String> sessions) {
		this.crashedSessions = sessions;
		load();
	}

	/** Processes a snapshot of all progress and commands in the store at a revision. */
	public void onSnapshot(Iterable<Entry> entries, long revision) {
		List<Entry> segments = new ArrayList<>();
		List<Entry> commands = new ArrayList<>();
		String commandPrefix = this.root + "/commands/";
		for (Entry entry : entries) {
			if (entry.key().startsWith(commandPrefix)) {
				commands.add(entry);
			}
			else {
				segments.add(entry);
			}
		}
		this.revision = revision;
		if (this.log.update(segments)) {
			restoreLostProgress();
		}
		this.commands.update(commands, revision).forEach(this::onCommandChanged);
		load();
	}

	/**
	 * Writes the progress of this instance's jobs again if it is missing from the store.
	 * Another instance may have deleted the progress because it wrongly assumed that the
	 * shard had been removed.
	 */
	private void restoreLostProgress() {
		for (ScheduledShard owned : this.shards.values()) {
			for (ShardJob job : owned.jobs) {
				if (owned.mayRun() && job.hasTakenOver() && job.isStored() && this.log.get(job.key) == null) {
					job.requireWrite();
					this.writer.save(job, this.time);
				}
			}
		}
	}

	/**
	 * Applies a command that this instance has just stored, without waiting for the next
	 * snapshot of the store.
	 */
	public void onCommandStored(JobCommand command) {
		if (command.revision() > this.revision) {
			this.commands.put(command.key(this.root), command);
			onCommandChanged(command.target());
		}
	}

	private void onCommandChanged(JobKey target) {
		this.cleaner.scanSoon(0, this.time);
		ScheduledShard one = this.shards.get(target.shard());
		if (one != null) {
			plan(one);
		}
		else if (target.isAllShards()) {
			this.shards.values().forEach(this::plan);
		}
	}

	private void onWritten() {
		checkRuns();
		this.cleaner.compactSoon(this.time);
		this.retryBarrierAtNanos = this.time.nowNanos() + BARRIER_TIMEOUT_NANOS;
		load();
		for (ScheduledShard owned : List.copyOf(this.saving)) {
			if (owned.jobs.stream().allMatch(ShardJob::isStored)) {
				end(owned);
			}
		}
	}

	/**
	 * Loads the progress of each waiting shard for which this instance has read the log
	 * up to the shard's barrier.
	 */
	private void load() {
		// Guarantee J4: before the barrier has been read, the local copy of the log may
		// lack the previous owner's last write. A job would then continue from a stale
		// due time, and repeat a completed run.
		this.loading.stream().filter((each) -> each.barrierRevision <= this.revision).toList().forEach(this::load);
		if (this.loading.isEmpty()) {
			this.retryBarrierAtNanos = Time.NEVER_NANOS;
		}
	}

	/**
	 * Resumes each job of a shard from its stored progress, except for the jobs that must
	 * still wait for a run of the previous owner.
	 */
	private void load(ScheduledShard owned) {
		if (owned.stage == Stage.LOADING) {
			owned.stage = Stage.ACTIVE;
			this.cleaner.scanSoon(owned.shard.epoch(), this.time);
		}
		for (ShardJob job : owned.jobs) {
			Progress last = Objects.requireNonNullElseGet(this.log.get(job.key), job::lastSeenProgress);
			if (!job.hasTakenOver() && (this.crashedSessions.contains(last.run().session())
					|| !job.keepWaitingForPreviousOwner(last, this.time))) {
				job.takeOver(last, this.commands.lastRunRequest(job.key), this.maxHandoffTime, this.time);
			}
		}
		if (owned.jobs.stream().allMatch(ShardJob::hasTakenOver)) {
			this.loading.remove(owned);
		}
		plan(owned);
	}

	/**
	 * Decides the next step for all jobs of a shard. If the shard is being released and
	 * no run delays the release any more, this method first schedules the final write of
	 * the jobs' progress.
	 */
	private void plan(ScheduledShard owned) {
		// Guarantee J3: the release waits until the shard's runs have ended by
		// themselves. Releasing the shard earlier would interrupt them.
		if (owned.stage == Stage.LEAVING && owned.jobs.stream().noneMatch(this::delaysRelease)) {
			List<ShardJob> takenOver = owned.jobs.stream().filter(ShardJob::hasTakenOver).toList();
			if (takenOver.isEmpty()) {
				end(owned);
				return;
			}
			owned.stage = Stage.SAVING;
			handOver(takenOver);
			this.loading.remove(owned);
			this.saving.add(owned);
		}
		owned.jobs.forEach(this::plan);
	}

	private void handOver(List<ShardJob> jobs) {
		for (ShardJob job : jobs) {
			job.reconcile(this.commands.lastPauseOrResume(job.key), this.time);
			job.handOver();
		}
		this.writer.flushSoon();
	}

	/**
	 * Whether a job is running for its shard. Except during shutdown, a job also counts
	 * as busy while this instance waits for the previous owner's run. If the shard moved
	 * during that wait, the next owner would have to wait from the beginning.
	 */
	private boolean isBusy(ShardJob job) {
		return bulkhead(job).isRunning(job.key.shard()) || (!job.hasTakenOver() && !this.stopping);
	}

	/**
	 * Whether the planned release of a shard must wait for a job. The restart or deletion
	 * of a shard does not wait for a run that has timed out. Such a run may be blocked on
	 * a connection that only the {@code @OnShardDrop} method will close.
	 */
	private boolean delaysRelease(ShardJob job) {
		Run run = bulkhead(job).running(job.key.shard());
		return isBusy(job) && (run == null || !isTimedOutOnObsoleteShard(run, job.owned));
	}

	private static boolean isTimedOutOnObsoleteShard(Run run, ScheduledShard owned) {
		return run.interruption() == Interruption.TIMEOUT && owned.shard.isObsolete();
	}

	/**
	 * Decides the next step for a job: queuing it for a bulkhead permit, setting a timer,
	 * or waiting for an event. Call this method after every change that may affect the
	 * job.
	 */
	private void plan(ShardJob job) {
		if (job.run() == null && job.owned.mayRun() && delaysRelease(job)) {
			job.holdPermitForEarlierRun();
		}
		else if (job.run() == null || !delaysRelease(job)) {
			job.releasePermit();
		}
		ShardJob.Trigger trigger = null;
		long wakeUpAtNanos = Time.NEVER_NANOS;
		Instant wakeUpByWall = Time.WALL_NEVER;
		if (job.owned.mayRun() && !job.hasTakenOver()) {
			if (this.time.nowNanos() < job.previousLeaseEndsAtNanos()) {
				wakeUpAtNanos = job.previousLeaseEndsAtNanos();
			}
			else if (job.owned.barrierSentAtNanos < job.previousLeaseEndsAtNanos()) {
				this.writer.requestBarrier(job.owned, this.time);
			}
		}
		else if (job.owned.mayRun() && job.run() == null) {
			job.reconcile(this.commands.lastPauseOrResume(job.key), this.time);
			long earliestStartAtNanos = earliestStartAtNanos(job);
			if (earliestStartAtNanos > this.time.nowNanos()) {
				wakeUpAtNanos = earliestStartAtNanos;
			}
			else {
				trigger = job.evaluateTrigger(this.commands.lastRunRequest(job.key), this.time);
				if (trigger != null && job.giveUpIfAbortedTooOften(trigger, this.time)) {
					this.actions.gaveUp(job.job, job.owned.shard);
					plan(job);
					return;
				}
				wakeUpAtNanos = (trigger == null) ? job.wakeUpAtNanos(this.time) : Time.NEVER_NANOS;
				wakeUpByWall = (trigger == null && wakeUpAtNanos == Time.NEVER_NANOS) ? job.wakeUpByWallClock()
						: Time.WALL_NEVER;
			}
		}
		else if (job.owned.mayRun()) {
			job.applyPauseOrResume(this.commands.lastPauseOrResume(job.key), this.time);
		}
		this.monotonicTimers.set(job, wakeUpAtNanos);
		this.wallTimers.set(job, wakeUpByWall);
		bulkhead(job).queue.set(job, (trigger != null) ? job.queueOrder(trigger, this.time) : Time.WALL_NEVER);
		if (job.run() == null && job.setTrigger(trigger)) {
			this.writer.flushSoon();
		}
		this.writer.save(job, this.time);
	}

	/**
	 * Returns the earliest monotonic time at which a job may start, or
	 * {@link Time#NEVER_NANOS} if the job must wait for another event.
	 */
	private long earliestStartAtNanos(ShardJob job) {
		// Guarantee J1: a run that started while the job is busy, or after the loss of
		// the shard, could overlap with another run for the same shard.
		if (job.owned.stage != Stage.ACTIVE || isBusy(job) || !job.owned.shard.isValid() || waitsForStartup(job)) {
			return Time.NEVER_NANOS;
		}
		// Start no run while the shard is draining for shutdown. The shutdown timeout
		// could interrupt the run, and an at-most-once run is never retried.
		if (this.stopping && job.owned.shard.backgroundWork().isDraining()) {
			return Time.NEVER_NANOS;
		}
		OptionalLong delayNanos = job.admissionDelayNanos();
		return delayNanos.isPresent() ? this.time.nowNanos() + delayNanos.getAsLong() : Time.NEVER_NANOS;
	}

	private boolean waitsForStartup(ShardJob job) {
		JobCommand request = job.ifPending(this.commands.lastRunRequest(job.key));
		return this.startingSince != null && (request == null || request.issued().isBefore(this.startingSince));
	}

	/**
	 * Starts the queued runs of a job for as long as its bulkhead has free permits. A run
	 * first waits until its start is stored, so that a crash can be counted. To save
	 * writes, that wait is skipped during a burst of short runs, unless the previous
	 * attempt was aborted.
	 */
	private void startRuns(JobBulkhead bulkhead) {
		// Guarantee J6: each run needs a permit, or all shards that are due at the same
		// time would get a thread concurrently.
		while (bulkhead.availablePermits() > 0) {
			ShardJob job = bulkhead.queue.first();
			if (job == null || !job.mayStart()) {
				return;
			}
			if (job.wasAborted() || !bulkhead.isInBurst(this.time.nowNanos())) {
				writeStartsAhead(bulkhead.queue.first(bulkhead.availablePermits()));
			}
			if (!job.mayStart()) {
				// The run now waits until its start is stored.
				return;
			}
			bulkhead.queue.set(job, Time.WALL_NEVER);
			if (earliestStartAtNanos(job) <= this.time.nowNanos() && job.tryAcquirePermit()) {
				Run run = job.start(this.time);
				bulkhead.runs.put(job.key.shard(), run);
				this.checkRunsAtNanos = Math.min(this.checkRunsAtNanos,
						Math.min(run.deadlineNanos(), run.nextLeaseWriteAtNanos(true)));
				this.writer.save(job, this.time);
				this.actions.start(run);
			}
			else if (job.owned.shard.isValid()) {
				// The shard has begun to drain since the run was queued, so the run may
				// not start now.
				plan(job);
			}
		}
	}

	private void writeStartsAhead(List<ShardJob> jobs) {
		for (ShardJob job : jobs) {
			job.writeStartAhead();
			if (!job.mayStart()) {
				this.writer.save(job, this.time);
				this.writer.flushSoon();
			}
		}
	}

	private JobBulkhead bulkhead(ShardJob job) {
		return Objects.requireNonNull(this.bulkheads.get(job.job.id()));
	}

	private List<Run> runs() {
		return this.bulkheads.values()
			.stream()
			.flatMap((bulkhead) -> Stream.concat(bulkhead.runs.values().stream(), bulkhead.orphans.stream()))
			.toList();
	}

	public boolean hasRuns() {
		return !runs().isEmpty();
	}

	/**
	 * Returns the latest known progress of a job, or {@code null} if there is none. The
	 * progress comes from memory if this instance owns the shard, and otherwise from the
	 * log.
	 */
	public @Nullable Progress progress(JobKey key) {
		Progress stored = this.log.get(key);
		ScheduledShard owned = this.shards.get(key.shard());
		if (owned != null && (stored == null || stored.version().epoch() <= owned.shard.epoch())) {
			for (ShardJob job : owned.jobs) {
				if (job.hasTakenOver() && job.key.equals(key)) {
					return job.progressToReport(this.time);
				}
			}
		}
		return stored;
	}

	public boolean isPaused(JobKey key) {
		return this.commands.isPaused(key, progress(key));
	}

}
