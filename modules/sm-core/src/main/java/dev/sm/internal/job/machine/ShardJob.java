package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeoutException;

import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.job.machine.Progress.ActiveRun;
import dev.sm.internal.job.machine.Progress.Attempts;
import dev.sm.internal.job.machine.Progress.LastResult;
import dev.sm.internal.job.machine.Progress.ScheduleState;
import dev.sm.internal.job.machine.Progress.Version;
import dev.sm.internal.job.machine.Schedule.Cron;
import dev.sm.internal.job.machine.Schedule.Off;
import dev.sm.internal.job.machine.Schedule.Periodic;
import dev.sm.internal.ownership.BackgroundWork;
import dev.sm.internal.ownership.BackgroundWork.Permit;
import dev.sm.job.ShardScheduled.Missed;
import org.jspecify.annotations.Nullable;

/**
 * The state of one job for one shard, as kept by the shard's owner. This class determines
 * which run is due, and what to do when a run ends. After {@link #takeOver}, each run
 * passes through {@link #evaluateTrigger}, {@link #setTrigger}, {@link #start} and
 * {@link #finished}.
 * <p>
 * A run is <em>scheduled</em>, or <em>requested</em> by a user's command, or both. A run
 * <em>fails</em> if it throws an exception or times out, which counts toward the job's
 * retry limit. A run is <em>aborted</em> if a crash, a shutdown or the loss of the shard
 * ends it. An aborted run is retried without counting toward that limit, unless the job
 * is <em>at-most-once</em> ({@code missed = SKIP}).
 */
final class ShardJob {

	private static final String INVALID_SCHEDULE = "invalid shardSchedule";

	private static final String ABORTED_TWICE = "cut off twice";

	private static final String ABORTED_TOO_OFTEN = "cut off three times";

	private static final int MAX_ABORTS_IN_A_ROW = 3;

	/**
	 * The backoff after the second and third consecutive abort. The run itself may be the
	 * cause of the crashes, and would otherwise crash all instances within seconds.
	 */
	private static final long CRASH_BACKOFF_NANOS = Duration.ofMinutes(1).toNanos();

	private static final long FIRST_BACKOFF_NANOS = Duration.ofSeconds(1).toNanos();

	private static final long MAX_BACKOFF_NANOS = Duration.ofMinutes(5).toNanos();

	final Job job;

	final ScheduledShard owned;

	final JobKey key;

	/**
	 * The latest schedule for this shard, which takes effect as soon as no run is in
	 * progress.
	 */
	private Schedule desiredSchedule;

	/** The run in progress, or {@code null} once the job's method has returned. */
	private @Nullable Run run;

	/**
	 * The permit that delays a planned release of the shard. It is held during a run, and
	 * while waiting for a run that was started under an earlier ownership of the shard.
	 */
	private @Nullable Permit permit;

	/** A sequence number that is incremented for each change that must be stored. */
	private long sequence;

	/** The highest {@link #sequence} whose write the store has confirmed. */
	private long storedSequence;

	/** The {@link #sequence} that must be stored before the next run may start. */
	private long sequenceRequiredToStart;

	/**
	 * The stored progress that was last read while waiting for the previous owner's run
	 * to end.
	 */
	private @Nullable Progress previousOwnersProgress;

	/** When the lease of the previous owner's run expires, unless it is renewed. */
	private long previousLeaseEndsAtNanos = Time.NONE_NANOS;

	private final ScheduleCursor cursor = new ScheduleCursor();

	/**
	 * Runs that were due before this time count as missed, because the shard had no owner
	 * or no valid schedule then. An at-most-once job skips them.
	 */
	private Instant missedBefore = Time.WALL_NONE;

	/** The reason for the run that is queued or in progress, if there is one. */
	private @Nullable Trigger trigger;

	private Attempts attempts = Attempts.NONE;

	private LastResult lastResult = LastResult.NONE;

