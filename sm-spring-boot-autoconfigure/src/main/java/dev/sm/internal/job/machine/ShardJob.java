package dev.sm.internal.job.machine;

import java.time.Duration;

import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.job.machine.Schedule.Cron;
import dev.sm.internal.job.machine.Schedule.Off;
import dev.sm.internal.job.machine.Schedule.Periodic;
import dev.sm.internal.ownership.Tenure;
import dev.sm.job.ShardScheduled.Missed;
import org.jspecify.annotations.Nullable;

/**
 * One job for one shard on its owner: which run is due, and what follows from its end.
 * {@link Progress} explains the fields that are stored.
 */
final class ShardJob {

	static final String INVALID_SCHEDULE = "invalid shardSchedule";

	private static final String CUT_OFF_TWICE = "cut off twice";

	private static final String CUT_OFF = "cut off three times";

	private static final int MAX_CUT_OFFS = 3;

	/**
	 * How long a job waits after its second and third cut-off in a row. The run may be
	 * what ends its process, and would otherwise end all instances within seconds.
	 */
	private static final long CRASH_BACKOFF = Duration.ofMinutes(1).toNanos();

	private static final long FIRST_BACKOFF = Duration.ofSeconds(1).toNanos();

	private static final long MAX_BACKOFF = Duration.ofMinutes(5).toNanos();

	/** A smaller difference between the two clocks does not change a due time. */
	private static final long MAX_DRIFT = Duration.ofSeconds(1).toMillis();

	/** A run that is later than this may be so because the clock was set forward. */
	private static final long MAX_LATENESS = Duration.ofMinutes(1).toMillis();

	final Job job;

	final OwnedShard owned;

	final JobKey key;

	/** The schedule that applies as soon as no run is in progress. */
	Schedule wanted;

	@Nullable Run run;

	/** How long the last run on this instance took, in nanoseconds. */
	long lastDuration;

	/** Grows with each change that the store must get. */
	long sequence;

	/** The highest sequence that the store has confirmed. */
	long storedSequence;

	/** The progress with a former owner's long run, while this owner waits for it. */
	@Nullable Progress former;

	/** When the lease of that run has ended, unless it is renewed. */
	long formerEndsAt = Time.NONE;

	/** What waits for its turn, or runs. */
	private @Nullable Turn turn;

	/** The sequence that the store must have before the turn may start. */
	private long claimSequence;

	private @Nullable Schedule schedule;

	private long fingerprint;

	private long due;

	/**
	 * {@link #due} by the monotonic clock. It counts for a periodic schedule, and shows a
	 * cron whether the wall clock was set.
	 */
	private long dueAt = Time.NEVER;

	private long retryAt = Time.NONE;

	/** Runs that were due before this wall time found no owner. */
	private long missedBefore = Time.NONE;

	private long abandoned;

	private long paused;

	private long request;

	/** The last request that a run has tried; a later one does not wait for a retry. */
	private long triedRequest;

	private int failures;

	private int cutOffs;

	private int repeats;

	/** Whether the store counts the turn as begun before it starts. */
	private boolean announced;

	/** Whether the last owner may have crashed in a run that it had not recorded yet. */
	private boolean suspect;

	private long lastSuccess;

	private long lastFailure;

	private String error = "";

	private boolean begun;

	private boolean failing;

	private boolean handedOver;

	ShardJob(Job job, OwnedShard owned, Schedule schedule) {
		this.job = job;
		this.owned = owned;
		this.key = new JobKey(job.id(), owned.shard.id());
		this.wanted = schedule;
	}

	/** Until then nothing is written, which would hide what a former owner writes. */
	boolean isAdopted() {
		return this.sequence > 0;
	}

	/**
	 * Returns whether a former owner's run may still go on. Only a barrier from after the
	 * end of its lease shows that it was not renewed.
	 */
	boolean awaitsFormer(Progress last, Time time) {
		if (last.lease() == 0) {
			return false;
		}
		if (!last.equals(this.former)) {
			this.former = last;
			this.formerEndsAt = time.now() + last.takeoverDelay();
		}
		return this.owned.barrierSentAt < this.formerEndsAt;
	}

