package dev.sm.internal.ownership.participant;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.AssignmentDocumentBuilder;
import dev.sm.internal.ownership.document.NextOwner;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.ShardMap;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.view.ServiceState;
import dev.sm.internal.ownership.view.StatusText;
import org.jspecify.annotations.Nullable;

/**
 * Builds the transaction that writes a participant's status. The same transaction hands
 * dropped shards to the next owners that the controller has chosen, by moving their
 * entries to those owners' assignment documents. So a shard is without an owner for one
 * transaction instead of two.
 * <p>
 * The store refuses the whole transaction if one of these assignments, or the
 * registration of a next owner, has changed. {@link HandoffRetries} decides what follows.
 */
final class StatusWrite {

	/** The transaction compares each next owner's assignment and registration. */
	private static final int COMPARES_PER_NEXT_OWNER = 2;

	private final ServiceState state;

	private final String participant;

	private final StatusDocument status;

	private final Set<String> handedOver = new TreeSet<>();

	private final Map<String, AssignmentDocumentBuilder> nextOwners = new TreeMap<>();

	private final @Nullable Versioned<AssignmentDocument> assignment;

	/** The shards that must be dropped and handed to their next owners. */
	private final ShardMap<Item> leaving;

	private @Nullable AssignmentDocumentBuilder own;

	private final StatusText text;

	/**
	 * Starts a write.
	 * @param assignment the assignment document that the status reflects, if there is one
	 * for this session
	 */
	StatusWrite(ServiceState state, String participant, String sessionId, LocalShards localShards, long docRevision,
			@Nullable Versioned<AssignmentDocument> assignment) {
		this.state = state;
		this.participant = participant;
		this.assignment = assignment;
		Versioned<StatusDocument> known = state.statuses().get(participant);
		this.status = localShards.status(sessionId, docRevision, (known != null) ? known.value() : null);
		this.leaving = localShards.leaving();
		this.text = new StatusText(state, participant, this.status);
	}

	private StatusWrite(StatusWrite previous) {
		this.state = previous.state;
		this.participant = previous.participant;
		this.status = previous.status;
		this.assignment = null;
		this.leaving = AssignmentDocument.NOTHING;
		this.text = new StatusText(previous.text);
	}

	/**
	 * Returns the draft of this participant's own assignment. It is created on first use,
	 * because that takes time and only a handoff needs it.
	 */
	private AssignmentDocumentBuilder own() {
		if (this.own == null) {
			this.own = this.state.draft(this.participant);
		}
		return this.own;
	}

	/**
	 * Returns the next write of a status that is too large for one transaction, or {@code
	 * null} if this write completes it.
	 */
	@Nullable StatusWrite remainder() {
		return this.text.isComplete() ? null : new StatusWrite(this);
	}

	/**
	 * Hands dropped shards to their next owners.
	 * @param exhausted the shards to skip, whose handoff was refused too often
	 */
	void handOver(Set<String> exhausted) {
		if (this.assignment == null || !this.text.isComplete() || this.leaving.isEmpty()
				|| this.assignment.revision() != own().revision()) {
			return;
		}
		Map<String, AssignmentDocumentBuilder> known = new HashMap<>();
		for (Map.Entry<String, Item> entry : this.leaving.entrySet()) {
			String shard = entry.getKey();
			Item item = entry.getValue();
			NextOwner nextOwner = item.nextOwner();
			if (item.mark() != Mark.DROP || nextOwner == null || exhausted.contains(shard) || !isDropped(shard)
					|| !canReceive(nextOwner)) {
				continue;
			}
			AssignmentDocumentBuilder draft = known.computeIfAbsent(nextOwner.participant(), this.state::draft);
			if (draft.hasRoomFor(shard) && fitsIntoTransaction(shard, draft)) {
				this.nextOwners.put(nextOwner.participant(), draft);
				draft.address(nextOwner.sessionId());
				draft.put(shard, new Item(Mark.OWN, nextOwner.epoch()));
				own().remove(shard);
				this.handedOver.add(shard);
			}
		}
	}

	/** Whether the drop has finished. Until then, the status lists the shard as held. */
	private boolean isDropped(String shard) {
		return !this.status.held().containsKey(shard);
	}

	private boolean fitsIntoTransaction(String shard, AssignmentDocumentBuilder nextOwner) {
		int size = this.text.size() + 1 + own().putsWith(shard) + COMPARES_PER_NEXT_OWNER + nextOwner.putsWith(shard);
		long bytes = (long) this.text.bytes() + own().bytesWith(shard) + nextOwner.bytesWith(shard);
		for (AssignmentDocumentBuilder other : this.nextOwners.values()) {
			if (other != nextOwner) {
				size += COMPARES_PER_NEXT_OWNER + other.puts();
				bytes += other.bytes();
			}
		}
		return size <= Transaction.MAX_SIZE && bytes + (long) size * Keys.MAX_KEY_BYTES <= Transaction.MAX_BYTES;
	}

	/**
	 * Whether the next owner is still registered, as far as is known, and its document
	 * can be written.
	 */
	private boolean canReceive(NextOwner nextOwner) {
		Versioned<AssignmentDocument> document = this.state.assignments().get(nextOwner.participant());
		boolean isOther = !nextOwner.participant().equals(this.participant);
		boolean hasSameSession = nextOwner.sessionId().equals(this.state.sessionId(nextOwner.participant()));
		boolean readable = document == null || document.value().readable();
		return isOther && hasSameSession && readable;
	}

	StatusDocument status() {
		return this.status;
	}

	/** The shards that are handed to their next owners. */
	Set<String> handedOver() {
		return this.handedOver;
	}

	Transaction build() {
		ServiceKeys keys = this.state.keys();
		Transaction.Builder transaction = Transaction.builder();
		this.text.write(transaction);
		if (!this.handedOver.isEmpty()) {
			// The controller may have withdrawn the order and chosen another owner.
			// Without this condition, the shard could then get two owners.
			transaction.ifUnchanged(keys.assignment(this.participant), own().revision());
			own().write(transaction, keys.assignment(this.participant));
		}
		this.nextOwners.forEach((nextOwner, draft) -> {
			// The controller and other participants write this document too, and their
			// changes must not be lost. The next owner may also have left or restarted.
			transaction.ifUnchanged(keys.assignment(nextOwner), draft.revision());
			transaction.ifUnchanged(keys.participant(nextOwner), this.state.registrationRevision(nextOwner));
			draft.write(transaction, keys.assignment(nextOwner));
		});
		return transaction.build();
	}

}
