package dev.sm.internal.ownership.controller;

import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.AssignmentDocumentBuilder;
import dev.sm.internal.ownership.document.DocumentCodec;
import dev.sm.internal.ownership.document.NextOwner;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Collects changes of assignment documents into one transaction of the controller. The
 * store limits the size of a transaction, so each method that adds a change returns false
 * if the change does not fit. It is then tried again in a later transaction.
 * <p>
 * The controller's view of the store may be stale. So the transaction compares the
 * revisions of the keys that the changes are based on. A stale view then causes a
 * rejected transaction, and never two owners.
 */
final class AssignmentTransaction {

	/** Operations to compare the term, and to compare and write the epoch counter. */
	private static final int FIXED_OPERATIONS = 3;

	/** Operations to compare a written document and its participant's registration. */
	private static final int PER_DOCUMENT = 2;

	/** Operations to compare a document that is only read. */
	private static final int PER_READ = 1;

	/** Operations to compare and delete an operator's request to move a shard. */
	private static final int PER_MOVE = 2;

	/**
	 * The transaction counts as full after this many changes in a row did not fit. One
	 * refusal is not enough, because a shard in a document or chunk that is written
	 * anyway may still fit.
	 */
	private static final int MAX_REFUSED_SHARDS = 100;

	private final ServiceState state;

	private final long firstEpoch;

	/** The documents that this transaction edits, by participant. */
	private final Map<String, AssignmentDocumentBuilder> drafts = new TreeMap<>();

	/** The documents that were opened only to check their size or revision. */
	private final Map<String, AssignmentDocumentBuilder> unchanged = new TreeMap<>();

	/**
	 * Participants whose documents must not have changed since they were read, whether
	 * they are written or not.
	 */
	private final Set<String> compared = new TreeSet<>();

	/** The shards whose move request is deleted, because they go elsewhere. */
	private final Set<String> overruledMoves = new TreeSet<>();

	/** The last epoch that has been used, including those of this transaction. */
	private long epoch;

	private int refusedInARow;

	/**
	 * Creates an empty transaction.
	 * @param lastEpoch new epochs begin above this one
	 */
	AssignmentTransaction(ServiceState state, long lastEpoch) {
		this.state = state;
		this.firstEpoch = lastEpoch;
		this.epoch = lastEpoch;
	}

	/** Builds a transaction that gives a registered session its first, empty document. */
	static Transaction.@Nullable Builder emptyAssignment(ServiceState state, String participant) {
		AssignmentTransaction change = new AssignmentTransaction(state, state.highestEpoch());
		change.draft(participant).address(Objects.requireNonNull(state.sessionId(participant)));
		return change.build();
	}

	/**
	 * Assigns a shard to a registered participant with a new epoch, and removes all other
	 * entries of the shard. The caller must have checked that nobody holds it any more.
	 */
	boolean assign(String shard, String participant, String sessionId) {
		Set<String> touched = new HashSet<>(this.state.index().participants(shard));
		touched.add(participant);
		Versioned<String> move = this.state.moves().get(shard);
		// An operator's request to move the shard elsewhere is deleted. Otherwise a later
		// plan would still follow it.
		boolean overruled = move != null && !move.value().equals(participant);
		if (!fits(shard, touched, null, overruled ? 1 : 0)) {
			return false;
		}
		touched.forEach((other) -> draft(other).remove(shard));
		AssignmentDocumentBuilder target = draft(participant);
		target.address(sessionId);
		this.epoch++;
		target.put(shard, new Item(Mark.OWN, this.epoch));
		if (overruled) {
			this.overruledMoves.add(shard);
		}
		return true;
	}

	/** Orders a participant to prepare a shard. */
	boolean prepare(String shard, String participant, String sessionId) {
		if (!fits(shard, Set.of(participant), null, 0)) {
			return false;
		}
		AssignmentDocumentBuilder target = draft(participant);
		target.address(sessionId);
		target.put(shard, new Item(Mark.PREPARE, 0));
		return true;
	}

	/**
	 * Orders an owner to drop a shard, and then to assign it to the next owner itself,
	 * which saves one transaction. The next owner's epoch is reserved now. The owner's
	 * entry stays until it has dropped the shard.
	 */
	boolean orderHandoff(String shard, String participant, String nextOwner, String sessionId) {
		Item item = this.state.item(participant, shard);
		if (item == null || !fits(shard, Set.of(participant), nextOwner, 0)) {
			return false;
		}
		this.compared.add(nextOwner);
		AssignmentDocumentBuilder draft = draft(participant);
		Item taken = new Item(Mark.DROP, item.epoch(), new NextOwner(nextOwner, sessionId, this.epoch + 1));
		if (!draft.hasRoomFor(shard, taken)) {
			// Without a next owner the entry does not grow. The controller assigns the
			// shard after the drop.
			markDropping(shard, participant, item);
			return true;
		}
		this.epoch++;
		draft.put(shard, taken);
		return true;
	}

	/**
	 * Orders an owner to drop a shard. The entry stays until the owner has dropped it.
	 */
	boolean orderDrop(String shard, String participant) {
		Item item = this.state.item(participant, shard);
		if (item == null || !fits(shard, Set.of(participant), null, 0)) {
			return false;
		}
		markDropping(shard, participant, item);
		return true;
	}

