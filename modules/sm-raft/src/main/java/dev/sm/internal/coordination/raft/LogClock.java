package dev.sm.internal.coordination.raft;

import java.io.IOException;
import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Clock of the log, which sums the time that each leader measured between the entries of
 * its own term. It never compares clocks of different instances, so only their rate
 * matters, and it runs at most as fast as that of the fastest leader. It stands still
 * during a change of leader, and advances by {@link #MAX_STEP} at most per entry: because
 * no session can be renewed while a leader is paused. Not thread-safe.
 */
final class LogClock {

	/** The maximum time between two entries, in nanoseconds. */
	static final long MAX_STEP = Duration.ofSeconds(1).toNanos();

	/** The term of the last entry. */
	private long term = -1;

	/** The leader's clock at the last entry of this term that has a timestamp. */
	private @Nullable Long stamp;

	private long time;

	/**
	 * Adds the time between the last entry and this one.
	 * @param stamp the leader's clock in this term, in nanoseconds, or {@code null} if
	 * the entry has none
	 * @return whether a new term has begun
	 */
	boolean pass(long term, @Nullable Long stamp) {
		boolean changed = term != this.term;
		if (changed) {
			this.term = term;
			this.stamp = null;
		}
		if (stamp != null) {
			long passed = sinceLast(stamp);
			this.time += Math.min(passed, MAX_STEP);
			if (this.stamp == null || passed > 0) {
				this.stamp = stamp;
			}
		}
		return changed;
	}

	private long sinceLast(long stamp) {
		return (this.stamp != null) ? Math.max(0, stamp - this.stamp) : 0;
	}

	/**
	 * Returns the time of the log.
	 * @return nanoseconds since its first entry
	 */
	long now() {
		return this.time;
	}

	/**
	 * Whether a leader must write an entry to advance the time.
	 * @param deadline a time of the log at which an event is due
	 *
	 */
	boolean isDue(long term, long stamp, long deadline) {
		long passed = sinceLast(stamp);
		boolean termHasNoStamp = term != this.term || this.stamp == null;
		return termHasNoStamp || passed >= MAX_STEP / 2 || this.time + passed >= deadline;
	}

	void write(Encoder out) throws IOException {
		out.number(this.term).number(this.time).number((this.stamp != null) ? 1 : 0);
		out.number((this.stamp != null) ? this.stamp : 0);
	}

	static LogClock read(Decoder in) throws IOException {
		LogClock clock = new LogClock();
		clock.term = in.number();
		clock.time = in.number();
		boolean stamped = in.number() == 1;
		long stamp = in.number();
		clock.stamp = stamped ? stamp : null;
		return clock;
	}

}
