package dev.sm.internal.ownership.view;

import java.util.OptionalLong;

/**
 * Finds the time at which a state machine needs its next tick. After a step, each part of
 * the machine adds its deadlines in a method named {@code wake}, and the earliest one
 * wins. Deadlines that have passed are ignored, because the step has already seen them.
 * Times are compared by their difference, because the monotonic clock may overflow.
 */
public final class NextDeadline {

	private final long now;

	private OptionalLong earliest = OptionalLong.empty();

	public NextDeadline(long now) {
		this.now = now;
	}

	public void at(long instant) {
		boolean inFuture = instant - this.now > 0;
		if (inFuture && (this.earliest.isEmpty() || instant - this.earliest.getAsLong() < 0)) {
			this.earliest = OptionalLong.of(instant);
		}
	}

	public OptionalLong get() {
		return this.earliest;
	}

}