	/**
	 * Marks the owner's entry instead of removing it. Without an entry, the shard would
	 * look free while its owner still holds it.
	 */
	private void markDropping(String shard, String participant, Item owned) {
		draft(participant).put(shard, new Item(Mark.DROP, owned.epoch()));
	}

	/**
	 * Removes a shard's entries from the documents of participants that do not hold it.
	 * @param owner the shard's owner, or {@code null}. Its document is compared, in case
	 * it has meanwhile been ordered to hand the shard to one of these participants
	 */
	boolean removeEntries(String shard, Set<String> participants, @Nullable String owner) {
		if (!fits(shard, participants, owner, 0)) {
			return false;
		}
		if (owner != null) {
			this.compared.add(owner);
		}
		participants.forEach((participant) -> draft(participant).remove(shard));
		return true;
	}

	boolean hasRoomFor(String shard, String participant) {
		return peek(participant).hasRoomFor(shard);
	}

	/**
	 * Whether the transaction stays within the store's limits with one more change. Also
	 * counts the refusals for {@link #isFull()}.
	 * @param touched the participants whose documents the change writes
	 * @param compared a participant whose document it only compares, or {@code null}
	 * @param moves the number of move requests that it deletes
	 */
	private boolean fits(String shard, Set<String> touched, @Nullable String compared, int moves) {
		long size = FIXED_OPERATIONS + (long) PER_MOVE * (this.overruledMoves.size() + moves);
		size += PER_READ * (this.compared.size() + ((compared != null && !this.compared.contains(compared)) ? 1L : 0L));
		long bytes = 0;
		for (String participant : touched) {
			AssignmentDocumentBuilder draft = peek(participant);
			size += PER_DOCUMENT + draft.putsWith(shard);
			bytes += draft.bytesWith(shard);
		}
		for (Map.Entry<String, AssignmentDocumentBuilder> entry : this.drafts.entrySet()) {
			if (!touched.contains(entry.getKey())) {
				size += PER_DOCUMENT + entry.getValue().puts();
				bytes += entry.getValue().bytes();
			}
		}
		boolean fits = size <= Transaction.MAX_SIZE && bytes + size * Keys.MAX_KEY_BYTES <= Transaction.MAX_BYTES;
		this.refusedInARow = fits ? 0 : this.refusedInARow + 1;
		return fits;
	}

	/** Whether the transaction has no room for more shards. */
	boolean isFull() {
		return this.refusedInARow >= MAX_REFUSED_SHARDS && !this.drafts.isEmpty();
	}

	/** Returns a participant's document without adding it to the transaction. */
	private AssignmentDocumentBuilder peek(String participant) {
		AssignmentDocumentBuilder draft = this.drafts.get(participant);
		return (draft != null) ? draft : this.unchanged.computeIfAbsent(participant, this.state::draft);
	}

	/** Returns a participant's document for editing. */
	private AssignmentDocumentBuilder draft(String participant) {
		return this.drafts.computeIfAbsent(participant, this.state::draft);
	}

	/**
	 * Returns the transaction, or {@code null} if nothing has changed. The caller must
	 * add the comparison of the controller's term.
	 */
	Transaction.@Nullable Builder build() {
		if (this.drafts.values().stream().noneMatch(AssignmentDocumentBuilder::changed)) {
			return null;
		}
		ServiceKeys keys = this.state.keys();
		Transaction.Builder transaction = Transaction.builder();
		if (this.epoch > this.firstEpoch) {
			// If the counter has changed since it was read, these epochs may be in use.
			transaction.ifUnchanged(keys.epoch(), this.state.epochRevision());
			transaction.put(keys.epoch(), DocumentCodec.epoch(this.epoch));
		}
		this.drafts.forEach((participant, draft) -> write(transaction, participant, draft));
		this.compared.forEach((participant) -> compare(transaction, participant));
		for (String shard : this.overruledMoves) {
			Versioned<String> move = this.state.moves().get(shard);
			if (move != null) {
				transaction.ifUnchanged(keys.move(shard), move.revision()).delete(keys.move(shard));
			}
		}
		return transaction;
	}

	private void compare(Transaction.Builder transaction, String participant) {
		AssignmentDocumentBuilder draft = peek(participant);
		if (!draft.changed()) {
			// A next owner must still be preparing the shard when its owner is told to
			// hand it over.
			transaction.ifUnchanged(this.state.keys().assignment(participant), draft.revision());
		}
	}

	private void write(Transaction.Builder transaction, String participant, AssignmentDocumentBuilder draft) {
		if (!draft.changed()) {
			return;
		}
		ServiceKeys keys = this.state.keys();
		// An owner may have handed a shard over since the document was read.
		transaction.ifUnchanged(keys.assignment(participant), draft.revision());
		// A participant that is taken for dead may have registered since.
		transaction.ifUnchanged(keys.participant(participant), this.state.registrationRevision(participant));
		if (draft.isEmpty() && this.state.sessionId(participant) == null) {
			transaction.delete(keys.assignment(participant));
		}
		else {
			draft.write(transaction, keys.assignment(participant));
		}
	}

}
