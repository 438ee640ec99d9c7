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
 * Collects the controller's changes to assignment documents into one transaction. The
 * store limits the size of a transaction, so each method that adds a change returns
 * {@code false} if the change does not fit. The controller then retries that change in a
 * later transaction.
 * <p>
 * The controller's view of the store may be stale, so the transaction is conditional on
 * the revisions of the keys that the changes are based on. A stale view therefore causes
 * a rejected transaction, and never a shard with two owners.
 */
final class AssignmentTransaction {

	/**
	 * The number of operations needed to compare the controller's term, and to compare
	 * and write the epoch counter.
	 */
	private static final int FIXED_OPERATIONS = 3;

	/**
	 * The number of operations needed to compare the revisions of a modified document and
	 * of its participant's registration.
	 */
	private static final int PER_DOCUMENT = 2;

	/** The number of operations needed to compare a document that is only read. */
	private static final int PER_READ = 1;

	/**
	 * The number of operations needed to compare and delete an operator's move request.
	 */
	private static final int PER_MOVE = 2;

	/**
	 * The transaction counts as full after this many consecutive changes have been
	 * rejected as too large. A single rejection is not enough, because a change to a
	 * document or chunk that the transaction already writes may still fit.
	 */
	private static final int MAX_REFUSED_SHARDS = 100;

	private final ServiceState state;

	private final long firstEpoch;

	/** The documents that this transaction edits, by participant. */
	private final Map<String, AssignmentDocumentBuilder> drafts = new TreeMap<>();

	/** The documents that were loaded only to check their size or revision. */
	private final Map<String, AssignmentDocumentBuilder> unchanged = new TreeMap<>();

	/**
	 * The participants whose documents must be unchanged in the store for the transaction
	 * to commit, even if the transaction does not write those documents.
	 */
	private final Set<String> compared = new TreeSet<>();

	/**
	 * The shards whose move request is deleted, because they are assigned to a
	 * participant other than the requested one.
	 */
	private final Set<String> overruledMoves = new TreeSet<>();

	/** The highest epoch that has been issued so far, including by this transaction. */
	private long epoch;

	private int refusedInARow;

	/**
	 * Creates an empty transaction.
	 * @param lastEpoch the epoch that all new epochs must exceed
	 */
	AssignmentTransaction(ServiceState state, long lastEpoch) {
		this.state = state;
		this.firstEpoch = lastEpoch;
		this.epoch = lastEpoch;
	}

	/**
	 * Builds a transaction that writes the first, empty assignment document for a
	 * participant's current session.
	 */
	static Transaction.@Nullable Builder emptyAssignment(ServiceState state, String participant) {
		AssignmentTransaction change = new AssignmentTransaction(state, state.highestEpoch());
		change.draft(participant).address(Objects.requireNonNull(state.sessionId(participant)));
		return change.build();
	}