	/** The end of the backoff after a failure or an abort, or {@link Time#NONE_NANOS}. */
	private long retryAtNanos = Time.NONE_NANOS;

	/** The store revision of the last run request that has been completed. */
	private long doneRequest;

	/**
	 * The store revision of the last run request that has been attempted. A newer request
	 * starts immediately, without waiting for the backoff.
	 */
	private long attemptedRequest;

	/** Whether the progress is written as if the queued run had already started. */
	private boolean startWrittenAhead;

	/**
	 * Whether the previous owner may have crashed during a run whose start it had not yet
	 * stored. If so, a crash of the next attempt counts as two aborts.
	 */
	private boolean unrecordedCrashSuspected;

	/**
	 * Whether the progress is marked as handed over, which tells the next owner that the
	 * shard moved in a planned handoff and not after a crash.
	 */
	private boolean handedOver;

	ShardJob(Job job, ScheduledShard owned, Schedule schedule) {
		this.job = job;
		this.owned = owned;
		this.key = new JobKey(job.id(), owned.shard.id());
		this.desiredSchedule = schedule;
	}

	/**
	 * Marks the progress as changed. The progress does not count as stored until the
	 * store confirms a write that includes this change.
	 */
	void requireWrite() {
		this.sequence++;
	}

	private void requireWriteBeforeStart() {
		requireWrite();
		this.sequenceRequiredToStart = this.sequence;
	}

	long sequence() {
		return this.sequence;
	}

	void writeConfirmed(long sequence) {
		this.storedSequence = sequence;
	}

	boolean isStored() {
		return isStoredUpTo(this.sequence);
	}

	boolean isStoredUpTo(long sequence) {
		return this.storedSequence >= sequence;
	}

	/**
	 * Whether {@link #takeOver} has been called. Until then, this instance must not write
	 * the job's progress. Its write would have a higher epoch, and would hide the updates
	 * that the previous owner is still writing.
	 */
	boolean hasTakenOver() {
		return this.sequence > 0;
	}

	/**
	 * Updates the wait for a run that the previous owner may still be executing under a
	 * lease. Each change of the stored progress restarts the wait.
	 * @return whether this instance must keep waiting
	 */
	boolean keepWaitingForPreviousOwner(Progress stored, Time time) {
		if (stored.run().leaseMillis() == 0) {
			return false;
		}
		if (!stored.equals(this.previousOwnersProgress)) {
			this.previousOwnersProgress = stored;
			this.previousLeaseEndsAtNanos = time.nowNanos() + stored.takeoverDelayNanos();
		}
		// Guarantee J1: the wait ends only when this instance has read the log up to one
		// of its own writes (a barrier) that was sent after the lease expired. An older
		// view of the log could lack a renewal, and the two runs would overlap.
		return this.owned.barrierSentAtNanos < this.previousLeaseEndsAtNanos;
	}

	long previousLeaseEndsAtNanos() {
		return this.previousLeaseEndsAtNanos;
	}

	/**
	 * Returns the progress to continue from if the store has none: the last progress that
	 * was read, or else empty progress.
	 */
	Progress lastSeenProgress() {
		return Objects.requireNonNullElse(this.previousOwnersProgress, Progress.none(this.key));
	}

