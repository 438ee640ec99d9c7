package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;

import dev.sm.internal.job.machine.Progress.ScheduleState;
import dev.sm.internal.job.machine.Schedule.Cron;
import dev.sm.internal.job.machine.Schedule.Periodic;
import org.jspecify.annotations.Nullable;

/**
 * The position of one job for one shard in its schedule: when the next scheduled run is
 * due, by both clocks. A cron schedule follows the wall clock. A periodic one follows the
 * monotonic clock, and keeps the wall time only for the store and the next owner.
 */
final class ScheduleCursor {

	/**
	 * How far the two due times of a periodic job may drift apart before the wall time is
	 * corrected. Without a tolerance, each rounding error would cause a write.
	 */
	private static final Duration MAX_DRIFT = Duration.ofSeconds(1);

	/**
	 * If a cron run is overdue by more than this according to the wall clock only, we
	 * conclude that the wall clock was set forward.
	 */
	private static final Duration MIN_FORWARD_JUMP = Duration.ofMinutes(1);

	/** The schedule in force, or {@code null} until this owner has applied one. */
	@Nullable Schedule schedule;

	/** The wall time of the earliest scheduled run that is not done. */
	Instant due = Time.WALL_NEVER;

	/**
	 * {@link #due} by the monotonic clock. A periodic job starts by this time. A cron job
	 * uses it only to notice that the wall clock has jumped.
	 */
	long dueAtNanos = Time.NEVER_NANOS;

	/** Whether an attempt of the run for {@link #due} has started, on any owner. */
	boolean begun;

	/** When the job was paused, or {@link Time#WALL_NONE} if it is not. */
	Instant pausedSince = Time.WALL_NONE;

	/** Identifies the schedule from which {@link #due} was computed. */
	private long fingerprint;

	/**
	 * A due time of a cron job that was dropped because it lay implausibly far ahead. If
	 * the clock was only behind for a while, we return to it and so repeat no run.
	 */
	private Instant abandonedDue = Time.WALL_NONE;

	void restore(ScheduleState stored) {
		this.fingerprint = stored.fingerprint();
		this.due = stored.due();
		this.begun = stored.begun();
		this.abandonedDue = stored.abandonedDue();
		this.pausedSince = stored.pausedSince();
	}

	/**
	 * Returns the state to store or report.
	 * @param asIfDone whether to show the due run as done already
	 */
	ScheduleState toState(boolean asIfDone, Time time) {
		return new ScheduleState(this.fingerprint, asIfDone ? nextDue(time.nowNanos(), time) : this.due,
				this.begun && !asIfDone, this.abandonedDue, this.pausedSince);
	}

	/**
	 * Computes a new due time if the present one comes from another schedule.
	 * @param lastRunEnd from when a new period counts, or {@link Time#WALL_NONE} if the
	 * job has never run
	 * @return whether the run that was due has been discarded
	 */
	boolean restartIfChanged(Schedule schedule, Instant lastRunEnd, Time time) {
		if (schedule.fingerprint() == this.fingerprint) {
			return false;
		}
		this.fingerprint = schedule.fingerprint();
		this.abandonedDue = Time.WALL_NONE;
		if (schedule instanceof Cron cron && !this.due.isAfter(time.wall()) && !this.due.equals(Time.WALL_NONE)
				&& cron.next(this.due.minusMillis(1)).equals(this.due)) {
			// The overdue time matches the new expression too, so its run stays due.
			return false;
		}
		this.begun = false;
		if (schedule instanceof Periodic periodic && lastRunEnd.equals(Time.WALL_NONE)) {
			this.due = time.wall().plusMillis(periodic.initialDelay().toMillis());
		}
		else if (schedule instanceof Periodic periodic && periodic.kind() != Periodic.Kind.ONCE) {
			Instant periodStart = Time.min(lastRunEnd, time.wall());
			this.due = Time.max(time.wall(), periodStart.plusMillis(periodic.period().toMillis()));
		}
		else {
			this.due = (schedule instanceof Cron cron) ? cron.next(time.wall()) : Time.WALL_NEVER;
		}
		return true;
	}