	/**
	 * Goes on from the last owner's progress.
	 * @param handoffTime the longest time from a drop to an add that is still a handoff
	 */
	void adopt(Progress last, @Nullable Command request, Duration handoffTime, Time time) {
		this.sequence = ((last.epoch() == this.owned.shard.epoch()) ? last.sequence() : 0) + 1;
		// or the next owner would take a crash in the first run for a planned drop
		this.claimSequence = this.sequence;
		this.fingerprint = last.schedule();
		this.due = last.due();
		this.abandoned = last.abandoned();
		this.paused = last.paused();
		this.request = last.request();
		this.failures = last.failures();
		this.cutOffs = last.cutOffs();
		this.repeats = last.repeats();
		this.suspect = last.epoch() > 0 && !last.handedOver() && this.cutOffs == 0;
		this.lastSuccess = last.lastSuccess();
		this.lastFailure = last.lastFailure();
		this.error = last.error();
		this.begun = last.begun();
		this.failing = last.failing();
		if (this.failures > 0 && last.started() == Time.NONE) {
			retryAt(Math.min(time.toMonotonic(last.next()), time.now() + backoff()), request);
		}
		if (this.cutOffs == MAX_CUT_OFFS - 1 && !last.handedOver()) {
			recordFailure(CUT_OFF_TWICE, time);
		}
		// counted from the stored failure, so that the wait survives a handoff
		if (this.failing && this.cutOffs < MAX_CUT_OFFS
				&& (this.error.equals(CUT_OFF_TWICE) || this.error.equals(CUT_OFF))) {
			retryAt(Math.min(time.toMonotonic(this.lastFailure), time.now()) + CRASH_BACKOFF, request);
		}
		long owned = time.toWall(this.owned.ownedAt);
		if (!last.handedOver() || last.written() < owned - handoffTime.toMillis()) {
			this.missedBefore = owned;
		}
	}

	/**
	 * Delays the next run. Only a request that comes after the given one does not wait.
	 */
	private void retryAt(long retryAt, @Nullable Command request) {
		this.retryAt = retryAt;
		this.triedRequest = (request != null) ? request.revision() : 0;
	}

	/** Brings the due time in line with schedule, pause and clock, between two runs. */
	void reconcile(@Nullable Command lastSwitch, Time time) {
		long before = this.due;
		if (!this.wanted.equals(this.schedule)) {
			apply(this.wanted, time);
		}
		followPause(lastSwitch, time);
		if (!this.begun) {
			followClock(time);
		}
		if (this.due != before) {
			this.sequence++;
		}
	}

	/**
	 * Begins or ends a pause, also during a run, which may outlast it. A pause is part of
	 * the progress, so it goes on if its command is lost.
	 */
	void followPause(@Nullable Command lastSwitch, Time time) {
		if (lastSwitch == null) {
			return;
		}
		boolean pause = lastSwitch.kind() == Command.Kind.PAUSE;
		if (pause != (this.paused != Time.NONE)) {
			if (!pause && this.schedule instanceof Cron cron && !this.begun && this.due >= this.paused) {
				this.due = Math.max(this.due, cron.next(time.wall()));
			}
			this.paused = pause ? Math.min(lastSwitch.issued(), time.wall()) : Time.NONE;
			this.sequence++;
		}
	}

	private void apply(Schedule schedule, Time time) {
		if (this.schedule == Off.INVALID) {
			this.missedBefore = time.wall();
		}
		this.schedule = schedule;
		this.sequence++;
		if (schedule == Off.INVALID) {
			recordFailure(INVALID_SCHEDULE, time);
			return;
		}
		this.failing &= !this.error.equals(INVALID_SCHEDULE);
		if (schedule.fingerprint() != this.fingerprint) {
			this.fingerprint = schedule.fingerprint();
			change(schedule, time);
		}
		if (schedule instanceof Periodic periodic) {
			// no clock, however wrong, delays a run by more than this
			long longest = this.begun ? 0 : Math.max(periodic.period().toNanos(), periodic.initialDelay().toNanos());
			this.dueAt = (this.due == Time.NEVER) ? Time.NEVER
					: Math.min(time.toMonotonic(this.due), time.now() + longest);
		}
		if (skips() && this.due < this.missedBefore && this.failures == 0) {
			advance(time.now(), time);
		}
		this.missedBefore = Time.NONE;
	}

