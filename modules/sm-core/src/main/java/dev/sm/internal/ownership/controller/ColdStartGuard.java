package dev.sm.internal.ownership.controller;

import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Prevents the controller from assigning named shards until a running instance has called
 * the {@code @ShardIds} method. The stored shard specs may be days old, or may come from
 * a copy of the production database, and handlers would then connect to the wrong
 * devices.
 * <p>
 * An instance stops waiting when it has refreshed the shards itself. It also stops
 * waiting when its current session receives an assignment, because the controller that
 * wrote the assignment had already stopped waiting. A failover between running instances
 * therefore needs no query. The documents of other instances do not end the wait, because
 * a copied store contains such documents too.
 */
public final class ColdStartGuard {

	private final ServiceState state;

	private final String participantId;

	private final boolean namedShards;

	private boolean waiting;

	private boolean refreshEnded;

	public ColdStartGuard(ServiceState state, String participantId, boolean namedShards) {
		this.state = state;
		this.participantId = participantId;
		this.namedShards = namedShards;
		this.waiting = namedShards;
	}

	public void refreshEnded() {
		this.refreshEnded = true;
	}

	/**
	 * Ends the wait if the stored specs can be used now.
	 * @param sessionId the current session of this instance
	 * @return whether this call has ended the wait
	 */
	public boolean tryEndWait(String sessionId) {
		if (!this.waiting) {
			return false;
		}
		Versioned<AssignmentDocument> own = this.state.assignments().get(this.participantId);
		boolean assigned = own != null && own.value().sessionId().equals(sessionId);
		this.waiting = !assigned && !this.refreshEnded;
		return !this.waiting;
	}

	boolean mustWait() {
		return this.waiting;
	}

	/**
	 * Returns a transaction that writes an empty assignment for one participant that has
	 * no shards and no assignment yet, or {@code null} if there is no such participant.
	 * The assignment ends that participant's wait. Otherwise a standby instance would
	 * treat the crash of the active instance as a cold start, and delay the failover.
	 */
	Transaction.@Nullable Builder emptyAssignmentForNextStandby() {
		if (!this.namedShards) {
			return null;
		}
		for (String participant : this.state.registrations().keySet()) {
			Versioned<AssignmentDocument> stored = this.state.assignments().get(participant);
			boolean hasNoShards = stored == null || (stored.value().readable() && stored.value().entries().isEmpty());
			if (hasNoShards && this.state.currentAssignment(participant) == null) {
				return AssignmentTransaction.emptyAssignment(this.state, participant);
			}
		}
		return null;
	}

}