	/**
	 * Derives the monotonic due time of a periodic job from the wall time. The wait is
	 * capped at one period or the initial delay, because the wall time may come from an
	 * owner whose clock was far ahead.
	 */
	void deriveMonotonicDueTime(Periodic periodic, Time time) {
		long maxWaitNanos = this.begun ? 0 : Math.max(periodic.period().toNanos(), periodic.initialDelay().toNanos());
		this.dueAtNanos = this.due.equals(Time.WALL_NEVER) ? Time.NEVER_NANOS
				: Math.min(time.toMonotonicNanos(this.due), time.nowNanos() + maxWaitNanos);
	}

	/** Corrects the due time if the wall clock has jumped or drifted. */
	void adjustToClock(Time time) {
		Instant dueByMonotonic = time.toWall(this.dueAtNanos);
		if (this.schedule instanceof Periodic
				&& Duration.between(this.due, dueByMonotonic).abs().compareTo(MAX_DRIFT) > 0) {
			this.due = dueByMonotonic;
		}
		if (this.schedule instanceof Cron cron) {
			// A run that is late by both clocks has merely waited, and must still happen.
			boolean jumpedForward = this.due.isBefore(Time.min(time.wall(), dueByMonotonic).minus(MIN_FORWARD_JUMP));
			if (jumpedForward && !cron.next(time.wall()).isBefore(this.abandonedDue)) {
				// The clock is right again after it was behind. Return to the abandoned
				// due time, if there is one, because all runs before it are done.
				this.due = Time.max(this.due, this.abandonedDue);
			}
			if (!this.due.isBefore(this.abandonedDue)) {
				this.abandonedDue = Time.WALL_NONE;
			}
			if (cron.isTooFarAhead(this.due, time.wall())) {
				this.abandonedDue = this.due;
				this.due = cron.next(time.wall());
			}
			this.dueAtNanos = time.toMonotonicNanos(this.due);
		}
	}

	boolean isPaused() {
		return !this.pausedSince.equals(Time.WALL_NONE);
	}

	/** Ends a pause. A cron job does not make up for the times that fell into it. */
	void resume(Time time) {
		if (this.schedule instanceof Cron cron && !this.begun && !this.due.isBefore(this.pausedSince)) {
			this.due = Time.max(this.due, cron.next(time.wall()));
		}
		this.pausedSince = Time.WALL_NONE;
	}

	/** Whether the due time has come, or its run has started before and is not done. */
	boolean isDue(Time time) {
		return this.begun || ((this.schedule instanceof Cron) ? !this.due.isAfter(time.wall())
				: this.dueAtNanos <= time.nowNanos());
	}

	/** Moves on to the next due time, because the due run is done or skipped. */
	void advance(long startedAtNanos, Time time) {
		// In this order, because the next wall time is computed from the old dueAtNanos.
		this.due = nextDue(startedAtNanos, time);
		this.dueAtNanos = nextDueAtNanos(startedAtNanos, time);
		this.begun = false;
	}

	/** Returns the wall time at which the next run would be due if this one ended now. */
	Instant nextDue(long startedAtNanos, Time time) {
		if (this.schedule instanceof Cron cron) {
			return cron.next(Time.max(this.due, time.wall()));
		}
		long nextDueAtNanos = nextDueAtNanos(startedAtNanos, time);
		// A fixed rate adds whole periods to the last due time. Converting from the
		// monotonic clock each time would let its due times drift.
		return (isFixedRate() && nextDueAtNanos != Time.NEVER_NANOS)
				? this.due.plusMillis(Duration.ofNanos(nextDueAtNanos - this.dueAtNanos).toMillis())
				: time.toWall(nextDueAtNanos);
	}

	/**
	 * Returns the monotonic time at which the next run would be due if this one ended
	 * now.
	 */
	long nextDueAtNanos(long startedAtNanos, Time time) {
		if (this.schedule instanceof Cron cron) {
			return time.toMonotonicNanos(cron.next(time.wall()));
		}
		if (!(this.schedule instanceof Periodic periodic) || periodic.kind() == Periodic.Kind.ONCE
				|| this.dueAtNanos == Time.NEVER_NANOS) {
			return Time.NEVER_NANOS;
		}
		long periodNanos = periodic.period().toNanos();
		return isFixedRate()
				? startedAtNanos + periodNanos - Math.floorMod(startedAtNanos - this.dueAtNanos, periodNanos)
				: time.nowNanos() + periodNanos;
	}

	private boolean isFixedRate() {
		return this.schedule instanceof Periodic periodic && periodic.kind() == Periodic.Kind.FIXED_RATE;
	}

}
