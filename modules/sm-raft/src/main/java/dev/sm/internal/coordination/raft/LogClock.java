package dev.sm.internal.coordination.raft;

import java.io.IOException;
import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Clock of the log, which sums the time that each leader measured between the entries of
 * its own term. It never compares clocks of different instances, so only their rate
 * matters, and it runs at most as fast as that of the fastest leader. It stands still
 * during a change of leader, and advances by {@link #MAX_STEP_NANOS} at most per entry:
 * because no session can be renewed while a leader is paused. Not thread-safe.
 */
final class LogClock {

	/** The maximum time between two entries, in nanoseconds. */
	static final long MAX_STEP_NANOS = Duration.ofSeconds(1).toNanos();

	/** The term of the last entry. */
	private long term = -1;

	/** The leader's clock at the last entry of this term that has a timestamp. */
	private @Nullable Long stampNanos;

	private long timeNanos;

	/**
	 * Adds the time between the last entry and this one.
	 * @param stampNanos the leader's clock in this term, in nanoseconds, or {@code null}
	 * if the entry has none
	 * @return whether a new term has begun
	 */
	boolean pass(long term, @Nullable Long stampNanos) {
		boolean changed = term != this.term;
		if (changed) {
			this.term = term;
			this.stampNanos = null;
		}
		if (stampNanos != null) {
			long passedNanos = sinceLastNanos(stampNanos);
			this.timeNanos += Math.min(passedNanos, MAX_STEP_NANOS);
			if (this.stampNanos == null || passedNanos > 0) {
				this.stampNanos = stampNanos;
			}
		}
		return changed;
	}

	private long sinceLastNanos(long stampNanos) {
		return (this.stampNanos != null) ? Math.max(0, stampNanos - this.stampNanos) : 0;
	}

	/**
	 * Returns the time of the log.
	 * @return nanoseconds since its first entry
	 */
	long nowNanos() {
		return this.timeNanos;
	}

	/**
	 * Whether a leader must write an entry to advance the time.
	 * @param deadlineNanos a time of the log at which an event is due
	 *
	 */
	boolean isDue(long term, long stampNanos, long deadlineNanos) {
		long passedNanos = sinceLastNanos(stampNanos);
		boolean termHasNoStamp = term != this.term || this.stampNanos == null;
		return termHasNoStamp || passedNanos >= MAX_STEP_NANOS / 2 || this.timeNanos + passedNanos >= deadlineNanos;
	}

	void write(Encoder out) throws IOException {
		out.number(this.term).number(this.timeNanos).number((this.stampNanos != null) ? 1 : 0);
		out.number((this.stampNanos != null) ? this.stampNanos : 0);
	}

	static LogClock read(Decoder in) throws IOException {
		LogClock clock = new LogClock();
		clock.term = in.number();
		clock.timeNanos = in.number();
		boolean stamped = in.number() == 1;
		long stampNanos = in.number();
		clock.stampNanos = stamped ? stampNanos : null;
		return clock;
	}

}
