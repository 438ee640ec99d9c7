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
 * The state of one job for one shard on the shard's owner: which run is due, and what
 * follows from its end. After {@link #takeOver}, each run passes through
 * {@link #dueTrigger}, {@link #setTrigger}, {@link #start} and {@link #finished}.
 * <p>
 * A run is <em>scheduled</em>, or <em>requested</em> by a user's command, or both. It
 * <em>fails</em> if it throws or times out, which uses up a retry. It is <em>aborted</em>
 * if a crash, a shutdown or the loss of the shard ends it, and is then repeated without
 * using a retry, unless the job runs at most once.
 */
final class ShardJob {

	private static final String INVALID_SCHEDULE = "invalid shardSchedule";

	private static final String ABORTED_TWICE = "cut off twice";

	private static final String ABORTED_TOO_OFTEN = "cut off three times";

	private static final int MAX_ABORTS_IN_A_ROW = 3;

	/**
	 * How long a job waits after the second and third abort in a row. The run itself may
	 * be what crashes its process, and would otherwise take down all instances within
	 * seconds.
	 */
	private static final long CRASH_BACKOFF = Duration.ofMinutes(1).toNanos();

	private static final long FIRST_BACKOFF = Duration.ofSeconds(1).toNanos();

	private static final long MAX_BACKOFF = Duration.ofMinutes(5).toNanos();

	final Job job;

	final OwnedShard owned;

	final JobKey key;

	/** The shard's latest schedule. It takes effect as soon as no run is in progress. */
	private Schedule desiredSchedule;

	/** The run in progress, until its method returns. */
	private @Nullable Run run;

	/**
	 * Delays a planned drop during a run, or during the wait for a run of an earlier
	 * ownership.
	 */
	private @Nullable Permit permit;

	/** Counts the changes of this state that must be written to the store. */
	private long sequence;

	/** The highest {@link #sequence} whose write the store has confirmed. */
	private long storedSequence;

	/** The {@link #sequence} that must be stored before the next run may start. */
	private long sequenceRequiredToStart;

	/** The progress last seen while waiting for a run of the previous owner to end. */
	private @Nullable Progress previousOwnersProgress;

	/** When the lease of the previous owner's run expires, unless it is renewed. */
	private long previousLeaseEndsAt = Time.NONE;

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

	/** The end of the backoff after a failure or an abort, or {@link Time#NONE}. */
	private long retryAt = Time.NONE;

	/** The store revision of the last request to run that has been carried out. */
	private long doneRequest;

	/**
	 * The store revision of the last request that a run has attempted. A newer request
	 * starts at once, without waiting for the backoff.
	 */
	private long attemptedRequest;

	/** Whether the stored progress counts the queued run as started already. */
	private boolean startWrittenAhead;

	/**
	 * Whether the previous owner may have crashed in a run whose start it had not stored.
	 * If the next attempt crashes too, it then counts as two aborts.
	 */
	private boolean unrecordedCrashSuspected;

	/** Whether the progress tells the next owner that this was a planned handoff. */
	private boolean handedOver;

	ShardJob(Job job, OwnedShard owned, Schedule schedule) {
		this.job = job;
		this.owned = owned;
		this.key = new JobKey(job.id(), owned.shard.id());
		this.desiredSchedule = schedule;
	}

	/** Makes the progress count as not stored, until a later write is confirmed. */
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
	 * Whether {@link #takeOver} has happened. Until then this owner must write nothing,
	 * because its higher epoch would hide what the previous owner still writes.
	 */
	boolean hasTakenOver() {
		return this.sequence > 0;
	}

	/**
	 * Returns whether a run of the previous owner may still be going on under its lease.
	 * Each change of the stored progress restarts the wait. It is over only when we have
	 * read the store up to a write of our own (a barrier) that was sent after the lease's
	 * end, because an older view could lack a renewal.
	 */
	boolean mustWaitForPreviousOwner(Progress stored, Time time) {
		if (stored.run().leaseMillis() == 0) {
			return false;
		}
		if (!stored.equals(this.previousOwnersProgress)) {
			this.previousOwnersProgress = stored;
			this.previousLeaseEndsAt = time.now() + stored.takeoverDelay();
		}
		return this.owned.barrierSentAt < this.previousLeaseEndsAt;
	}

	long previousLeaseEndsAt() {
		return this.previousLeaseEndsAt;
	}

	/** Returns the progress to take over from if the store has none. */
	Progress lastSeenProgress() {
		return Objects.requireNonNullElse(this.previousOwnersProgress, Progress.none(this.key));
	}

	/**
	 * Continues from the progress that the previous owner has stored.
	 * @param request the latest request to run the job, if any
	 * @param maxHandoffTime how long a planned handoff may take before the runs that were
	 * due meanwhile count as missed
	 */
	void takeOver(Progress stored, @Nullable Command request, Duration maxHandoffTime, Time time) {
		Version version = stored.version();
		this.sequence = ((version.epoch() == this.owned.shard.epoch()) ? version.sequence() : 0) + 1;
		// Persist the takeover before the first run. Otherwise the store still says
		// "handed over", and the next owner would mistake a crash for a planned handoff.
		this.sequenceRequiredToStart = this.sequence;
		this.cursor.restore(stored.schedule());
		this.doneRequest = stored.doneRequest();
		this.attempts = stored.attempts();
		this.lastResult = stored.lastResult();
		this.unrecordedCrashSuspected = version.epoch() > 0 && !stored.handedOver() && !wasAborted();
		if (this.attempts.failures() > 0 && stored.run().started().equals(Time.WALL_NONE)) {
			backOffUntil(Math.min(time.toMonotonic(stored.nextRun()), time.now() + retryDelay()), request);
		}
		if (this.attempts.abortsInARow() == MAX_ABORTS_IN_A_ROW - 1 && !stored.handedOver()) {
			recordFailure(ABORTED_TWICE, time);
		}
		// The backoff after repeated aborts counts from the stored time of the failure,
		// so that a handoff neither ends nor restarts it.
		if (this.attempts.abortsInARow() < MAX_ABORTS_IN_A_ROW
				&& (isFailingWith(ABORTED_TWICE) || isFailingWith(ABORTED_TOO_OFTEN))) {
			backOffUntil(Math.min(time.toMonotonic(this.lastResult.failed()), time.now()) + CRASH_BACKOFF, request);
		}
		Instant ownedSince = time.toWall(this.owned.ownedAt);
		if (!stored.handedOver() || version.written().isBefore(ownedSince.minusMillis(maxHandoffTime.toMillis()))) {
			this.missedBefore = ownedSince;
		}
	}

	/** Delays the next run. Only a request newer than the given one can start earlier. */
	private void backOffUntil(long retryAt, @Nullable Command request) {
		this.retryAt = retryAt;
		this.attemptedRequest = (request != null) ? request.revision() : 0;
	}

	void reschedule(Schedule schedule) {
		this.desiredSchedule = schedule;
	}

	/**
	 * Updates the due time after a change of the schedule, a pause or a jump of the
	 * clock. Call it only while no run is in progress.
	 */
	void reconcile(@Nullable Command pauseOrResume, Time time) {
		Instant dueBefore = this.cursor.due;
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
	 * Pauses or resumes the job as the latest command says. A run in progress goes on.
	 * The pause is stored with the progress, so it lasts even if the command is lost.
	 */
	void applyPauseOrResume(@Nullable Command command, Time time) {
		if (command != null && command.kind() == Command.Kind.PAUSE && !this.cursor.isPaused()) {
			this.cursor.pausedSince = Time.min(command.issued(), time.wall());
			requireWrite();
		}
		else if (command != null && command.kind() == Command.Kind.RESUME && this.cursor.isPaused()) {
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
			this.retryAt = Time.NONE;
			this.missedBefore = Time.WALL_NONE;
		}
		if (schedule instanceof Periodic periodic) {
			this.cursor.deriveDueAt(periodic, time);
		}
		if (isAtMostOnce() && this.cursor.due.isBefore(this.missedBefore) && this.attempts.failures() == 0) {
			this.cursor.advance(time.now(), time);
		}
		this.missedBefore = Time.WALL_NONE;
	}

	/** Returns the given request to run, or {@code null} if it has been carried out. */
	@Nullable Command ifPending(@Nullable Command request) {
		return (request != null && request.revision() > this.doneRequest) ? request : null;
	}

	/** Returns the reason to start a run now, or {@code null} if there is none. */
	@Nullable Trigger dueTrigger(@Nullable Command request, Time time) {
		Command pending = ifPending(request);
		if (time.now() < this.retryAt && (pending == null || pending.revision() <= this.attemptedRequest)) {
			return null;
		}
		boolean scheduled = isScheduleActive() && this.cursor.isDue(time);
		// If a scheduled run has begun but is not done, a request counts as its next
		// attempt, even while the job is paused.
		scheduled |= pending != null && this.cursor.begun && !(this.cursor.schedule instanceof Off);
		// If nothing is due, the previous owner cannot have crashed in a run.
		this.unrecordedCrashSuspected &= scheduled || pending != null;
		return (scheduled || pending != null) ? new Trigger(scheduled, pending) : null;
	}

	/**
	 * Returns the time by which this run is sorted among the shards that wait for a
	 * permit. First come runs that were aborted or requested for this very shard, then
	 * the others by their due time. A retry goes to the back.
	 */
	Instant queueOrder(Trigger trigger, Time time) {
		if (this.attempts.failures() > 0) {
			return time.wall();
		}
		Command request = trigger.request();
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
	 * {@link Time#NEVER}.
	 */
	long wakeUpAt(Time time) {
		if (time.now() < this.retryAt) {
			return this.retryAt;
		}
		return (isScheduleActive() && this.cursor.schedule instanceof Periodic) ? this.cursor.dueAt : Time.NEVER;
	}

	/** Returns when a cron run is due, or {@link Time#WALL_NEVER}. */
	Instant wakeUpByWallClock() {
		return (isScheduleActive() && this.cursor.schedule instanceof Cron) ? this.cursor.due : Time.WALL_NEVER;
	}

	/**
	 * Sets the reason for the queued run, or {@code null} if none is queued. An
	 * at-most-once job stores that run as done before it starts, so that no later owner
	 * repeats it.
	 * @return whether the run must wait for a write to the store
	 */
	boolean setTrigger(@Nullable Trigger trigger) {
		if (!Objects.equals(trigger, this.trigger) && isAtMostOnce()) {
			requireWriteBeforeStart();
		}
		this.trigger = trigger;
		if (trigger != null && this.unrecordedCrashSuspected) {
			// Write ahead now instead of when a permit is free. A crash leaves thousands
			// of shards overdue, and this way they all share one write.
			writeStartAhead();
		}
		else if (trigger == null && this.startWrittenAhead) {
			this.startWrittenAhead = false;
			requireWrite();
		}
		return trigger != null && !mayStart();
	}

	/**
	 * Makes the queued run wait until the store counts it as started. Otherwise a run
	 * that crashes its process at once would never be counted as aborted.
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
	 * Counts the due run as failed and done if it was aborted too often in a row.
	 * @return whether it was given up
	 */
	boolean giveUpIfAbortedTooOften(Trigger trigger, Time time) {
		if (this.attempts.abortsInARow() < MAX_ABORTS_IN_A_ROW) {
			return false;
		}
		recordFailure(ABORTED_TOO_OFTEN, time);
		markDone(trigger, time.now(), time);
		backOffUntil(time.now() + CRASH_BACKOFF, trigger.request());
		requireWrite();
		return true;
	}

	/** Whether the store has confirmed all that must be written before a run starts. */
	boolean mayStart() {
		return isStoredUpTo(this.sequenceRequiredToStart);
	}

	private boolean isAtMostOnce() {
		return this.job.missed() == Missed.SKIP;
	}

	/** See {@link BackgroundWork#admissionDelay}. */
	OptionalLong admissionDelay() {
		return this.owned.shard.backgroundWork().admissionDelay(source());
	}

	/**
	 * Acquires the shard's permit for a run, unless a planned drop does not admit one
	 * now.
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
		this.retryAt = Time.NONE;
		this.startWrittenAhead = false;
		requireWrite();
		int attempt = this.attempts.failures() + this.attempts.totalAborts() + 1;
		this.run = new Run(this, trigger, time, dueTime(trigger), attempt, this.lastResult.succeeded());
		return this.run;
	}

	@Nullable Run run() {
		return this.run;
	}

	/** Counts a run as failed at once, while the job's method may still be executing. */
	void timedOut(Run run, Time time) {
		end(run, Run.Outcome.FAILURE, TimeoutException.class.getName(), time);
	}

	/** Processes the return of the job's method. */
	void finished(Run run, @Nullable String error, boolean held, Time time) {
		this.run = null;
		releasePermit();
		if (run.interruption() == Run.Interruption.TIMEOUT) {
			// The failure was recorded at the timeout. Only store that the run is over.
			requireWrite();
		}
		else {
			end(run, run.outcome(error != null, held), Objects.requireNonNullElse(error, ""), time);
		}
	}

	/** Records the outcome of a run, and decides whether it is done or tried again. */
	private void end(Run run, Run.Outcome outcome, String error, Time time) {
		this.trigger = null;
		this.unrecordedCrashSuspected = false;
		requireWrite();
		if (outcome == Run.Outcome.SUCCESS) {
			// With an invalid schedule, the job stays failing after a requested run.
			this.lastResult = new LastResult(time.wall(), this.lastResult.failed(), this.lastResult.error(),
					this.cursor.schedule == Off.INVALID);
		}
		else if (outcome == Run.Outcome.FAILURE) {
			recordFailure(error, time);
		}
		if (outcome == Run.Outcome.FAILURE && this.attempts.failures() < this.job.retries()) {
			this.attempts = new Attempts(this.attempts.failures() + 1, 0, this.attempts.totalAborts());
			// The backoff ends at the next scheduled time at the latest. After a run that
			// was only requested, that is still the present due time.
			boolean stillDue = !run.trigger.scheduled() && isScheduleActive();
			this.retryAt = Math.min(time.now() + retryDelay(),
					stillDue ? this.cursor.dueAt : this.cursor.nextDueAt(run.startedAt, time));
		}
		else if (outcome == Run.Outcome.ABORTED && !isAtMostOnce()) {
			// A shutdown does not count against the run, because a rolling deploy may
			// stop one owner after the other.
			int counted = (run.interruption() != Run.Interruption.SHUTDOWN) ? 1 : 0;
			this.attempts = new Attempts(this.attempts.failures(), this.attempts.abortsInARow() + counted,
					this.attempts.totalAborts() + counted);
			// Do not repeat at once. The database's fence may have rejected the run while
			// this instance still believes that it holds the shard.
			this.retryAt = time.now() + FIRST_BACKOFF;
		}
		else {
			markDone(run.trigger, run.startedAt, time);
		}
	}

	private void recordFailure(String error, Time time) {
		// An invalid schedule keeps the old time of failure. That time counts as the end
		// of a run, and would postpone the next periodic run.
		Instant failed = error.equals(INVALID_SCHEDULE) ? this.lastResult.failed() : time.wall();
		this.lastResult = new LastResult(this.lastResult.succeeded(), failed, error, true);
	}

	private boolean isFailingWith(String error) {
		return this.lastResult.failing() && this.lastResult.error().equals(error);
	}

	private long retryDelay() {
		return ExponentialBackoff.delay(FIRST_BACKOFF, MAX_BACKOFF, this.attempts.failures() - 1);
	}

	/** Finishes with a run for good, whether it has succeeded or not. */
	private void markDone(Trigger trigger, long startedAt, Time time) {
		this.attempts = Attempts.NONE;
		this.doneRequest = Math.max(this.doneRequest, trigger.requestRevision());
		if (trigger.scheduled()) {
			this.cursor.advance(startedAt, time);
		}
	}

	/** Prepares the last write before a planned handoff. */
	void handOver() {
		// Two cases must look like a crash to the next owner: if jobs are disabled here,
		// so that it counts the due runs as missed, and if we still suspect a crash of
		// the previous owner, so that it inherits the suspicion.
		this.handedOver = this.job.enabled() && (!this.unrecordedCrashSuspected || isAtMostOnce());
		requireWrite();
	}

	/**
	 * Returns the progress to write to the store. For an at-most-once job, it shows the
	 * queued or running run as done in advance.
	 */
	Progress progressToStore(Time time) {
		return progress(isAtMostOnce() ? this.trigger : null, time);
	}

	/** Returns the progress for status queries, which shows no run as done in advance. */
	Progress progressToReport(Time time) {
		return progress(null, time);
	}

	private Progress progress(@Nullable Trigger doneInAdvance, Time time) {
		ScheduleState schedule = this.cursor.toState(doneInAdvance != null && doneInAdvance.scheduled(), time);
		Instant nextRun = schedule.due();
		if (this.run != null && this.trigger != null && this.trigger.scheduled()) {
			nextRun = this.cursor.nextDue(this.run.startedAt, time);
		}
		else if (this.attempts.failures() > 0 && this.retryAt != Time.NONE && doneInAdvance == null) {
			nextRun = time.toWall(this.retryAt);
		}
		else if (this.cursor.schedule instanceof Off) {
			nextRun = Time.WALL_NEVER;
		}
		else if (this.retryAt > time.now()) {
			nextRun = Time.max(nextRun, time.toWall(this.retryAt));
		}
		Attempts attempts = attemptsToStore(doneInAdvance != null);
		String session = this.owned.shard.sessionId();
		ActiveRun run = (this.run == null) ? ActiveRun.NONE
				: new ActiveRun(this.owned.participant, session, this.run.started, this.run.leaseMillis(time.now()));
		long doneRequest = Math.max(this.doneRequest, (doneInAdvance != null) ? doneInAdvance.requestRevision() : 0);
		return new Progress(this.key, new Version(this.owned.shard.epoch(), this.sequence, time.wall()), schedule,
				nextRun, doneRequest, attempts, run, this.lastResult, doneInAdvance != null, this.handedOver);
	}

	private Attempts attemptsToStore(boolean doneInAdvance) {
		int failures = doneInAdvance ? 0 : this.attempts.failures();
		int abortsInARow = this.attempts.abortsInARow();
		int totalAborts = this.attempts.totalAborts();
		// Count the attempt in progress as aborted: a crash would leave no time to do so.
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
	record Trigger(boolean scheduled, @Nullable Command request) {

		long requestRevision() {
			return (this.request != null) ? this.request.revision() : 0;
		}

	}

}
