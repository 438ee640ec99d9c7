package dev.sm.internal.ownership.controller;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceState;

/**
 * Tracks the handoffs that wait for the next owner to prepare the shard. They wait at
 * most for the handler timeout, so that a next owner that hangs cannot block a move for
 * ever.
 */
final class Preparations {

	private final ServiceState state;

	private final long timeoutNanos;

	private final Map<String, Long> waitingSinceNanos = new HashMap<>();

	Preparations(ServiceState state, long timeoutNanos) {
		this.state = state;
		this.timeoutNanos = timeoutNanos;
	}

	/** Whether a participant has something to do before it gets a shard. */
	boolean areNeededBy(String participant) {
		Versioned<Registration> registration = this.state.registrations().get(participant);
		return registration == null || registration.value().prepares();
	}

	/**
	 * Whether the owner may be ordered to drop a shard, because the next owner has
	 * prepared it or has timed out. The first call for a shard starts the timeout.
	 */
	boolean tryProceed(String shard, String target, long nowNanos) {
		long waitedNanos = nowNanos - this.waitingSinceNanos.computeIfAbsent(shard, (any) -> nowNanos);
		return waitedNanos >= this.timeoutNanos || isPrepared(shard, target);
	}

	private boolean isPrepared(String shard, String target) {
		Versioned<StatusDocument> status = this.state.statuses().get(target);
		return status != null && status.value().sessionId().equals(this.state.sessionId(target))
				&& status.value().prepared().containsKey(shard);
	}

	void remove(String shard) {
		this.waitingSinceNanos.remove(shard);
	}

	void retain(Set<String> shards) {
		this.waitingSinceNanos.keySet().retainAll(shards);
	}

	void wake(NextDeadline wakeUp) {
		this.waitingSinceNanos.values().forEach((sinceNanos) -> wakeUp.at(sinceNanos + this.timeoutNanos));
	}

}
