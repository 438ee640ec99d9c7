package dev.sm.internal.ownership.controller;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;

import dev.sm.coordination.Keys;
import dev.sm.coordination.Operation;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.EntryTable;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.DocumentCodec;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.ownership.view.ServiceState;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/** The controller's transactions, applied to a store in which p1 owns shards a and b. */
class AssignmentTransactionTests {

	private static final ServiceKeys KEYS = new ServiceKeys("/sm/orders");

	private static final long LAST_EPOCH = 7;

	private static final Item OWN = new Item(Mark.OWN, LAST_EPOCH);

	private static final Item PREPARE = new Item(Mark.PREPARE, 0);

	private final EntryTable store = new EntryTable(0, 1, (revision) -> revision + 1);

	@BeforeEach
	void assignShards() {
		put("epoch", DocumentCodec.encodeEpoch(LAST_EPOCH));
		assign("p1", Map.of("a", OWN, "b", OWN));
	}

	@Test
	void eachNewOwnerGetsAnEpochAboveAllEarlierOnes() {
		AssignmentTransaction change = begin();
		change.orderHandoff("a", "p1", "p2", "session");
		change.assign("c", "p2", "session");
		change.orderHandoff("b", "p1", "p2", "session");
		ServiceState after = commit(change);
		assertThat(after.item("p1", "a").nextOwner().epoch()).isEqualTo(LAST_EPOCH + 1);
		assertThat(after.item("p2", "c").epoch()).isEqualTo(LAST_EPOCH + 2);
		assertThat(after.item("p1", "b").nextOwner().epoch()).isEqualTo(LAST_EPOCH + 3);
		assertThat(after.epoch()).isEqualTo(LAST_EPOCH + 3);
	}

	@Test
	void assigningAShardRemovesItFromAllOtherDocuments() {
		assign("p3", Map.of("a", PREPARE));
		AssignmentTransaction change = begin();
		change.assign("a", "p2", "session");
		assertThat(commit(change).index().participants("a")).containsExactly("p2");
		assertThat(this.store.get(KEYS.assignment("p3"))).isNull();
	}

	@Test
	void newSessionDoesNotInheritTheShardsOfThePreviousSession() {
		AssignmentTransaction change = begin();
		change.prepare("c", "p1", "later-session");
		assertThat(commit(change).assignments().get("p1").value().entries()).containsOnlyKeys("c");
	}

	/** Without an entry, the shard would look free while its owner still holds it. */
	@Test
	void orderToDropKeepsTheOwnersEntry() {
		AssignmentTransaction change = begin();
		change.orderDrop("a", "p1");
		assertThat(commit(change).item("p1", "a")).isEqualTo(new Item(Mark.DROP, LAST_EPOCH));
	}

	@Test
	void assignmentDeletesOnlyTheMoveRequestsThatItOverrules() {
		put("moves/a", UserRequests.encodeMove("p2"));
		put("moves/b", UserRequests.encodeMove("p3"));
		AssignmentTransaction change = begin();
		change.assign("a", "p2", "session");
		change.assign("b", "p2", "session");
		assertThat(commit(change).moves()).containsOnlyKeys("a");
	}

	@ParameterizedTest
	@ValueSource(
			strings = { "epoch", "assignments/p1", "assignments/p2", "participants/p1", "participants/p2", "moves/a" })
	void assignmentIsRejectedIfAKeyThatItIsBasedOnHasChanged(String key) {
		put("moves/a", UserRequests.encodeMove("p3"));
		AssignmentTransaction change = begin();
		change.assign("a", "p2", "session");
		assertRefusedAfterChangeOf(key, change);
	}

	@Test
	void handoffIsRejectedIfTheNextOwnersAssignmentHasChanged() {
		AssignmentTransaction change = begin();
		change.orderHandoff("a", "p1", "p2", "session");
		assertRefusedAfterChangeOf("assignments/p2", change);
	}

	@Test
	void cancellingAPreparationIsRejectedIfTheOwnersAssignmentHasChanged() {
		assign("p2", Map.of("a", PREPARE));
		AssignmentTransaction change = begin();
		change.removeEntries("a", Set.of("p2"), "p1");
		assertRefusedAfterChangeOf("assignments/p1", change);
	}

