package dev.sm.internal.ownership.participant;

import java.time.Duration;

import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceAction.Call;
import org.jspecify.annotations.Nullable;

/**
 * A call of the handler that is in progress, and its deadlines. They count from when the
 * call gets a thread. {@link LocalShard} decides what a missed one means for the shard.
 */
final class RunningCall {

	/** After so many timeouts, an add counts as hung, and its shard is restarted. */
	private static final int TIMEOUTS_OF_A_HUNG_ADD = 6;

	/** How long a move waits for a long overdue add that it has only now interrupted. */
	private static final Duration REACTION_TIME = Duration.ofSeconds(1);

	final long id;

	final Call call;

	/** How long the call may take before it counts as failing, in nanoseconds. */
	private final long timeout;

	/** When the call got its thread, or {@code null} while it waits for one. */
	private @Nullable Long startedAt;

	private boolean timedOut;

	/** Until when the call may react to its interrupt, or {@code null} before that. */
	private @Nullable Long reactionDeadline;

	RunningCall(long id, Call call, Duration timeout) {
		this.id = id;
		this.call = call;
		this.timeout = timeout.toNanos();
	}

	void started(long now) {
		this.startedAt = now;
	}

	/** Returns {@code true} only the first time that the call is past its timeout. */
	boolean timeOutIfDue(long now) {
		if (this.timedOut || !hasLasted(1, now)) {
			return false;
		}
		this.timedOut = true;
		return true;
	}

	boolean hasTimedOut() {
		return this.timedOut;
	}

	/**
	 * A call is interrupted only once, and not before its timeout. A client that connects
	 * in the background would still log in, and nobody could close that connection.
	 */
	boolean isInterruptDue(long now) {
		return this.reactionDeadline == null && hasLasted(1, now);
	}

	void interrupted(long now) {
		this.reactionDeadline = now + Math.min(REACTION_TIME.toNanos(), this.timeout / 2);
	}

	/** Whether the call has used up both a second timeout and its time to react. */
	boolean ignoresInterrupt(long now) {
		return hasLasted(2, now) && this.reactionDeadline != null && now - this.reactionDeadline >= 0;
	}

	boolean isHungAdd(long now) {
		return this.call == Call.ADD && hasLasted(TIMEOUTS_OF_A_HUNG_ADD, now);
	}

	private boolean hasLasted(int timeouts, long now) {
		return this.startedAt != null && now - (this.startedAt + timeouts * this.timeout) >= 0;
	}

	void wake(NextDeadline wakeUp) {
		if (this.startedAt != null) {
			wakeUp.at(this.startedAt + (this.timedOut ? 2 : 1) * this.timeout);
			wakeUp.at(this.startedAt + TIMEOUTS_OF_A_HUNG_ADD * this.timeout);
		}
		if (this.reactionDeadline != null) {
			wakeUp.at(this.reactionDeadline);
		}
	}

}
