package dev.sm.internal.ownership.controller;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceState;

/**
 * Finds the shards that should try another owner, so that a leader leaves a broken host.
 * It looks only at services with fewer shards than participants. In a larger one, the
 * balance would answer such a move by sending a healthy shard to the broken host.
 */
final class FailingOwners {

	private static final long TIMEOUT_NANOS = Duration.ofMinutes(1).toNanos();

	private final ServiceState state;

	/** When each failing shard is next offered to another participant. */
	private Map<Failure, Long> deadlinesNanos = Map.of();

	FailingOwners(ServiceState state) {
		this.state = state;
	}

	/** Returns the owners of the shards that have failed for another minute, by shard. */
	Map<String, String> pollOverdue(long nowNanos) {
		Map<String, String> overdue = new TreeMap<>();
		Map<Failure, Long> nextDeadlinesNanos = new HashMap<>();
		// Guarantee O7: in a larger service, moving a failing shard would make the
		// planner move a healthy shard to restore the balance.
		if (this.state.index().shards().size() < this.state.registrations().size()) {
			this.state.currentStatuses().forEach((owner, status) -> status.failing().forEach((shard, reason) -> {
				Failure failure = new Failure(shard, owner);
				long deadlineNanos = this.deadlinesNanos.getOrDefault(failure, nowNanos + TIMEOUT_NANOS);
				if (nowNanos - deadlineNanos >= 0) {
					overdue.put(shard, owner);
					deadlineNanos = nowNanos + TIMEOUT_NANOS;
				}
				nextDeadlinesNanos.put(failure, deadlineNanos);
			}));
		}
		this.deadlinesNanos = nextDeadlinesNanos;
		return overdue;
	}

	void wake(NextDeadline wakeUp) {
		this.deadlinesNanos.values().forEach(wakeUp::at);
	}

	private record Failure(String shard, String owner) {
	}

}
