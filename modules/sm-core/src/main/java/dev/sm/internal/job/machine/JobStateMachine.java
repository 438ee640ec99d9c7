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
import dev.sm.internal.job.machine.OwnedShard.Stage;
import dev.sm.internal.job.machine.Run.Interruption;
import dev.sm.internal.ownership.BackgroundWork;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the jobs of one service start, are interrupted and are stored, on one
 * instance. A driver calls {@link #on(Time, Runnable)} with each event, and again when
 * the returned time has come. Not thread-safe.
 * <p>
 * A run is <em>orphaned</em> if it is still executing after this instance has lost its
 * shard. A long run may do so under a lease; see {@link Run}. A <em>barrier</em> is a
 * write of this instance to the progress log: having read the log up to it, we know all
 * that a shard's earlier owners wrote before.
 */
public final class JobStateMachine {

	/**
	 * If the wall clock moves by more than this against the monotonic clock, all jobs
	 * check their due times again.
	 */
	private static final Duration MAX_CLOCK_STEP = Duration.ofSeconds(30);

	/**
	 * After this long, a shard that is still loading gets a new barrier. Our watch may
	 * never see the barrier's segment if another instance compacts it at once, and the
	 * shard would then wait for ever.
	 */
	private static final long BARRIER_TIMEOUT = Duration.ofSeconds(5).toNanos();

	/**
	 * Timers fire one millisecond late for each this many shards. One wake-up then starts
	 * several runs, which saves thread switches in a large service.
	 */
	private static final int SHARDS_PER_MILLI_OF_SLACK = 100;

	private static final int MAX_SLACK_MILLIS = 50;

	private final String root;

	private final String participant;

	private final Duration maxHandoffTime;

	private final JobActions actions;

	private final Map<String, JobBulkhead> bulkheads = new LinkedHashMap<>();

	private final Map<String, OwnedShard> shards = new LinkedHashMap<>();

	private final Set<OwnedShard> loading = new LinkedHashSet<>();

	private final Set<OwnedShard> saving = new LinkedHashSet<>();

	/** The jobs with an orphaned run under a lease, until the store has the run's end. */
	private final Set<ShardJob> jobsWithLeasedOrphans = new LinkedHashSet<>();

	/** The callbacks of {@link #awaitOrphans} that are still waiting. */
	private final List<Runnable> orphanCallbacks = new ArrayList<>();

	private final JobQueue<Long> monotonicTimers = new JobQueue<>(Time.NEVER);

	private final JobQueue<Instant> wallTimers = new JobQueue<>(Time.WALL_NEVER);

	private final Commands commands = new Commands();

	private final ProgressLog log;

	private final ProgressWriter writer;

	private final LogCleaner cleaner;

	private Time time = new Time(0, Instant.EPOCH);

	/** Both clocks as they were when the wall clock was last seen to jump. */
	private Time lastClockStep = this.time;

	/** The store revision up to which this instance has read progress and commands. */
	private long revision;

	/** When the application began to start, or {@code null} once it is ready. */
	private @Nullable Instant startingSince;

	/**
	 * The store sessions of processes that have recently crashed. Their runs cannot be
	 * going on, so nobody needs to wait for their leases.
	 */
	private Set<String> crashedSessions = Set.of();

	private boolean stopping;

	private long checkRunsAt = Time.NEVER;

	private long repeatBarrierAt = Time.NEVER;

	/**
	 * Creates a machine.
	 * @param root the prefix of its keys in the store
	 * @param processId a name that no other process ever has
	 * @param participant the id of this instance
	 * @param maxHandoffTime how long a planned handoff may take before the runs that were
	 * due meanwhile count as missed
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
	 * @param event calls other methods of this machine; does nothing for a mere wake-up
	 * @return the monotonic time for the next call, or {@link Time#NEVER}
	 */
	public long on(Time time, Runnable event) {
		this.time = time;
		if (Duration.between(this.lastClockStep.toWall(time.now()), time.wall()).abs().compareTo(MAX_CLOCK_STEP) > 0) {
			this.lastClockStep = time;
			this.shards.values().forEach(this::plan);
		}
		event.run();
		if (time.now() >= this.checkRunsAt) {
			checkRuns();
		}
		if (time.now() >= this.repeatBarrierAt) {
			this.repeatBarrierAt = Time.NEVER;
			this.loading.forEach((owned) -> this.writer.requestBarrier(owned, time));
		}
		this.monotonicTimers.drainDue(time.now(), this::plan);
		this.wallTimers.drainDue(time.wall(), this::plan);
		this.bulkheads.values().forEach(this::startRuns);
		this.writer.writeIfDue(time);
		this.cleaner.cleanIfDue(time);
		this.jobsWithLeasedOrphans.removeIf((job) -> job.run() == null && job.isStored());
		if (this.jobsWithLeasedOrphans.isEmpty()) {
			this.orphanCallbacks.forEach(Runnable::run);
			this.orphanCallbacks.clear();
		}
		long timers = Math.min(this.monotonicTimers.earliestTime(), time.toMonotonic(this.wallTimers.earliestTime()));
		if (timers != Time.NEVER) {
			timers += TimeUnit.MILLISECONDS
				.toNanos(Math.min(this.shards.size() / SHARDS_PER_MILLI_OF_SLACK, MAX_SLACK_MILLIS));
		}
		long store = Math.min(this.repeatBarrierAt, Math.min(this.writer.wakeUpAt(), this.cleaner.wakeUpAt()));
		return Math.min(this.checkRunsAt, Math.min(timers, store));
	}

	/**
	 * Sets whether the application is starting. Scheduled runs wait until it is ready.
	 * Runs that are requested during the start do not, because the start may be waiting
	 * for them.
	 */
	public void starting(boolean starting) {
		this.startingSince = starting ? this.time.wall() : null;
		this.shards.values().forEach(this::plan);
	}

	/**
	 * Sets whether the application is stopping. If so, a planned drop no longer waits for
	 * a previous owner's run on another instance.
	 */
	public void stopping(boolean stopping) {
		this.stopping = stopping;
		this.shards.values().forEach(this::plan);
	}

	/**
	 * Adds a shard. Its jobs start as soon as their stored progress has been read.
	 * @param ownedAt the monotonic time at which this instance became its owner
	 */
	public void add(Shard shard, long ownedAt, Function<Job, Schedule> schedules) {
		OwnedShard last = this.shards.get(shard.id());
		if (last != null) {
			drop(last.shard);
		}
		OwnedShard owned = new OwnedShard(shard, this.participant, ownedAt);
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
	 * Changes the schedules of a shard. A job that is running switches after that run.
	 */
	public void reschedule(Shard shard, Function<Job, Schedule> schedules) {
		OwnedShard owned = owned(shard);
		if (owned != null) {
			owned.jobs.forEach((job) -> job.reschedule(schedules.apply(job.job)));
			plan(owned);
		}
	}

	/**
	 * Prepares a drop: starts no more runs for the shard, lets those in progress end, and
	 * stores their progress. A planned drop drains the shard's {@link BackgroundWork}
	 * first.
	 * @param done is called when that has happened, or at the drop if that comes first
	 */
	public void quiesce(Shard shard, Runnable done) {
		OwnedShard owned = owned(shard);
		if (owned == null) {
			done.run();
			return;
		}
		owned.quiesceCallbacks.add(done);
		if (owned.mayRun()) {
			owned.stage = Stage.LEAVING;
			if (owned.shard.isValid() && owned.jobs.stream().anyMatch(this::isBusy)) {
				// The busy job may ignore its interrupt. The next owner would then assume
				// a crash of the idle ones too, and skip their at-most-once runs.
				handOver(owned.jobs.stream().filter((job) -> job.hasTakenOver() && !isBusy(job)).toList());
			}
			plan(owned);
		}
		else if (owned.stage == Stage.LOADING || owned.stage == Stage.ENDED) {
			end(owned);
		}
	}

	/**
	 * Interrupts the runs of a shard whose drop can wait no longer. If the shard is lost
	 * already, runs with a valid lease go on.
	 * @return whether the drop should wait for a run that has been interrupted
	 */
	public boolean interruptRuns(Shard shard) {
		OwnedShard owned = owned(shard);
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
		return runs.stream().anyMatch((run) -> run.interruption() != null && !isLeftBehind(run, owned));
	}

	/** Interrupts all orphaned runs, because the application is stopping. */
	public void interruptOrphans() {
		this.bulkheads.values()
			.forEach((bulkhead) -> bulkhead.orphans.forEach((run) -> interrupt(run, Interruption.SHUTDOWN)));
	}

	/**
	 * Calls back when all orphaned runs with a lease have ended and their ends are
	 * stored, so that the next owners need not wait for the leases to expire.
	 */
	public void awaitOrphans(Runnable done) {
		this.orphanCallbacks.add(done);
	}

	/** Removes a shard, and interrupts its runs unless a lease lets them go on. */
	public void drop(Shard shard) {
		OwnedShard owned = owned(shard);
		if (owned != null) {
			interruptRuns(shard);
			this.shards.remove(shard.id());
			end(owned);
			this.cleaner.scanSoon(shard.epoch(), this.time);
		}
	}

	/**
	 * Stops all jobs of a shard for good, and lets a drop that waits for that go ahead.
	 */
	private void end(OwnedShard owned) {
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

	private @Nullable OwnedShard owned(Shard shard) {
		OwnedShard owned = this.shards.get(shard.id());
		return (owned != null && owned.shard.epoch() == shard.epoch()) ? owned : null;
	}

	/**
	 * Processes the end of a run.
	 * @param error the class of the exception that it threw, or {@code null}
	 * @param held whether its shard was held when it ended
	 */
	public void finished(Run run, @Nullable String error, boolean held) {
		ShardJob job = run.shardJob;
		if (bulkhead(job).finished(run, this.time.now())) {
			this.writer.flushSoon();
		}
		job.finished(run, error, held, this.time);
		if (run.trigger.request() != null) {
			this.cleaner.scanSoon(0, this.time);
		}
		this.writer.save(job, this.time);
		OwnedShard current = this.shards.get(job.key.shard());
		if (job.owned.stage == Stage.ACTIVE) {
			plan(job);
		}
		else if (current != null) {
			plan(current);
		}
	}

	/**
	 * Checks all runs in progress: writes or renews the leases of long runs, and
	 * interrupts those that have timed out or have neither their shard nor a lease. A
	 * driver calls this when a shard is lost. It also calls it now and then while
	 * {@link #hasRuns()}, because a lease counts from the last check that found the shard
	 * valid.
	 */
	public void checkRuns() {
		this.checkRunsAt = Time.NEVER;
		runs().forEach(this::check);
	}

	private void check(Run run) {
		boolean held = run.shard().isValid();
		if (!run.extendLease(held, this.time.now()) || (!held && hasNewerOwnerWritten(run))) {
			interrupt(run, Interruption.NOT_HELD);
		}
		if (!held) {
			bulkhead(run.shardJob).markOrphaned(run);
		}
		if (run.isOverdue(this.time.now()) && run.interruption() == null) {
			interrupt(run, Interruption.TIMEOUT);
			run.shardJob.timedOut(run, this.time);
			this.writer.save(run.shardJob, this.time);
		}
		else if (run.isOverdue(this.time.now())) {
			run.markStuck();
			bulkhead(run.shardJob).stuck.add(run);
			this.actions.ignoredInterrupt(run);
			this.jobsWithLeasedOrphans.remove(run.shardJob);
			OwnedShard owned = this.shards.get(run.shard().id());
			if (owned != null) {
				plan(owned);
			}
		}
		OwnedShard current = this.shards.get(run.shard().id());
		if (current != null && current.mayRun() && isLeftBehind(run, current)) {
			plan(current);
		}
		if (run.interruption() == null) {
			maintainLease(run, held);
		}
		this.checkRunsAt = Math.min(this.checkRunsAt, run.deadlineAt());
	}

	private void maintainLease(Run run, boolean held) {
		if (this.time.now() >= run.nextLeaseWriteAt(held)) {
			run.writeLease(this.time.now());
			this.writer.save(run.shardJob, this.time);
			this.writer.flushSoon();
		}
		if (!held) {
			this.jobsWithLeasedOrphans.add(run.shardJob);
		}
		this.checkRunsAt = Math.min(this.checkRunsAt, run.nextLeaseCheckAt(held));
	}

	/**
	 * Whether a later owner has taken the job over, so that our run must stop. While the
	 * lease is valid, that happens only if the store has lost the record of the lease.
	 */
	private boolean hasNewerOwnerWritten(Run run) {
		Progress stored = this.log.get(run.shardJob.key);
		return stored != null && stored.version().epoch() > run.shard().epoch();
	}

	private void interrupt(Run run, Interruption reason) {
		if (!run.markInterrupted(reason, this.time.now())) {
			return;
		}
		this.checkRunsAt = Math.min(this.checkRunsAt, run.deadlineAt());
		this.actions.interrupt(run);
		if (run.withdrawLeaseIfHeld()) {
			this.writer.save(run.shardJob, this.time);
		}
	}

	/**
	 * Sets the store sessions of the processes that have recently crashed, and stops
	 * waiting for their runs.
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
	 * Writes the progress of our jobs again if it has vanished from the store. Another
	 * instance may have deleted it, in the belief that the shard was removed.
	 */
	private void restoreLostProgress() {
		for (OwnedShard owned : this.shards.values()) {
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
	public void onCommandStored(Command command) {
		if (command.revision() > this.revision) {
			this.commands.put(command.key(this.root), command);
			onCommandChanged(command.target());
		}
	}

	private void onCommandChanged(JobKey target) {
		this.cleaner.scanSoon(0, this.time);
		OwnedShard one = this.shards.get(target.shard());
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
		this.repeatBarrierAt = this.time.now() + BARRIER_TIMEOUT;
		load();
		for (OwnedShard owned : List.copyOf(this.saving)) {
			if (owned.jobs.stream().allMatch(ShardJob::isStored)) {
				end(owned);
			}
		}
	}

	/** Loads the progress of each shard whose barrier we have read up to. */
	private void load() {
		this.loading.stream().filter((each) -> each.barrierRevision <= this.revision).toList().forEach(this::load);
		if (this.loading.isEmpty()) {
			this.repeatBarrierAt = Time.NEVER;
		}
	}

	/**
	 * Takes over each job of a shard from its stored progress, except those that must
	 * still wait for a run of the previous owner.
	 */
	private void load(OwnedShard owned) {
		if (owned.stage == Stage.LOADING) {
			owned.stage = Stage.ACTIVE;
			this.cleaner.scanSoon(owned.shard.epoch(), this.time);
		}
		for (ShardJob job : owned.jobs) {
			Progress last = Objects.requireNonNullElseGet(this.log.get(job.key), job::lastSeenProgress);
			if (!job.hasTakenOver() && (this.crashedSessions.contains(last.run().session())
					|| !job.mustWaitForPreviousOwner(last, this.time))) {
				job.takeOver(last, this.commands.lastRunRequest(job.key), this.maxHandoffTime, this.time);
			}
		}
		if (owned.jobs.stream().allMatch(ShardJob::hasTakenOver)) {
			this.loading.remove(owned);
		}
		plan(owned);
	}

	/**
	 * Plans all jobs of a shard. If a planned drop has no more runs to wait for, this
	 * first begins the final write of their progress.
	 */
	private void plan(OwnedShard owned) {
		if (owned.stage == Stage.LEAVING && owned.jobs.stream().noneMatch(this::delaysDrop)) {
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
	 * Whether a job is running for its shard. It is also busy while we wait for the
	 * previous owner's run, because moving the shard now would restart that wait on the
	 * next owner.
	 */
	private boolean isBusy(ShardJob job) {
		return bulkhead(job).isRunning(job.key.shard()) || (!job.hasTakenOver() && !this.stopping);
	}

	/**
	 * Whether a planned drop must wait for a job. A restart or a deletion does not wait
	 * for a run that is past its timeout, which may hang on the very connection that the
	 * drop will close.
	 */
	private boolean delaysDrop(ShardJob job) {
		Run run = bulkhead(job).running(job.key.shard());
		return isBusy(job) && (run == null || !isLeftBehind(run, job.owned));
	}

	private static boolean isLeftBehind(Run run, OwnedShard owned) {
		return run.interruption() == Interruption.TIMEOUT && owned.shard.isObsolete();
	}

	/**
	 * Decides what a job does next: it queues for a permit, gets a timer, or waits for an
	 * event. Call this after anything that may affect the job.
	 */
	private void plan(ShardJob job) {
		if (job.run() == null && job.owned.mayRun() && delaysDrop(job)) {
			job.holdPermitForEarlierRun();
		}
		else if (job.run() == null || !delaysDrop(job)) {
			job.releasePermit();
		}
		ShardJob.Trigger trigger = null;
		long wakeUpAt = Time.NEVER;
		Instant wakeUpByWall = Time.WALL_NEVER;
		if (job.owned.mayRun() && !job.hasTakenOver()) {
			if (this.time.now() < job.previousLeaseEndsAt()) {
				wakeUpAt = job.previousLeaseEndsAt();
			}
			else if (job.owned.barrierSentAt < job.previousLeaseEndsAt()) {
				this.writer.requestBarrier(job.owned, this.time);
			}
		}
		else if (job.owned.mayRun() && job.run() == null) {
			job.reconcile(this.commands.lastPauseOrResume(job.key), this.time);
			long earliestStartAt = earliestStartAt(job);
			if (earliestStartAt > this.time.now()) {
				wakeUpAt = earliestStartAt;
			}
			else {
				trigger = job.dueTrigger(this.commands.lastRunRequest(job.key), this.time);
				if (trigger != null && job.giveUpIfAbortedTooOften(trigger, this.time)) {
					this.actions.gaveUp(job.job, job.owned.shard);
					plan(job);
					return;
				}
				wakeUpAt = (trigger == null) ? job.wakeUpAt(this.time) : Time.NEVER;
				wakeUpByWall = (trigger == null && wakeUpAt == Time.NEVER) ? job.wakeUpByWallClock() : Time.WALL_NEVER;
			}
		}
		else if (job.owned.mayRun()) {
			job.applyPauseOrResume(this.commands.lastPauseOrResume(job.key), this.time);
		}
		this.monotonicTimers.set(job, wakeUpAt);
		this.wallTimers.set(job, wakeUpByWall);
		bulkhead(job).queue.set(job, (trigger != null) ? job.queueOrder(trigger, this.time) : Time.WALL_NEVER);
		if (job.run() == null && job.setTrigger(trigger)) {
			this.writer.flushSoon();
		}
		this.writer.save(job, this.time);
	}

	/**
	 * Returns the monotonic time from which a job may start, or {@link Time#NEVER} for
	 * not before another event.
	 */
	private long earliestStartAt(ShardJob job) {
		if (job.owned.stage != Stage.ACTIVE || isBusy(job) || !job.owned.shard.isValid()
				|| waitsForApplicationStart(job)) {
			return Time.NEVER;
		}
		// The end of the shutdown could cut the run off, and nobody repeats an
		// at-most-once run.
		if (this.stopping && job.owned.shard.backgroundWork().isDraining()) {
			return Time.NEVER;
		}
		OptionalLong delay = job.admissionDelay();
		return delay.isPresent() ? this.time.now() + delay.getAsLong() : Time.NEVER;
	}

	private boolean waitsForApplicationStart(ShardJob job) {
		Command request = job.ifPending(this.commands.lastRunRequest(job.key));
		return this.startingSince != null && (request == null || request.issued().isBefore(this.startingSince));
	}

	/**
	 * Starts queued runs of a job while it has permits. Outside a burst of short runs,
	 * and always after an abort, a run first waits until its start is stored.
	 */
	private void startRuns(JobBulkhead bulkhead) {
		while (bulkhead.availablePermits() > 0) {
			ShardJob job = bulkhead.queue.first();
			if (job == null || !job.mayStart()) {
				return;
			}
			if (job.wasAborted() || !bulkhead.isInBurst(this.time.now())) {
				writeStartsAhead(bulkhead.queue.first(bulkhead.availablePermits()));
			}
			if (!job.mayStart()) {
				// The run now waits until its start is stored.
				return;
			}
			bulkhead.queue.set(job, Time.WALL_NEVER);
			if (earliestStartAt(job) <= this.time.now() && job.tryAcquirePermit()) {
				Run run = job.start(this.time);
				bulkhead.runs.put(job.key.shard(), run);
				this.checkRunsAt = Math.min(this.checkRunsAt, Math.min(run.deadlineAt(), run.nextLeaseWriteAt(true)));
				this.writer.save(job, this.time);
				this.actions.start(run);
			}
			else if (job.owned.shard.isValid()) {
				// a planned drop has begun to wait since the run was queued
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
	 * Returns the latest progress that this instance knows, from memory for its own
	 * shards and otherwise from the log, or {@code null} if there is none.
	 */
	public @Nullable Progress progress(JobKey key) {
		Progress stored = this.log.get(key);
		OwnedShard owned = this.shards.get(key.shard());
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
		Command last = this.commands.lastPauseOrResume(key);
		Progress progress = (last == null) ? progress(key) : null;
		return (last != null) ? last.kind() == Command.Kind.PAUSE
				: progress != null && !progress.schedule().pausedSince().equals(Time.WALL_NONE);
	}

}
