package dev.sm.internal.ownership.controller;

import java.time.Duration;

import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceState;

/**
 * Limits how often the controller plans while shard specs change. Thousands of specs
 * arrive in hundreds of transactions, and each plan looks at all shards. So the more
 * specs have changed before one plan, the longer changes are collected for the next.
 * Other kinds of change are never delayed.
 */
final class ReplanThrottle {

	private static final Duration PAUSE_PER_SPEC = Duration.ofMillis(4);

	private static final Duration MAX_PAUSE = Duration.ofSeconds(1);

	private final ServiceState state;

	private long planVersion;

	private long specVersion;

	private long collectUntilNanos;

	ReplanThrottle(ServiceState state) {
		this.state = state;
	}

	void planned(long nowNanos) {
		// A single changed spec causes no pause.
		long further = Math.max(0, changedSpecs() - 1);
		this.collectUntilNanos = nowNanos + Math.min(PAUSE_PER_SPEC.toNanos() * further, MAX_PAUSE.toNanos());
		this.planVersion = this.state.planVersion();
		this.specVersion = this.state.requested().version();
	}

	/** Whether the changes since the last plan need a new one now. */
	boolean needsPlan(long nowNanos) {
		long changes = this.state.planVersion() - this.planVersion;
		return changes != changedSpecs() || (changes != 0 && nowNanos - this.collectUntilNanos >= 0);
	}

	private long changedSpecs() {
		return this.state.requested().version() - this.specVersion;
	}

	void wake(NextDeadline wakeUp) {
		if (changedSpecs() != 0) {
			wakeUp.at(this.collectUntilNanos);
		}
	}

}