	/**
	 * Continues from the progress that the previous owner has stored.
	 * @param request the latest request to run the job, if any
	 * @param maxHandoffTime how long a planned handoff may take before the runs that
	 * became due during the handoff count as missed
	 */
	void takeOver(Progress stored, @Nullable JobCommand request, Duration maxHandoffTime, Time time) {
		Version version = stored.version();
		this.sequence = ((version.epoch() == this.owned.shard.epoch()) ? version.sequence() : 0) + 1;
		// Persist the takeover before the first run. Otherwise the store still says
		// "handed over", and the next owner would mistake a crash for a planned handoff.
		this.sequenceRequiredToStart = this.sequence;
		// Guarantee J4: continue from the stored due time, or every handoff and restart
		// would begin the schedule again.
		this.cursor.restore(stored.schedule());
		this.doneRequest = stored.doneRequest();
		this.attempts = stored.attempts();
		this.lastResult = stored.lastResult();
		this.unrecordedCrashSuspected = version.epoch() > 0 && !stored.handedOver() && !wasAborted();
		if (this.attempts.failures() > 0 && stored.run().started().equals(Time.WALL_NONE)) {
			backOffUntil(Math.min(time.toMonotonicNanos(stored.nextRun()), time.nowNanos() + retryDelayNanos()),
					request);
		}
		if (this.attempts.abortsInARow() == MAX_ABORTS_IN_A_ROW - 1 && !stored.handedOver()) {
			recordFailure(ABORTED_TWICE, time);
		}
		// The backoff after consecutive aborts is measured from the stored time of the
		// failure, so that a handoff neither cancels nor restarts the backoff.
		if (this.attempts.abortsInARow() < MAX_ABORTS_IN_A_ROW
				&& (isFailingWith(ABORTED_TWICE) || isFailingWith(ABORTED_TOO_OFTEN))) {
			backOffUntil(
					Math.min(time.toMonotonicNanos(this.lastResult.failed()), time.nowNanos()) + CRASH_BACKOFF_NANOS,
					request);
		}
		Instant ownedSince = time.toWall(this.owned.ownedAtNanos);
		if (!stored.handedOver() || version.written().isBefore(ownedSince.minusMillis(maxHandoffTime.toMillis()))) {
			this.missedBefore = ownedSince;
		}
	}

	/**
	 * Delays the next run until the given time. Only a run request that is newer than the
	 * given request can start a run earlier.
	 */
	private void backOffUntil(long retryAtNanos, @Nullable JobCommand request) {
		this.retryAtNanos = retryAtNanos;
		this.attemptedRequest = (request != null) ? request.revision() : 0;
	}

	void reschedule(Schedule schedule) {
		this.desiredSchedule = schedule;
	}

	/**
	 * Updates the due time after the schedule has changed, the job was paused or resumed,
	 * or the wall clock has jumped. Call this method only while no run is in progress.
	 */
	void reconcile(@Nullable JobCommand pauseOrResume, Time time) {
		Instant dueBefore = this.cursor.due;
		// Guarantee J5: the due time may have been computed from a previous schedule, and
		// would start a run at a time that the current schedule does not include.
		if (!this.desiredSchedule.equals(this.cursor.schedule)) {
			applySchedule(this.desiredSchedule, time);
		}
		applyPauseOrResume(pauseOrResume, time);
		if (!this.cursor.begun) {
			this.cursor.adjustToClock(time);
		}
		if (!this.cursor.due.equals(dueBefore)) {
			requireWrite();
		}
	}

	/**
	 * Pauses or resumes the job according to the latest command. A run in progress
	 * continues. The paused state is stored with the progress, so the job stays paused
	 * even if the store loses the command.
	 */
	void applyPauseOrResume(@Nullable JobCommand command, Time time) {
		if (command != null && command.kind() == JobCommand.Kind.PAUSE && !this.cursor.isPaused()) {
			this.cursor.pausedSince = Time.min(command.issued(), time.wall());
			requireWrite();
		}
		else if (command != null && command.kind() == JobCommand.Kind.RESUME && this.cursor.isPaused()) {
			this.cursor.resume(time);
			requireWrite();
		}
	}