	@Test
	void assignmentsAreBatchedUpToTheTransactionLimit() {
		assertFillsTransaction((change, id) -> change.assign(id, id, "session"));
	}

	@Test
	void preparationsAreBatchedUpToTheTransactionLimit() {
		assertFillsTransaction((change, id) -> change.prepare("new-" + id, id, "session"));
	}

	@Test
	void handoffsAreBatchedUpToTheTransactionLimit() {
		assertFillsTransaction((change, id) -> change.orderHandoff(id, id, "next-" + id, "session"));
	}

	@Test
	void removalsAreBatchedUpToTheTransactionLimit() {
		assertFillsTransaction((change, id) -> change.removeEntries(id, Set.of(id), "owner-" + id));
	}

	@Test
	void largeDocumentsAreBatchedOnlyUpToTheByteLimit() {
		Map<String, Item> large = Map.of("a", OWN, "x".repeat(Transaction.MAX_BYTES / 5), OWN);
		List<String> participants = ids(5);
		participants.forEach((id) -> assign(id, large));
		AssignmentTransaction change = begin();
		assertThat(participants.stream().filter((id) -> change.orderDrop("a", id))).hasSize(4);
		assertThat(inTerm(change).operations()).hasSize(4);
	}

	/** A shard in a document that is written anyway may still fit after a refusal. */
	@Test
	void transactionIsFullOnlyAfterManyConsecutiveChangesDoNotFit() {
		AssignmentTransaction change = begin();
		ids(Transaction.MAX_SIZE).forEach((id) -> change.assign(id, id, "session"));
		assertThat(change.isFull()).isFalse();
		assertThat(change.assign("c", "id0", "session")).isTrue();
		ids(100).forEach((id) -> change.assign(id, "p2", "session"));
		assertThat(change.isFull()).isTrue();
	}

	/**
	 * Offers more changes than fit, each for a participant that owns a shard of the same
	 * name, which an operator wants elsewhere.
	 */
	private void assertFillsTransaction(BiPredicate<AssignmentTransaction, String> step) {
		List<String> ids = ids(Transaction.MAX_SIZE / 2);
		for (String id : ids) {
			assign(id, Map.of(id, OWN));
			put("moves/" + id, UserRequests.encodeMove("elsewhere"));
		}
		AssignmentTransaction change = begin();
		List<String> accepted = ids.stream().filter((id) -> step.test(change, id)).map(KEYS::assignment).toList();
		Transaction transaction = inTerm(change);
		int size = transaction.compares().size() + transaction.operations().size();
		assertThat(Transaction.MAX_SIZE - size).as("unused room").isLessThan(size / accepted.size());
		assertThat(transaction.operations()).extracting(Operation::key)
			.filteredOn((key) -> key.contains("/assignments/"))
			.hasSameElementsAs(accepted);
	}

	private void assertRefusedAfterChangeOf(String key, AssignmentTransaction change) {
		Transaction transaction = inTerm(change);
		assertThat(this.store.allows(transaction)).isTrue();
		put(key, "changed");
		assertThat(this.store.allows(transaction)).isFalse();
	}

	private AssignmentTransaction begin() {
		return new AssignmentTransaction(read(), LAST_EPOCH);
	}

	private ServiceState commit(AssignmentTransaction change) {
		Transaction transaction = inTerm(change);
		assertThat(this.store.allows(transaction)).isTrue();
		this.store.write(transaction.operations());
		return read();
	}

	/** Adds one condition, as the controller does for its term. */
	private static Transaction inTerm(AssignmentTransaction change) {
		return change.build().ifAbsent(KEYS.controller()).build();
	}

	private ServiceState read() {
		ServiceState state = new ServiceState(KEYS, Keys.MAX_VALUE_BYTES);
		this.store.all().forEach((entry) -> state.apply(entry.key(), entry));
		return state;
	}

	private void assign(String participant, Map<String, Item> entries) {
		put("assignments/" + participant, new AssignmentDocument("session", entries).encode());
	}

	private void put(String key, String value) {
		this.store.write(List.of(new Operation.Put(KEYS.root() + "/" + key, value, null)));
	}

	private static List<String> ids(int count) {
		return IntStream.range(0, count).mapToObj((number) -> "id" + number).toList();
	}

}
