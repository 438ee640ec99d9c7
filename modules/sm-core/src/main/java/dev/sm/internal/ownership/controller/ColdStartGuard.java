package dev.sm.internal.ownership.controller;

import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a controller from assigning named shards before any running instance has asked
 * the {@code @ShardIds} method. The stored specs may be days old, or come with a copy of
 * production's database, and handlers would then connect to the wrong devices.
 * <p>
 * An instance stops waiting after a refresh of its own, or when it gets an assignment,
 * because the controller that wrote it had stopped waiting. So a takeover among running
 * instances needs no query. The documents of other instances prove nothing: a copied
 * store has them too.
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
	 * @return whether this call has ended it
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
	 * Returns a transaction that gives one participant without shards an empty
	 * assignment, or {@code null} if each has an assignment. A leader's standby would
	 * otherwise take the leader's crash for a cold start.
	 */
	Transaction.@Nullable Builder notifyNextStandby() {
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