	private void applySchedule(Schedule schedule, Time time) {
		if (this.cursor.schedule == Off.INVALID) {
			this.missedBefore = time.wall();
		}
		this.cursor.schedule = schedule;
		requireWrite();
		if (schedule == Off.INVALID) {
			recordFailure(INVALID_SCHEDULE, time);
			return;
		}
		if (isFailingWith(INVALID_SCHEDULE)) {
			this.lastResult = new LastResult(this.lastResult.succeeded(), this.lastResult.failed(), INVALID_SCHEDULE,
					false);
		}
		if (this.cursor.restartIfChanged(schedule, lastRunEnd(), time)) {
			this.attempts = Attempts.NONE;
			this.retryAtNanos = Time.NONE_NANOS;
			this.missedBefore = Time.WALL_NONE;
		}
		if (schedule instanceof Periodic periodic) {
			this.cursor.deriveMonotonicDueTime(periodic, time);
		}
		if (isAtMostOnce() && this.cursor.due.isBefore(this.missedBefore) && this.attempts.failures() == 0) {
			this.cursor.advance(time.nowNanos(), time);
		}
		this.missedBefore = Time.WALL_NONE;
	}

	/**
	 * Returns the given run request, or {@code null} if it has already been completed.
	 */
	@Nullable JobCommand ifPending(@Nullable JobCommand request) {
		// Guarantee J5: a request stays in the store for a while after its run, and must
		// not start a second run.
		return (request != null && request.revision() > this.doneRequest) ? request : null;
	}

	/** Returns the reason to start a run now, or {@code null} if there is none. */
	@Nullable Trigger evaluateTrigger(@Nullable JobCommand request, Time time) {
		JobCommand pending = ifPending(request);
		if (time.nowNanos() < this.retryAtNanos && (pending == null || pending.revision() <= this.attemptedRequest)) {
			return null;
		}
		boolean scheduled = isScheduleActive() && this.cursor.isDue(time);
		// If a scheduled run has been attempted but is not complete, a requested run
		// counts as its next attempt, even while the job is paused.
		scheduled |= pending != null && this.cursor.begun && !(this.cursor.schedule instanceof Off);
		// If no run is due, the previous owner cannot have crashed during a run.
		this.unrecordedCrashSuspected &= scheduled || pending != null;
		return (scheduled || pending != null) ? new Trigger(scheduled, pending) : null;
	}

	/**
	 * Returns the sort key of this run in the queue of shards that wait for a bulkhead
	 * permit. Runs that were aborted, or were requested specifically for this shard, come
	 * first. The other runs follow in the order of their due times. The retry of a failed
	 * run goes to the end of the queue.
	 */
	Instant queueOrder(Trigger trigger, Time time) {
		if (this.attempts.failures() > 0) {
			return time.wall();
		}
		JobCommand request = trigger.request();
		// A request gets priority only if it came after the last run ended. Otherwise a
		// shard that is requested again during each run would starve the others.
		boolean urgent = request != null && !request.target().isAllShards() && request.issued().isAfter(lastRunEnd());
		return ((this.cursor.begun && trigger.scheduled()) || urgent) ? Time.WALL_NONE : dueTime(trigger);
	}

	private Instant dueTime(Trigger trigger) {
		return (trigger.scheduled() || trigger.request() == null) ? this.cursor.due : trigger.request().issued();
	}

	private Instant lastRunEnd() {
		return Time.max(this.lastResult.succeeded(), this.lastResult.failed());
	}

	private boolean isScheduleActive() {
		return this.job.enabled() && !this.cursor.isPaused() && !(this.cursor.schedule instanceof Off);
	}

	/**
	 * Returns the monotonic time at which the backoff ends or a periodic run is due, or
	 * {@link Time#NEVER_NANOS}.
	 */
	long wakeUpAtNanos(Time time) {
		if (time.nowNanos() < this.retryAtNanos) {
			return this.retryAtNanos;
		}
		return (isScheduleActive() && this.cursor.schedule instanceof Periodic) ? this.cursor.dueAtNanos
				: Time.NEVER_NANOS;
	}

	/** Returns when a cron run is due, or {@link Time#WALL_NEVER}. */
	Instant wakeUpByWallClock() {
		return (isScheduleActive() && this.cursor.schedule instanceof Cron) ? this.cursor.due : Time.WALL_NEVER;
	}

