package dev.sm.internal.job.machine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;

import dev.sm.coordination.Entry;
import dev.sm.internal.job.machine.OwnedShard.Stage;
import dev.sm.internal.job.machine.Run.Interruption;
import dev.sm.internal.job.machine.Run.Outcome;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * State machine for the jobs of one service on one instance. A driver calls
 * {@link #on(Time, Runnable)} with each event, and again when the returned time has come.
 * Not thread-safe.
 */
public final class JobStateMachine {

	/** How long a run may take to obey its interrupt. */
	private static final long INTERRUPT_GRACE = Duration.ofSeconds(5).toNanos();

	/** A larger difference between the two clocks makes all jobs look at their times. */
	private static final long MAX_CLOCK_STEP = Duration.ofSeconds(30).toMillis();

	/** A watch may skip the segment of a barrier if it is compacted at once. */
	private static final long BARRIER_TIMEOUT = Duration.ofSeconds(5).toNanos();

	/**
	 * Timers may be late by a millisecond for so many shards. Then one wake-up starts
	 * several runs, and threads go from one to the next.
	 */
	private static final int SHARDS_PER_MILLI_OF_SLACK = 100;

	private static final int MAX_SLACK_MILLIS = 50;

	private final String root;

	private final String participant;

	private final Duration handoffTime;

	private final JobActions actions;

	private final Map<String, Lane> lanes = new LinkedHashMap<>();

	private final Map<String, OwnedShard> shards = new LinkedHashMap<>();

	private final Set<OwnedShard> loading = new LinkedHashSet<>();

	private final Set<OwnedShard> saving = new LinkedHashSet<>();

	/** The jobs whose run has outlasted its shard, until the store has its end. */
	private final Set<ShardJob> leased = new LinkedHashSet<>();

	private final List<Runnable> awaitingOrphans = new ArrayList<>();

	private final JobQueue monotonicTimers = new JobQueue();

	private final JobQueue wallTimers = new JobQueue();

	private final Commands commands = new Commands();

	private final ProgressLog log;

	private final ProgressWriter writer;

	private final LogCleaner cleaner;

	private Time time = new Time(0, 0);

	private Time lastClockStep = this.time;

	private long revision;

	/** The wall time since which the application is starting, or {@link Time#NONE}. */
	private long startingSince = Time.NONE;

	/** The sessions whose processes have ended lately, and with them their runs. */
	private Set<String> crashed = Set.of();

	private boolean stopping;

	private long checkRunsAt = Time.NEVER;

	private long repeatBarrierAt = Time.NEVER;

	/**
	 * Creates a machine.
	 * @param root the prefix of its keys in the store
	 * @param author a name that no other process ever has
	 * @param handoffTime the longest time from a drop to an add that is still a handoff
	 */
	public JobStateMachine(String root, String author, String participant, List<Job> jobs, Duration handoffTime,
			JobActions actions) {
		this.participant = participant;
		this.root = root;
		this.handoffTime = handoffTime;
		this.actions = actions;
		Map<String, Job> byId = new LinkedHashMap<>();
		for (Job job : jobs) {
			byId.put(job.id(), job);
			this.lanes.put(job.id(), new Lane(job));
		}
		this.log = new ProgressLog(root, author);
		this.writer = new ProgressWriter(this.log, actions, this::written);
		this.cleaner = new LogCleaner(byId, this.log, this.commands, actions);
	}

	/**
	 * Processes an event, and does all that is due.
	 * @param event calls the other methods of this machine, or none
	 * @return the monotonic time for the next call, or {@link Time#NEVER}
	 */
	public long on(Time time, Runnable event) {
		this.time = time;
		if (Math.abs(this.lastClockStep.toWall(time.now()) - time.wall()) > MAX_CLOCK_STEP) {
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
		fire(this.monotonicTimers, time.now());
		fire(this.wallTimers, time.wall());
		this.lanes.values().forEach(this::startRuns);
		this.writer.advance(time);
		this.cleaner.advance(time);
		this.leased.removeIf((job) -> job.run == null && job.storedSequence == job.sequence);
		if (this.leased.isEmpty()) {
			this.awaitingOrphans.forEach(Runnable::run);
			this.awaitingOrphans.clear();
		}
		long timers = Math.min(this.monotonicTimers.next(), time.toMonotonic(this.wallTimers.next()));
		if (timers != Time.NEVER) {
			timers += Time.nanos(Math.min(this.shards.size() / SHARDS_PER_MILLI_OF_SLACK, MAX_SLACK_MILLIS));
		}
		long store = Math.min(this.repeatBarrierAt, Math.min(this.writer.wakeUpAt(), this.cleaner.wakeUpAt()));
		return Math.min(this.checkRunsAt, Math.min(timers, store));
	}

	/**
	 * Sets whether the application is starting. Until that ends, only runs start that are
	 * requested meanwhile, because the start may wait for them.
	 */
	public void starting(boolean starting) {
		this.startingSince = starting ? this.time.wall() : Time.NONE;
		this.shards.values().forEach(this::plan);
	}

	/** Sets whether the application stops, which waits for no run on another instance. */
	public void stopping(boolean stopping) {
		this.stopping = stopping;
		this.shards.values().forEach(this::plan);
	}

	/**
	 * Starts the jobs of a shard, as soon as its progress is known.
	 * @param ownedAt when this instance became its owner
	 */
	public void add(Shard shard, long ownedAt, Function<Job, Schedule> schedules) {
		OwnedShard last = this.shards.get(shard.id());
		if (last != null && last.shard.epoch() == shard.epoch()) {
			return;
		}
		if (last != null) {
			drop(last.shard);
		}
		OwnedShard owned = new OwnedShard(shard, this.participant, ownedAt);
		for (Lane lane : this.lanes.values()) {
			if (lane.job.runsFor(shard.id())) {
				owned.jobs.add(new ShardJob(lane.job, owned, schedules.apply(lane.job)));
			}
		}
		this.shards.put(shard.id(), owned);
		this.loading.add(owned);
		this.writer.requestBarrier(owned, this.time);
	}

	/** Changes the schedules of a shard. A run in progress ends first. */
	public void reschedule(Shard shard, Function<Job, Schedule> schedules) {
		OwnedShard owned = owned(shard);
		if (owned != null) {
			owned.jobs.forEach((job) -> job.wanted = schedules.apply(job.job));
			plan(owned);
		}
	}

	/**
	 * Prepares a planned drop.
	 * @param done is called when no run is in progress and the store has all progress, or
	 * at the drop
	 */
	public void quiesce(Shard shard, Runnable done) {
		OwnedShard owned = owned(shard);
		if (owned == null) {
			done.run();
			return;
		}
		owned.waiting.add(done);
		if (owned.mayRun()) {
			owned.stage = Stage.LEAVING;
			plan(owned);
		}
		else if (owned.stage == Stage.LOADING || owned.stage == Stage.ENDED) {
			end(owned);
		}
	}

	/**
	 * Interrupts the runs of a shard whose drop can wait no longer, except for those that
	 * outlast it with a lease.
	 * @return whether any is interrupted
	 */
	public boolean cutOff(Shard shard) {
		OwnedShard owned = owned(shard);
		if (owned == null) {
			return false;
		}
		List<Run> runs = owned.jobs.stream().map((job) -> job.run).filter(Objects::nonNull).toList();
		for (Run run : runs) {
			run.delaysHandoff = false;
			if (shard.held()) {
				interrupt(run, Interruption.SHUTDOWN);
			}
			check(run);
		}
		if (!runs.isEmpty()) {
			plan(owned);
		}
		return runs.stream().anyMatch((run) -> run.interruption != null);
	}

	/**
	 * Interrupts the runs that have outlasted their shards, because the application ends.
	 */
	public void cutOffOrphans() {
		this.lanes.values().forEach((lane) -> lane.orphans.forEach((run) -> interrupt(run, Interruption.SHUTDOWN)));
	}

	/**
	 * Calls back when no run with a lease outlasts its shard, and the store knows that.
	 */
	public void awaitOrphans(Runnable done) {
		this.awaitingOrphans.add(done);
	}

	/** Ends the jobs of a shard. */
	public void drop(Shard shard) {
		OwnedShard owned = owned(shard);
		if (owned != null) {
			cutOff(shard);
			this.shards.remove(shard.id());
			end(owned);
			this.cleaner.lookSoon(shard.epoch(), this.time);
		}
	}

	private void end(OwnedShard owned) {
		boolean loaded = owned.stage != Stage.LOADING && owned.stage != Stage.ENDED;
		this.loading.remove(owned);
		owned.stage = Stage.ENDED;
		this.saving.remove(owned);
		if (loaded) {
			plan(owned);
		}
		owned.waiting.forEach(Runnable::run);
		owned.waiting.clear();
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
	public Outcome finished(Run run, @Nullable String error, boolean held) {
		ShardJob job = run.shardJob;
		if (lane(job).finished(run, this.time.now())) {
			this.writer.hurry();
		}
		job.run = null;
		job.lastDuration = this.time.now() - run.startedAt;
		Outcome outcome = run.outcome(error != null, held);
		if (run.interruption == Interruption.TIMEOUT) {
			job.sequence++;
		}
		else {
			job.end(run, outcome, Objects.requireNonNullElse(error, ""), this.time);
		}
		if (run.turn.request() != null) {
			this.cleaner.lookSoon(0, this.time);
		}
		this.writer.save(job, this.time);
		OwnedShard current = this.shards.get(job.key.shard());
		if (job.owned.stage == Stage.ACTIVE) {
			plan(job);
		}
		else if (current != null) {
			plan(current);
		}
		return outcome;
	}

	/**
	 * Records long runs, and interrupts those that are out of time or have neither a
	 * shard nor a lease. Nothing announces the loss of a shard, so a driver calls this
	 * often while {@link #hasRuns()}.
	 */
	public void checkRuns() {
		this.checkRunsAt = Time.NEVER;
		if (hasRuns()) {
			runs().forEach(this::check);
		}
	}

	private void check(Run run) {
		boolean held = run.shard().held();
		if (!run.extendLease(held, this.time.now()) || (!held && isTakenOver(run))) {
			interrupt(run, Interruption.NOT_HELD);
		}
		if (!held) {
			lane(run.shardJob).orphan(run);
		}
		if (this.time.now() >= run.deadlineAt && run.interruption == null) {
			interrupt(run, Interruption.TIMEOUT);
			run.shardJob.end(run, Outcome.FAILURE, TimeoutException.class.getName(), this.time);
			this.writer.save(run.shardJob, this.time);
		}
		else if (this.time.now() >= run.deadlineAt) {
			run.deadlineAt = Time.NEVER;
			lane(run.shardJob).stuck.add(run);
			this.actions.ignoredInterrupt(run);
			this.leased.remove(run.shardJob);
			Optional.ofNullable(this.shards.get(run.shard().id())).ifPresent(this::plan);
		}
		if (run.interruption == null) {
			keepLease(run, held);
		}
		this.checkRunsAt = Math.min(this.checkRunsAt, run.deadlineAt);
	}

	private void keepLease(Run run, boolean held) {
		if (this.time.now() >= run.recordAt(held)) {
			run.record(this.time.now());
			this.writer.save(run.shardJob, this.time);
			this.writer.hurry();
		}
		if (!held) {
			this.leased.add(run.shardJob);
		}
		this.checkRunsAt = Math.min(this.checkRunsAt,
				Math.min(run.recordAt(held), held ? Time.NEVER : run.leaseEndsAt()));
	}

	/** Happens within a lease only if the store has lost the record of the run. */
	private boolean isTakenOver(Run run) {
		Progress stored = this.log.get(run.shardJob.key);
		return stored != null && stored.epoch() > run.shard().epoch();
	}

	private void interrupt(Run run, Interruption reason) {
		if (run.interruption != null) {
			return;
		}
		run.interruption = reason;
		run.deadlineAt = this.time.now() + INTERRUPT_GRACE;
		this.checkRunsAt = Math.min(this.checkRunsAt, run.deadlineAt);
		this.actions.interrupt(run);
		if (run.recordSequence > 0 && run.shard().held()) {
			// it will not outlast its shard, so the next owner need not wait for it
			run.recordSequence = 0;
			run.shardJob.sequence++;
			this.writer.save(run.shardJob, this.time);
		}
	}

	/** Takes the sessions whose processes have ended lately. */
	public void crashed(Set<String> sessions) {
		this.crashed = sessions;
		load();
	}

	/** Takes all keys below the root, as they are at a revision. */
	public void stored(Iterable<Entry> entries, long revision) {
		List<Entry> segments = new ArrayList<>();
		List<Entry> commands = new ArrayList<>();
		String commandPrefix = this.root + "/commands/";
		entries.forEach((entry) -> (entry.key().startsWith(commandPrefix) ? commands : segments).add(entry));
		this.revision = revision;
		if (this.log.update(segments)) {
			restoreLostProgress();
		}
		this.commands.update(commands, revision).forEach(this::commanded);
		load();
	}

	/** An instance that took a shard for removed may have deleted its progress. */
	private void restoreLostProgress() {
		for (OwnedShard owned : this.shards.values()) {
			for (ShardJob job : owned.jobs) {
				if (owned.mayRun() && job.isAdopted() && job.storedSequence == job.sequence
						&& this.log.get(job.key) == null) {
					job.sequence++;
					this.writer.save(job, this.time);
				}
			}
		}
	}

	/** Takes a command that this instance has stored, without waiting for the watch. */
	public void stored(Command command) {
		if (command.revision() > this.revision) {
			this.commands.put(command.key(this.root), command);
			commanded(command.target());
		}
	}

	private void commanded(JobKey target) {
		this.cleaner.lookSoon(0, this.time);
		OwnedShard one = this.shards.get(target.shard());
		if (one != null) {
			plan(one);
		}
		else if (target.isAllShards()) {
			this.shards.values().forEach(this::plan);
		}
	}

	private void written() {
		checkRuns();
		this.cleaner.compactSoon(this.time);
		this.repeatBarrierAt = this.time.now() + BARRIER_TIMEOUT;
		load();
		for (OwnedShard owned : List.copyOf(this.saving)) {
			if (owned.jobs.stream().allMatch((job) -> job.storedSequence == job.sequence)) {
				end(owned);
			}
		}
	}

	private void load() {
		this.loading.stream().filter((each) -> each.barrier <= this.revision).toList().forEach(this::load);
		if (this.loading.isEmpty()) {
			this.repeatBarrierAt = Time.NEVER;
		}
	}

	private void load(OwnedShard owned) {
		if (owned.stage == Stage.LOADING) {
			owned.stage = Stage.ACTIVE;
			this.cleaner.lookSoon(owned.shard.epoch(), this.time);
		}
		for (ShardJob job : owned.jobs) {
			Progress last = Objects.requireNonNullElseGet(this.log.get(job.key),
					() -> Objects.requireNonNullElse(job.former, Progress.none(job.key)));
			if (!job.isAdopted() && (this.crashed.contains(last.session()) || !job.awaitsFormer(last, this.time))) {
				job.adopt(last, this.commands.request(job.key), this.handoffTime, this.time);
			}
		}
		if (owned.jobs.stream().allMatch(ShardJob::isAdopted)) {
			this.loading.remove(owned);
		}
		plan(owned);
	}

	private void fire(JobQueue timers, long until) {
		for (ShardJob job = timers.poll(until); job != null; job = timers.poll(until)) {
			plan(job);
		}
	}

	private void plan(OwnedShard owned) {
		if (owned.stage == Stage.LEAVING && owned.jobs.stream().noneMatch(this::isBusy)) {
			List<ShardJob> adopted = owned.jobs.stream().filter(ShardJob::isAdopted).toList();
			if (adopted.isEmpty()) {
				end(owned);
				return;
			}
			owned.stage = Stage.SAVING;
			for (ShardJob job : adopted) {
				job.reconcile(this.commands.lastSwitch(job.key), this.time);
				job.handOver();
			}
			this.loading.remove(owned);
			this.saving.add(owned);
			this.writer.hurry();
		}
		owned.jobs.forEach(this::plan);
	}

	/** Also a former owner's run counts, since each next owner would wait for it anew. */
	private boolean isBusy(ShardJob job) {
		return lane(job).isRunning(job.key.shard()) || (!job.isAdopted() && !this.stopping);
	}

	/** Puts a job into the queue, sets its timer, or lets it wait for an event. */
	private void plan(ShardJob job) {
		ShardJob.Turn turn = null;
		long wakeUpAt = Time.NEVER;
		long wakeUpByWall = Time.NEVER;
		if (job.owned.mayRun() && !job.isAdopted()) {
			if (this.time.now() < job.formerEndsAt) {
				wakeUpAt = job.formerEndsAt;
			}
			else if (job.owned.barrierSentAt < job.formerEndsAt) {
				this.writer.requestBarrier(job.owned, this.time);
			}
		}
		else if (job.owned.mayRun() && job.run == null) {
			job.reconcile(this.commands.lastSwitch(job.key), this.time);
			long allowedAt = allowedAt(job);
			if (allowedAt > this.time.now()) {
				wakeUpAt = allowedAt;
			}
			else {
				turn = job.ready(this.commands.request(job.key), this.time);
				if (turn != null && job.giveUp(turn, this.time)) {
					this.actions.gaveUp(job.job, job.owned.shard);
					plan(job);
					return;
				}
				wakeUpAt = (turn == null) ? job.readyAt(this.time) : Time.NEVER;
				wakeUpByWall = (turn == null && wakeUpAt == Time.NEVER) ? job.readyByWall() : Time.NEVER;
			}
		}
		else if (job.owned.mayRun()) {
			job.followPause(this.commands.lastSwitch(job.key), this.time);
		}
		this.monotonicTimers.set(job, wakeUpAt);
		this.wallTimers.set(job, wakeUpByWall);
		lane(job).queue.set(job, (turn != null) ? job.rank(turn, this.time) : Time.NEVER);
		if (job.run == null && job.await(turn)) {
			this.writer.hurry();
		}
		this.writer.save(job, this.time);
	}

	/**
	 * Returns from when a job may start. While a handoff waits for a long run, shorter
	 * jobs go on. Their runs allow no further ones, so the handoff comes.
	 */
	private long allowedAt(ShardJob job) {
		if (isBusy(job) || !job.owned.shard.held() || waitsForTheStart(job)) {
			return Time.NEVER;
		}
		if (job.owned.stage == Stage.ACTIVE || (!this.stopping && this.loading.contains(job.owned))) {
			return Time.NONE;
		}
		long allowedAt = Time.NEVER;
		for (ShardJob other : job.owned.jobs) {
			Run run = lane(other).runs.get(other.key.shard());
			if (run != null && run.delaysHandoff) {
				allowedAt = Math.min(allowedAt, run.startedAt + job.lastDuration);
			}
		}
		return allowedAt;
	}

	private boolean waitsForTheStart(ShardJob job) {
		if (this.startingSince == Time.NONE) {
			return false;
		}
		Command request = job.open(this.commands.request(job.key));
		return request == null || request.issued() < this.startingSince;
	}

	private void startRuns(Lane lane) {
		while (lane.room() > 0) {
			ShardJob job = lane.queue.first();
			if (job != null && job.mayStart() && (job.wasCutOff() || !lane.isFrequent(this.time.now()))) {
				announce(lane.queue.first(lane.room()));
			}
			if (job == null || !job.mayStart()) {
				return;
			}
			lane.queue.set(job, Time.NEVER);
			if (job.owned.shard.held()) {
				Run run = job.start(this.time);
				lane.runs.put(job.key.shard(), run);
				this.checkRunsAt = Math.min(this.checkRunsAt, Math.min(run.deadlineAt, run.recordAt(true)));
				this.writer.save(job, this.time);
				this.actions.start(run);
			}
		}
	}

	private void announce(List<ShardJob> jobs) {
		for (ShardJob job : jobs) {
			job.announce();
			if (!job.mayStart()) {
				this.writer.save(job, this.time);
				this.writer.hurry();
			}
		}
	}

	private Lane lane(ShardJob job) {
		return Objects.requireNonNull(this.lanes.get(job.job.id()));
	}

	private List<Run> runs() {
		return this.lanes.values()
			.stream()
			.flatMap((lane) -> Stream.concat(lane.runs.values().stream(), lane.orphans.stream()))
			.toList();
	}

	public boolean hasRuns() {
		for (Lane lane : this.lanes.values()) {
			if (!lane.runs.isEmpty() || !lane.orphans.isEmpty()) {
				return true;
			}
		}
		return false;
	}

	/** Returns the latest progress that this instance knows, or {@code null}. */
	public @Nullable Progress progress(JobKey key) {
		Progress stored = this.log.get(key);
		OwnedShard owned = this.shards.get(key.shard());
		if (owned != null && (stored == null || stored.epoch() <= owned.shard.epoch())) {
			for (ShardJob job : owned.jobs) {
				if (job.isAdopted() && job.key.equals(key)) {
					return job.toShow(this.time);
				}
			}
		}
		return stored;
	}

	public boolean isPaused(JobKey key) {
		Command last = this.commands.lastSwitch(key);
		Progress progress = (last == null) ? progress(key) : null;
		return (last != null) ? last.kind() == Command.Kind.PAUSE : progress != null && progress.paused() != Time.NONE;
	}

}