	/**
	 * Assigns a shard to a registered participant with a new epoch, and removes all other
	 * entries of the shard. The caller must have checked that no participant still holds
	 * the shard.
	 */
	boolean assign(String shard, String participant, String sessionId) {
		Set<String> touched = new HashSet<>(this.state.index().participants(shard));
		touched.add(participant);
		Versioned<String> move = this.state.moves().get(shard);
		// An operator's request to move the shard to a different participant is deleted.
		// Otherwise a later plan would still follow that request.
		boolean overruled = move != null && !move.value().equals(participant);
		if (!checkFits(shard, touched, null, overruled ? 1 : 0)) {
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
		if (!checkFits(shard, Set.of(participant), null, 0)) {
			return false;
		}
		AssignmentDocumentBuilder target = draft(participant);
		target.address(sessionId);
		target.put(shard, new Item(Mark.PREPARE, 0));
		return true;
	}

	/**
	 * Orders an owner to drop a shard and then to assign the shard directly to the next
	 * owner, which saves one transaction. The next owner's epoch is reserved now. The
	 * current owner's entry remains until that owner has dropped the shard.
	 */
	boolean orderHandoff(String shard, String participant, String nextOwner, String sessionId) {
		Item item = this.state.item(participant, shard);
		if (item == null || !checkFits(shard, Set.of(participant), nextOwner, 0)) {
			return false;
		}
		this.compared.add(nextOwner);
		AssignmentDocumentBuilder draft = draft(participant);
		Item taken = new Item(Mark.DROP, item.epoch(), new NextOwner(nextOwner, sessionId, this.epoch + 1));
		if (!draft.hasRoomFor(shard, taken)) {
			// The document has no room for an entry that names the next owner. Order the
			// owner only to drop the shard, and let the controller assign it afterwards.
			markDropping(shard, participant, item);
			return true;
		}
		this.epoch++;
		draft.put(shard, taken);
		return true;
	}

	/**
	 * Orders an owner to drop a shard. The owner's entry remains until the shard has been
	 * dropped.
	 */
	boolean orderDrop(String shard, String participant) {
		Item item = this.state.item(participant, shard);
		if (item == null || !checkFits(shard, Set.of(participant), null, 0)) {
			return false;
		}
		markDropping(shard, participant, item);
		return true;
	}

	/**
	 * Marks the owner's entry with {@code DROP} instead of removing the entry. Without an
	 * entry, the shard would look unassigned while its owner still holds it.
	 */
	private void markDropping(String shard, String participant, Item owned) {
		draft(participant).put(shard, new Item(Mark.DROP, owned.epoch()));
	}

	/**
	 * Removes a shard's entries from the documents of participants that do not hold it.
	 * @param owner the shard's owner, or {@code null}. The owner's document must be
	 * unchanged, because the owner may meanwhile have been ordered to hand the shard off
	 * to one of these participants
	 */
	boolean removeEntries(String shard, Set<String> participants, @Nullable String owner) {
		if (!checkFits(shard, participants, owner, 0)) {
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
	 * Checks whether the transaction stays within the store's limits after one more
	 * change, and counts consecutive rejections for {@link #isFull()}.
	 * @param touched the participants whose documents the change writes
	 * @param compared a participant whose document the change only compares, or
	 * {@code null}
	 * @param moves the number of move requests that the change deletes
	 */
	private boolean checkFits(String shard, Set<String> touched, @Nullable String compared, int moves) {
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
	 * add the condition that the controller's term is unchanged.
	 */
	Transaction.@Nullable Builder build() {
		if (this.drafts.values().stream().noneMatch(AssignmentDocumentBuilder::changed)) {
			return null;
		}
		ServiceKeys keys = this.state.keys();
		Transaction.Builder transaction = Transaction.builder();
		if (this.epoch > this.firstEpoch) {
			// Guarantee O2: if the epoch counter has changed since it was read, the new
			// epochs may already belong to other owners.
			transaction.ifUnchanged(keys.epoch(), this.state.epochRevision());
			transaction.put(keys.epoch(), DocumentCodec.encodeEpoch(this.epoch));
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
			// The next owner must still be preparing the shard when the current owner is
			// ordered to hand the shard off.
			transaction.ifUnchanged(this.state.keys().assignment(participant), draft.revision());
		}
	}

	private void write(Transaction.Builder transaction, String participant, AssignmentDocumentBuilder draft) {
		if (!draft.changed()) {
			return;
		}
		ServiceKeys keys = this.state.keys();
		// An owner may have completed a handoff since this document was read. Overwriting
		// that change could give a shard two owners.
		transaction.ifUnchanged(keys.assignment(participant), draft.revision());
		// A participant that the controller considers dead may have registered again
		// since the registrations were read.
		transaction.ifUnchanged(keys.participant(participant), this.state.registrationRevision(participant));
		if (draft.isEmpty() && this.state.sessionId(participant) == null) {
			transaction.delete(keys.assignment(participant));
		}
		else {
			draft.write(transaction, keys.assignment(participant));
		}
	}

}