	/**
	 * Sets the trigger of the queued run, or {@code null} if no run is queued. An
	 * at-most-once job stores the run as completed before starting it, so that no later
	 * owner executes the run again.
	 * @return whether the run must wait for a write to the store
	 */
	boolean setTrigger(@Nullable Trigger trigger) {
		if (!Objects.equals(trigger, this.trigger) && isAtMostOnce()) {
			requireWriteBeforeStart();
		}
		this.trigger = trigger;
		if (trigger != null && this.unrecordedCrashSuspected) {
			// Store the start of the run now, without waiting for a free bulkhead permit.
			// A crash can leave thousands of shards overdue, and their starts can then
			// share one write.
			writeStartAhead();
		}
		else if (trigger == null && this.startWrittenAhead) {
			this.startWrittenAhead = false;
			requireWrite();
		}
		return trigger != null && !mayStart();
	}

	/**
	 * Makes the queued run wait until it is recorded as started in the store. Otherwise a
	 * run that immediately crashes its process would never be counted as aborted.
	 */
	void writeStartAhead() {
		if (!this.startWrittenAhead && !isAtMostOnce()) {
			this.startWrittenAhead = true;
			requireWriteBeforeStart();
		}
	}

	boolean wasAborted() {
		return this.attempts.abortsInARow() > 0;
	}

	/**
	 * Records the due run as failed, and stops retrying it, if it has been aborted too
	 * many times in a row.
	 * @return whether the run was given up
	 */
	boolean giveUpIfAbortedTooOften(Trigger trigger, Time time) {
		// Guarantee J2: without this limit, a run that crashes its process would be
		// retried forever, and crash one instance after another.
		if (this.attempts.abortsInARow() < MAX_ABORTS_IN_A_ROW) {
			return false;
		}
		recordFailure(ABORTED_TOO_OFTEN, time);
		markDone(trigger, time.nowNanos(), time);
		backOffUntil(time.nowNanos() + CRASH_BACKOFF_NANOS, trigger.request());
		requireWrite();
		return true;
	}

	/**
	 * Whether the store has confirmed every write that must precede the start of a run.
	 */
	boolean mayStart() {
		return isStoredUpTo(this.sequenceRequiredToStart);
	}

	private boolean isAtMostOnce() {
		return this.job.missed() == Missed.SKIP;
	}

	/** See {@link BackgroundWork#admissionDelayNanos}. */
	OptionalLong admissionDelayNanos() {
		return this.owned.shard.backgroundWork().admissionDelayNanos(source());
	}

	/**
	 * Tries to acquire the permit that delays the release of the shard during a run. This
	 * fails if the shard is draining and currently admits no new work.
	 */
	boolean tryAcquirePermit() {
		this.permit = this.owned.shard.backgroundWork().tryAcquire(source());
		return this.permit != null;
	}

	void holdPermitForEarlierRun() {
		if (this.permit == null) {
			this.permit = this.owned.shard.backgroundWork().acquire("an earlier run of " + source());
		}
	}

	void releasePermit() {
		if (this.permit != null) {
			this.permit.close();
			this.permit = null;
		}
	}

	private String source() {
		return "job '" + this.job.id() + "'";
	}

	Run start(Time time) {
		Trigger trigger = Objects.requireNonNull(this.trigger, "a run must be queued before it starts");
		boolean newRun = trigger.scheduled() ? !this.cursor.begun
				: this.attemptedRequest > 0 && trigger.requestRevision() > this.attemptedRequest;
		if (newRun) {
			// Failures of an earlier requested run must not use up this run's retries.
			this.attempts = new Attempts(0, this.attempts.abortsInARow(), this.attempts.totalAborts());
		}
		this.cursor.begun |= trigger.scheduled();
		this.attemptedRequest = trigger.requestRevision();
		this.retryAtNanos = Time.NONE_NANOS;
		this.startWrittenAhead = false;
		requireWrite();
		int attempt = this.attempts.failures() + this.attempts.totalAborts() + 1;
		this.run = new Run(this, trigger, time, dueTime(trigger), attempt, this.lastResult.succeeded());
		return this.run;
	}