	private void change(Schedule schedule, Time time) {
		this.abandoned = Time.NONE;
		if (schedule instanceof Cron cron && this.due <= time.wall() && this.due != Time.NONE
				&& cron.next(this.due - 1) == this.due) {
			// the new schedule asks for the overdue run as well
			return;
		}
		this.begun = false;
		resetAttempts();
		this.retryAt = Time.NONE;
		this.missedBefore = Time.NONE;
		long lastEnd = Math.min(Math.max(this.lastSuccess, this.lastFailure), time.wall());
		if (schedule instanceof Periodic periodic && lastEnd == Time.NONE) {
			this.due = time.wall() + periodic.initialDelay().toMillis();
		}
		else if (schedule instanceof Periodic periodic && periodic.kind() != Periodic.Kind.ONCE) {
			this.due = Math.max(time.wall(), lastEnd + periodic.period().toMillis());
		}
		else {
			this.due = (schedule instanceof Cron cron) ? cron.next(time.wall()) : Time.NEVER;
		}
	}

	private void followClock(Time time) {
		if (this.schedule instanceof Periodic && Math.abs(time.toWall(this.dueAt) - this.due) > MAX_DRIFT) {
			this.due = time.toWall(this.dueAt);
		}
		if (this.schedule instanceof Cron cron) {
			// a run that is late by both clocks has only waited, and is still owed
			boolean setForward = this.due < Math.min(time.wall(), time.toWall(this.dueAt)) - MAX_LATENESS;
			if (this.abandoned != Time.NONE && setForward && cron.next(time.wall()) >= this.abandoned) {
				// the clock is back where it was, so the runs before are done
				this.due = Math.max(this.due, this.abandoned);
			}
			if (this.due >= this.abandoned) {
				this.abandoned = Time.NONE;
			}
			if (cron.isTooFarAhead(this.due, time.wall())) {
				this.abandoned = this.due;
				this.due = cron.next(time.wall());
			}
			this.dueAt = time.toMonotonic(this.due);
		}
	}

	/** Returns a request unless it is done. */
	@Nullable Command open(@Nullable Command request) {
		return (request != null && request.revision() > this.request) ? request : null;
	}

	/** Returns what could start now, or {@code null}. */
	@Nullable Turn ready(@Nullable Command request, Time time) {
		Command open = open(request);
		if (time.now() < this.retryAt && (open == null || open.revision() <= this.triedRequest)) {
			return null;
		}
		boolean scheduled = isScheduled() && (this.begun
				|| ((this.schedule instanceof Cron) ? this.due <= time.wall() : this.dueAt <= time.now()));
		// during a pause, a request is the next attempt of a run that has begun
		scheduled |= open != null && this.begun && !(this.schedule instanceof Off);
		this.suspect &= scheduled || open != null;
		return (scheduled || open != null) ? new Turn(scheduled, open) : null;
	}

	/**
	 * Returns its place among the shards that wait: a run that was cut off or requested
	 * for this shard comes first, and then the one that has waited longest.
	 */
	long rank(Turn turn, Time time) {
		if (this.failures > 0) {
			return time.wall();
		}
		Command request = turn.request();
		// a shard that is requested again during each run must not starve the others
		boolean urgent = request != null && !request.target().isAllShards()
				&& request.issued() > Math.max(this.lastSuccess, this.lastFailure);
		if ((this.begun && turn.scheduled()) || urgent) {
			return Time.NONE;
		}
		return (turn.scheduled() || request == null) ? this.due : request.issued();
	}

	private boolean isScheduled() {
		return this.job.enabled() && this.paused == Time.NONE && !(this.schedule instanceof Off);
	}

	/** Returns the monotonic time at which it may be ready, or {@link Time#NEVER}. */
	long readyAt(Time time) {
		return (time.now() < this.retryAt) ? this.retryAt
				: (isScheduled() && this.schedule instanceof Periodic) ? this.dueAt : Time.NEVER;
	}

	/** Returns the wall time at which it is ready, or {@link Time#NEVER}. */
	long readyByWall() {
		return (isScheduled() && this.schedule instanceof Cron) ? this.due : Time.NEVER;
	}

