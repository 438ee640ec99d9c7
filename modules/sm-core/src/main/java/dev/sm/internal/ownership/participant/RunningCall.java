package dev.sm.internal.ownership.participant;

import java.time.Duration;

import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceAction.Call;
import org.jspecify.annotations.Nullable;

/**
 * A handler callback that is in progress, together with its deadlines. The deadlines are
 * measured from the moment the callback starts running on a thread. {@link LocalShard}
 * decides what happens to the shard when a deadline is missed.
 */
final class RunningCall {

	/**
	 * An add callback that has run for this many handler timeouts counts as hung, and its
	 * shard is restarted.
	 */
	private static final int TIMEOUTS_OF_A_HUNG_ADD = 6;

	/**
	 * How long an add callback gets to react to an interrupt that is sent long after its
	 * timeout, for example because the shard now has to move.
	 */
	private static final Duration REACTION_TIME = Duration.ofSeconds(1);

	final long id;

	final Call call;

	/** How long the callback may run before it counts as failing. */
	private final long timeoutNanos;

	/** When the callback started running, or {@code null} while it waits for a thread. */
	private @Nullable Long startedAtNanos;

	private boolean timedOut;

	/**
	 * The deadline for the callback to react to its interrupt, or {@code null} if the
	 * callback has not been interrupted.
	 */
	private @Nullable Long reactionDeadlineNanos;

	RunningCall(long id, Call call, Duration timeout) {
		this.id = id;
		this.call = call;
		this.timeoutNanos = timeout.toNanos();
	}

	void markStarted(long nowNanos) {
		this.startedAtNanos = nowNanos;
	}

	/**
	 * Marks the callback as timed out once its timeout has passed. Returns {@code true}
	 * only the first time.
	 */
	boolean timeOutIfDue(long nowNanos) {
		if (this.timedOut || !hasLasted(1, nowNanos)) {
			return false;
		}
		this.timedOut = true;
		return true;
	}

	boolean hasTimedOut() {
		return this.timedOut;
	}

	/**
	 * Whether the callback has exceeded its timeout, and has not been interrupted yet.
	 * <p>
	 * Guarantee O10: a callback is never interrupted before its timeout. A client that
	 * connects in the background would log in despite the interrupt, and the handler
	 * would have no way to close that connection.
	 */
	boolean isInterruptDue(long nowNanos) {
		return this.reactionDeadlineNanos == null && hasLasted(1, nowNanos);
	}

	void markInterrupted(long nowNanos) {
		this.reactionDeadlineNanos = nowNanos + Math.min(REACTION_TIME.toNanos(), this.timeoutNanos / 2);
	}

	/**
	 * Whether the callback has run for twice its timeout, and has also missed the
	 * deadline to react to its interrupt.
	 */
	boolean ignoresInterrupt(long nowNanos) {
		return hasLasted(2, nowNanos) && this.reactionDeadlineNanos != null
				&& nowNanos - this.reactionDeadlineNanos >= 0;
	}

	boolean isHungAdd(long nowNanos) {
		return this.call == Call.ADD && hasLasted(TIMEOUTS_OF_A_HUNG_ADD, nowNanos);
	}

	private boolean hasLasted(int timeouts, long nowNanos) {
		return this.startedAtNanos != null && nowNanos - (this.startedAtNanos + timeouts * this.timeoutNanos) >= 0;
	}

	void wake(NextDeadline wakeUp) {
		if (this.startedAtNanos != null) {
			wakeUp.at(this.startedAtNanos + (this.timedOut ? 2 : 1) * this.timeoutNanos);
			wakeUp.at(this.startedAtNanos + TIMEOUTS_OF_A_HUNG_ADD * this.timeoutNanos);
		}
		if (this.reactionDeadlineNanos != null) {
			wakeUp.at(this.reactionDeadlineNanos);
		}
	}

}
