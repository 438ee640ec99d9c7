package dev.sm.internal.ownership.controller;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceState;

/**
 * Tracks the <em>awaited</em> participants: those that have left while they had shards,
 * and whose grace period has not ended. Their shards stay reserved, so that a quick
 * restart with the same id moves nothing. A participant that an operator has drained is
 * not awaited.
 */
final class RecoveryGracePeriod {

	private final ServiceState state;

	private final long graceNanos;

	private final Map<String, Long> missingSinceNanos = new HashMap<>();

	RecoveryGracePeriod(ServiceState state, long graceNanos) {
		this.state = state;
		this.graceNanos = graceNanos;
	}

	/**
	 * Returns the awaited participants. A grace period begins when this method first
	 * finds its participant missing.
	 */
	Set<String> updateAwaited(long nowNanos) {
		Set<String> awaited = new TreeSet<>();
		this.missingSinceNanos.keySet().removeIf((id) -> !isMissingWithShards(id));
		if (this.graceNanos > 0) {
			for (String id : this.state.assignments().keySet()) {
				if (isMissingWithShards(id) && !this.state.drains().contains(id)) {
					long sinceNanos = this.missingSinceNanos.computeIfAbsent(id, (any) -> nowNanos);
					if (nowNanos - sinceNanos < this.graceNanos) {
						awaited.add(id);
					}
				}
			}
		}
		return awaited;
	}

	private boolean isMissingWithShards(String id) {
		Versioned<AssignmentDocument> assignment = this.state.assignments().get(id);
		return this.state.sessionId(id) == null && assignment != null && !assignment.value().entries().isEmpty();
	}

	void wake(NextDeadline wakeUp) {
		this.missingSinceNanos.values().forEach((sinceNanos) -> wakeUp.at(sinceNanos + this.graceNanos));
	}

}