	@Nullable Run run() {
		return this.run;
	}

	/**
	 * Records a timed-out run as failed immediately, although the job's method may still
	 * be executing.
	 */
	void timedOut(Run run, Time time) {
		end(run, Run.Outcome.FAILURE, TimeoutException.class.getName(), time);
	}

	/** Processes the return of the job's method. */
	void finished(Run run, @Nullable String error, boolean held, Time time) {
		this.run = null;
		releasePermit();
		if (run.interruption() == Run.Interruption.TIMEOUT) {
			// The failure was already recorded at the timeout, so only the end of the run
			// remains to be stored.
			requireWrite();
		}
		else {
			end(run, run.outcome(error != null, held), Objects.requireNonNullElse(error, ""), time);
		}
	}

	/** Records the outcome of a run, and decides whether to retry the run. */
	private void end(Run run, Run.Outcome outcome, String error, Time time) {
		this.trigger = null;
		this.unrecordedCrashSuspected = false;
		requireWrite();
		if (outcome == Run.Outcome.SUCCESS) {
			// If the schedule is invalid, the job is still reported as failing, even
			// after a requested run has succeeded.
			this.lastResult = new LastResult(time.wall(), this.lastResult.failed(), this.lastResult.error(),
					this.cursor.schedule == Off.INVALID);
		}
		else if (outcome == Run.Outcome.FAILURE) {
			recordFailure(error, time);
		}
		if (outcome == Run.Outcome.FAILURE && this.attempts.failures() < this.job.retries()) {
			this.attempts = new Attempts(this.attempts.failures() + 1, 0, this.attempts.totalAborts());
			// The backoff must not delay the next scheduled run. If the failed run was
			// requested and not scheduled, the next scheduled run is the one at the
			// current due time.
			boolean stillDue = !run.trigger.scheduled() && isScheduleActive();
			this.retryAtNanos = Math.min(time.nowNanos() + retryDelayNanos(),
					stillDue ? this.cursor.dueAtNanos : this.cursor.nextDueAtNanos(run.startedAtNanos, time));
		}
		else if (outcome == Run.Outcome.ABORTED && !isAtMostOnce()) {
			// An abort by a shutdown does not count toward the limit of aborts, because a
			// rolling update may stop several owners in a row.
			int counted = (run.interruption() != Run.Interruption.SHUTDOWN) ? 1 : 0;
			this.attempts = new Attempts(this.attempts.failures(), this.attempts.abortsInARow() + counted,
					this.attempts.totalAborts() + counted);
			// Do not retry immediately. The database's fence may have rejected the run
			// while the shard still appears to be held on this instance.
			this.retryAtNanos = time.nowNanos() + FIRST_BACKOFF_NANOS;
		}
		else {
			markDone(run.trigger, run.startedAtNanos, time);
		}
	}

	private void recordFailure(String error, Time time) {
		// An invalid schedule does not update the time of the last failure. That time is
		// treated as the end of a run, so updating it would postpone the next periodic
		// run.
		Instant failed = error.equals(INVALID_SCHEDULE) ? this.lastResult.failed() : time.wall();
		this.lastResult = new LastResult(this.lastResult.succeeded(), failed, error, true);
	}

	private boolean isFailingWith(String error) {
		return this.lastResult.failing() && this.lastResult.error().equals(error);
	}

	private long retryDelayNanos() {
		return ExponentialBackoff.delay(FIRST_BACKOFF_NANOS, MAX_BACKOFF_NANOS, this.attempts.failures() - 1);
	}