	/**
	 * Sets what waits for its turn. If no run may happen twice, the store must first have
	 * it as done.
	 * @return whether it now waits for the store
	 */
	boolean await(@Nullable Turn turn) {
		boolean changed = (turn != null) ? !turn.equals(this.turn) : this.turn != null;
		this.turn = turn;
		if (changed && skips()) {
			this.claimSequence = ++this.sequence;
		}
		if (turn != null && this.suspect) {
			// all in one write, since a crash leaves thousands of shards overdue
			announce();
		}
		else if (turn == null && this.announced) {
			this.announced = false;
			this.sequence++;
		}
		return turn != null && !mayStart();
	}

	/**
	 * Lets the turn wait until the store has it, so that even an instant crash counts.
	 */
	void announce() {
		if (!this.announced && !skips()) {
			this.announced = true;
			this.claimSequence = ++this.sequence;
		}
	}

	boolean wasCutOff() {
		return this.cutOffs > 0;
	}

	/** Lets a turn fail that was cut off too often, and returns whether it did. */
	boolean giveUp(Turn turn, Time time) {
		if (this.cutOffs < MAX_CUT_OFFS) {
			return false;
		}
		recordFailure(CUT_OFF, time);
		complete(turn, time.now(), time);
		retryAt(time.now() + CRASH_BACKOFF, turn.request());
		this.sequence++;
		return true;
	}

	boolean mayStart() {
		return this.storedSequence >= this.claimSequence;
	}

	private boolean skips() {
		return this.job.missed() == Missed.SKIP;
	}

	Run start(Time time) {
		Turn turn = this.turn;
		if (turn == null) {
			throw new IllegalStateException(this.key + " must wait for its turn before it starts");
		}
		Command request = turn.request();
		if (turn.scheduled() && !this.begun) {
			this.begun = true;
			// a requested run that failed must not use up the retries of this one
			this.failures = 0;
		}
		else if (!turn.scheduled() && this.triedRequest > 0 && turn.requestRevision() > this.triedRequest) {
			// nor those of a later request
			this.failures = 0;
		}
		this.triedRequest = turn.requestRevision();
		this.retryAt = Time.NONE;
		this.announced = false;
		this.sequence++;
		this.run = new Run(this, turn, time, (turn.scheduled() || request == null) ? this.due : request.issued(),
				this.failures + this.repeats + 1, this.lastSuccess);
		return this.run;
	}

	/** Records the end of a run, which after a timeout may still be executing. */
	void end(Run run, Run.Outcome outcome, String error, Time time) {
		this.turn = null;
		this.suspect = false;
		this.sequence++;
		switch (outcome) {
			case SUCCESS -> {
				this.lastSuccess = time.wall();
				// a requested run does not repair the schedule
				this.failing = this.schedule == Off.INVALID;
				complete(run.turn, run.startedAt, time);
			}
			case FAILURE -> {
				recordFailure(error, time);
				if (this.failures < this.job.retries()) {
					this.failures++;
					this.cutOffs = 0;
					// a requested run leaves the due time as it is
					boolean stillDue = !run.turn.scheduled() && isScheduled();
					this.retryAt = Math.min(time.now() + backoff(),
							stillDue ? this.dueAt : followingAt(run.startedAt, time));
				}
				else {
					complete(run.turn, run.startedAt, time);
				}
			}
			case CUT_OFF -> {
				if (skips()) {
					complete(run.turn, run.startedAt, time);
				}
				else {
					// a rolling deploy may stop every owner in turn, which is not the
					// run's fault
					int counted = (run.interruption != Run.Interruption.SHUTDOWN) ? 1 : 0;
					this.cutOffs += counted;
					this.repeats += counted;
					// only the fence may have noticed yet that the shard has moved
					this.retryAt = time.now() + FIRST_BACKOFF;
				}
			}
		}
	}

	private void recordFailure(String error, Time time) {
		// a schedule that fails is no run from which a period could count
		this.lastFailure = error.equals(INVALID_SCHEDULE) ? this.lastFailure : time.wall();
		this.error = error;
		this.failing = true;
	}

