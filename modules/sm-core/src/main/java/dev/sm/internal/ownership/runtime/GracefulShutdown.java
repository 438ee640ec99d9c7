package dev.sm.internal.ownership.runtime;

import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.controller.ControllerStateMachine;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.participant.ParticipantStateMachine;
import dev.sm.internal.ownership.view.ActionQueue;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * The steps by which a participant leaves a service, as a part of the
 * {@link OwnershipStateMachine}. The participant registers as draining, and waits for the
 * controller to move its shards. If nobody can take them, it drops them without a
 * handoff. Then it deregisters. If the time runs out first, the end of the session frees
 * the remaining shards.
 */
final class GracefulShutdown {

	private final String id;

	private final ServiceState state;

	private final ActionQueue out;

	private final SuccessorSearch successors;

	private long deadlineNanos;

	/** The time after which busy shards are dropped without waiting for their work. */
	private long busyShardsDeadlineNanos;

	/**
	 * The time after which busy shards start no more work; {@code null} once they were
	 * told.
	 */
	private @Nullable Long newWorkDeadlineNanos;

	private Stage stage = Stage.NOT_BEGUN;

	GracefulShutdown(String id, ServiceState state, ActionQueue out) {
		this.id = id;
		this.state = state;
		this.out = out;
		this.successors = new SuccessorSearch(id, state, out);
	}

	/**
	 * Begins the shutdown. The last tenth of its time, but at most one handler timeout,
	 * is reserved for dropping the shards that are still busy then. They start no work in
	 * the last third, because that drop would cut it off.
	 */
	void begin(long budgetNanos, long handlerTimeoutNanos, long nowNanos) {
		if (!begun()) {
			this.stage = Stage.HANDING_OFF;
			this.deadlineNanos = nowNanos + budgetNanos;
			this.newWorkDeadlineNanos = nowNanos + budgetNanos - budgetNanos / 3;
			this.busyShardsDeadlineNanos = nowNanos + budgetNanos - Math.min(budgetNanos / 10, handlerTimeoutNanos);
		}
	}

	boolean begun() {
		return this.stage != Stage.NOT_BEGUN;
	}

	boolean finished() {
		return this.stage == Stage.FINISHED;
	}

	void advance(@Nullable ParticipantStateMachine participant, @Nullable ControllerStateMachine controller,
			@Nullable SessionValidity session, boolean fullySynced, long nowNanos) {
		if (!begun() || finished()) {
			return;
		}
		if (participant != null && this.newWorkDeadlineNanos != null && nowNanos - this.newWorkDeadlineNanos >= 0) {
			this.newWorkDeadlineNanos = null;
			participant.localShards().expectForcedDrops();
		}
		if (participant != null && nowNanos - this.busyShardsDeadlineNanos >= 0) {
			participant.localShards().stopDeferringDrops();
		}
		if (nowNanos - this.deadlineNanos >= 0 || participant == null || controller == null || session == null) {
			if (participant != null) {
				participant.release();
			}
			if (nowNanos - this.deadlineNanos >= 0 || participant == null || participant.localShards().isEmpty()) {
				finish();
			}
			return;
		}
		if (!fullySynced) {
			// Only the whole service shows whether another participant can take over.
			return;
		}
		if (this.stage == Stage.HANDING_OFF && pollHandoffOver(participant)) {
			this.stage = Stage.RELEASING;
		}
		if (this.stage == Stage.RELEASING) {
			participant.release();
			if (participant.localShards().isEmpty() && !controller.isBusy()) {
				deregister(participant.registered(), controller.term());
			}
		}
	}

	private boolean pollHandoffOver(ParticipantStateMachine participant) {
		if (!participant.registered()) {
			return true;
		}
		boolean allHandedOff = !hasAssignedShards() && participant.localShards().isEmpty();
		return allHandedOff || this.successors.pollNoSuccessor();
	}

	/** Whether the assignment still makes this participant the owner of any shard. */
	private boolean hasAssignedShards() {
		AssignmentDocument document = this.state.currentAssignment(this.id);
		return document != null && document.entries().values().stream().anyMatch(AssignmentDocument.Item::owns);
	}

	/**
	 * Deletes the registration and the status, and resigns as controller. A failure is
	 * not retried, because the end of the session deletes these keys too.
	 */
	private void deregister(boolean registered, long term) {
		this.stage = Stage.DEREGISTERING;
		ServiceKeys keys = this.state.keys();
		Transaction.Builder transaction = Transaction.builder();
		if (registered) {
			transaction.ifUnchanged(keys.participant(this.id), this.state.registrationRevision(this.id))
				.delete(keys.participant(this.id))
				.delete(keys.status(this.id));
		}
		if (term != 0) {
			transaction.ifUnchanged(keys.controller(), term).delete(keys.controller());
		}
		if (transaction.size() == 0) {
			finish();
			return;
		}
		this.out.commit(transaction.build(), (outcome, reason, nowNanos) -> finish());
	}

	private void finish() {
		if (!finished()) {
			this.stage = Stage.FINISHED;
			this.out.add(new ServiceAction.Stopped());
		}
	}

	void wake(NextDeadline wakeUp) {
		if (begun() && !finished()) {
			if (this.newWorkDeadlineNanos != null) {
				wakeUp.at(this.newWorkDeadlineNanos);
			}
			wakeUp.at(this.busyShardsDeadlineNanos);
			wakeUp.at(this.deadlineNanos);
		}
	}

	/**
	 * The stages in their order. A shutdown never goes back, even if a successor appears
	 * after the shards were released.
	 */
	private enum Stage {

		NOT_BEGUN, HANDING_OFF, RELEASING, DEREGISTERING, FINISHED

	}

}