	/**
	 * Marks a run as completed, whether or not it succeeded, so that it is not retried.
	 */
	private void markDone(Trigger trigger, long startedAtNanos, Time time) {
		this.attempts = Attempts.NONE;
		this.doneRequest = Math.max(this.doneRequest, trigger.requestRevision());
		if (trigger.scheduled()) {
			this.cursor.advance(startedAtNanos, time);
		}
	}

	/** Prepares the last write before a planned handoff. */
	void handOver() {
		// In two cases, the handoff must look like a crash to the next owner. If jobs are
		// disabled on this instance, the next owner must count the due runs as missed. If
		// this instance still suspects that the previous owner crashed during a run, the
		// next owner must suspect that too.
		this.handedOver = this.job.enabled() && (!this.unrecordedCrashSuspected || isAtMostOnce());
		requireWrite();
	}

	/**
	 * Returns the progress to write to the store. For an at-most-once job, the progress
	 * shows a queued or executing run as already completed.
	 */
	Progress progressToStore(Time time) {
		return progress(isAtMostOnce() ? this.trigger : null, time);
	}

	/**
	 * Returns the progress for status queries. Unlike the stored progress, it never shows
	 * an unfinished run as completed.
	 */
	Progress progressToReport(Time time) {
		return progress(null, time);
	}

	private Progress progress(@Nullable Trigger doneInAdvance, Time time) {
		ScheduleState schedule = this.cursor.toState(doneInAdvance != null && doneInAdvance.scheduled(), time);
		Instant nextRun = schedule.due();
		if (this.run != null && this.trigger != null && this.trigger.scheduled()) {
			nextRun = this.cursor.nextDue(this.run.startedAtNanos, time);
		}
		else if (this.attempts.failures() > 0 && this.retryAtNanos != Time.NONE_NANOS && doneInAdvance == null) {
			nextRun = time.toWall(this.retryAtNanos);
		}
		else if (this.cursor.schedule instanceof Off) {
			nextRun = Time.WALL_NEVER;
		}
		else if (this.retryAtNanos > time.nowNanos()) {
			nextRun = Time.max(nextRun, time.toWall(this.retryAtNanos));
		}
		Attempts attempts = attemptsToStore(doneInAdvance != null);
		String session = this.owned.shard.sessionId();
		ActiveRun run = (this.run == null) ? ActiveRun.NONE : new ActiveRun(this.owned.participant, session,
				this.run.started, this.run.leaseMillis(time.nowNanos()));
		long doneRequest = Math.max(this.doneRequest, (doneInAdvance != null) ? doneInAdvance.requestRevision() : 0);
		return new Progress(this.key, new Version(this.owned.shard.epoch(), this.sequence, time.wall()), schedule,
				nextRun, doneRequest, attempts, run, this.lastResult, doneInAdvance != null, this.handedOver);
	}

	private Attempts attemptsToStore(boolean doneInAdvance) {
		int failures = doneInAdvance ? 0 : this.attempts.failures();
		int abortsInARow = this.attempts.abortsInARow();
		int totalAborts = this.attempts.totalAborts();
		// Guarantee J2: the attempt in progress is stored as aborted in advance, because
		// nothing can be written after a crash. Otherwise the next owner could not count
		// the crashes.
		boolean hasRepeatableRun = this.run != null && this.trigger != null && !isAtMostOnce();
		if (this.startWrittenAhead || hasRepeatableRun) {
			abortsInARow += this.unrecordedCrashSuspected ? 2 : 1;
			totalAborts++;
		}
		return new Attempts(failures, abortsInARow, totalAborts);
	}

	/**
	 * The reason for a run. If the job is both due and requested, one run serves both.
	 *
	 * @param scheduled whether the schedule asks for the run
	 * @param request the user's command that asks for the run, or {@code null}
	 */
	record Trigger(boolean scheduled, @Nullable JobCommand request) {

		long requestRevision() {
			return (this.request != null) ? this.request.revision() : 0;
		}

	}

}