	private long backoff() {
		return ExponentialBackoff.delay(FIRST_BACKOFF, MAX_BACKOFF, this.failures - 1);
	}

	private void complete(Turn turn, long startedAt, Time time) {
		resetAttempts();
		this.request = Math.max(this.request, turn.requestRevision());
		if (turn.scheduled()) {
			advance(startedAt, time);
		}
	}

	private void resetAttempts() {
		this.failures = 0;
		this.cutOffs = 0;
		this.repeats = 0;
	}

	private void advance(long startedAt, Time time) {
		long following = following(startedAt, time);
		this.dueAt = followingAt(startedAt, time);
		this.due = following;
		this.begun = false;
	}

	/** Returns the due time that would follow if the run ended now. */
	private long following(long startedAt, Time time) {
		if (this.schedule instanceof Cron cron) {
			return cron.next(Math.max(this.due, time.wall()));
		}
		long followingAt = followingAt(startedAt, time);
		// whole periods, so that the due times of a rate do not drift
		return (isFixedRate() && followingAt != Time.NEVER)
				? this.due + Duration.ofNanos(followingAt - this.dueAt).toMillis() : time.toWall(followingAt);
	}

	private long followingAt(long startedAt, Time time) {
		if (this.schedule instanceof Cron cron) {
			return time.toMonotonic(cron.next(time.wall()));
		}
		if (!(this.schedule instanceof Periodic periodic) || periodic.kind() == Periodic.Kind.ONCE
				|| this.dueAt == Time.NEVER) {
			return Time.NEVER;
		}
		long period = periodic.period().toNanos();
		return isFixedRate() ? startedAt + period - Math.floorMod(startedAt - this.dueAt, period) : time.now() + period;
	}

	private boolean isFixedRate() {
		return this.schedule instanceof Periodic periodic && periodic.kind() == Periodic.Kind.FIXED_RATE;
	}

	void handOver() {
		// runs that were left undone here count as missed, and a suspicion passes on
		this.handedOver = this.job.enabled() && (!this.suspect || skips());
		this.sequence++;
	}

	/** Returns what the store must have. */
	Progress toStore(Time time) {
		return progress(skips() ? this.turn : null, time);
	}

	/** Returns how it really is. */
	Progress toShow(Time time) {
		return progress(null, time);
	}

	private Progress progress(@Nullable Turn claimed, Time time) {
		boolean claimedDue = claimed != null && claimed.scheduled();
		long due = claimedDue ? following(time.now(), time) : this.due;
		long next = due;
		if (this.run != null && this.turn != null && this.turn.scheduled()) {
			next = following(this.run.startedAt, time);
		}
		else if (this.failures > 0 && this.retryAt != Time.NONE && claimed == null) {
			next = time.toWall(this.retryAt);
		}
		else if (this.schedule instanceof Off) {
			next = Time.NEVER;
		}
		else if (this.retryAt > time.now()) {
			next = Math.max(next, time.toWall(this.retryAt));
		}
		Run run = this.run;
		int underWay = (this.announced || (run != null && this.turn != null && !skips())) ? 1 : 0;
		return new Progress(this.key, this.owned.shard.epoch(), this.sequence, time.wall(), this.fingerprint, due, next,
				this.abandoned, this.paused, Math.max(this.request, (claimed != null) ? claimed.requestRevision() : 0),
				(claimed != null) ? 0 : this.failures, this.cutOffs + (this.suspect ? 2 * underWay : underWay),
				this.repeats + underWay, (run != null) ? this.owned.participant : "",
				(run != null && this.owned.shard instanceof Tenure tenure) ? tenure.sessionId() : "",
				(run != null) ? run.started : Time.NONE, (run != null) ? run.lease(time.now()) : 0, this.lastSuccess,
				this.lastFailure, this.error, this.begun && !claimedDue, claimed != null, this.failing,
				this.handedOver);
	}

	/**
	 * Why a run takes place. One run serves both reasons.
	 *
	 * @param scheduled whether the schedule asks for it
	 * @param request the command that asks for it, or {@code null}
	 */
	record Turn(boolean scheduled, @Nullable Command request) {

		long requestRevision() {
			return (this.request != null) ? this.request.revision() : 0;
		}

	}

}
