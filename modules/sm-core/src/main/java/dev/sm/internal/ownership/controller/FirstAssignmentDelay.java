package dev.sm.internal.ownership.controller;

import java.time.Duration;

import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Delays the first assignment of a service with many shards, so that instances that start
 * together get their shares in the first assignment. Otherwise the first instance would
 * add all shards, and hand most of them off a moment later.
 */
final class FirstAssignmentDelay {

	/** Up to this number of shards, rebalancing is so quick that no delay is needed. */
	private static final int MAX_SHARDS_WITHOUT_DELAY = 5000;

	/** How long to wait for a second instance. */
	private static final Duration SECOND_INSTANCE_DELAY = Duration.ofSeconds(3);

	/**
	 * How long to wait for each further instance. This is shorter, because fewer shards
	 * have to move if such an instance comes late.
	 */
	private static final Duration FURTHER_INSTANCE_DELAY = Duration.ofMillis(250);

	/** How long to wait at most if others keep joining. */
	private static final Duration MAX_DELAY = Duration.ofSeconds(6);

	private final ServiceState state;

	private int participants;

	private @Nullable Long waitingSinceNanos;

	/** When the number of participants last changed. */
	private @Nullable Long joinedAtNanos;

	FirstAssignmentDelay(ServiceState state) {
		this.state = state;
	}

	/**
	 * Whether to wait for more instances.
	 * @param shards the number of shards to assign
	 */
	boolean updateAndCheckWait(int shards, long nowNanos) {
		if (shards <= MAX_SHARDS_WITHOUT_DELAY || isAssigned()) {
			this.waitingSinceNanos = null;
			this.joinedAtNanos = null;
			return false;
		}
		if (this.waitingSinceNanos == null) {
			this.waitingSinceNanos = nowNanos;
		}
		if (this.joinedAtNanos == null || this.participants != this.state.registrations().size()) {
			this.participants = this.state.registrations().size();
			this.joinedAtNanos = nowNanos;
		}
		return nowNanos - this.joinedAtNanos - delayNanos() < 0
				&& nowNanos - this.waitingSinceNanos - MAX_DELAY.toNanos() < 0;
	}

	private long delayNanos() {
		return (this.participants > 1) ? FURTHER_INSTANCE_DELAY.toNanos() : SECOND_INSTANCE_DELAY.toNanos();
	}

	/** Whether a running instance has shards already. */
	private boolean isAssigned() {
		return this.state.assignments()
			.keySet()
			.stream()
			.map(this.state::currentAssignment)
			.anyMatch((document) -> document != null && !document.entries().isEmpty());
	}

	void wake(NextDeadline wakeUp) {
		if (this.joinedAtNanos != null) {
			wakeUp.at(this.joinedAtNanos + delayNanos());
		}
	}

}
