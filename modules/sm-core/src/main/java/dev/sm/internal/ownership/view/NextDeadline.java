package dev.sm.internal.ownership.view;

import java.util.OptionalLong;

/**
 * Finds the time at which a state machine needs its next tick. After a step, each part of
 * the machine adds its deadlines in a method named {@code wake}, and the earliest one
 * wins. Deadlines that have passed are ignored, because the step has already seen them.
 * Times are compared by their difference, because the monotonic clock may overflow.
 */
public final class NextDeadline {

	private final long nowNanos;

	private OptionalLong earliestNanos = OptionalLong.empty();

	public NextDeadline(long nowNanos) {
		this.nowNanos = nowNanos;
	}

	public void at(long deadlineNanos) {
		boolean inFuture = deadlineNanos - this.nowNanos > 0;
		if (inFuture && (this.earliestNanos.isEmpty() || deadlineNanos - this.earliestNanos.getAsLong() < 0)) {
			this.earliestNanos = OptionalLong.of(deadlineNanos);
		}
	}

	public OptionalLong earliestNanos() {
		return this.earliestNanos;
	}

}
