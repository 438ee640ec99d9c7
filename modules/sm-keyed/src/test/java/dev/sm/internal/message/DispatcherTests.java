package dev.sm.internal.message;

import java.util.List;
import java.util.stream.Stream;

import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.table.InboxWorkers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** Which messages are delivered, in which order, and beside which others. */
class DispatcherTests extends InboxTestSupport {

	@ParameterizedTest
	@EnumSource
	void messagesOfAKeyAreHandledOnceAndInTheOrderOfSending(Kind kind) {
		declare(kind);
		String[] moreThanOneRead = numbers(35);
		send(moreThanOneRead);
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly(moreThanOneRead);
		assertThat(stored()).isEmpty();
	}

	@Test
	void senderWhoseClockIsAheadNeitherDelaysNorReordersMessages() {
		declare(Kind.TRANSACTIONAL);
		send("a");
		this.jdbc.update("update sm_message set due_at = 60000, next_at = 60000");
		send("b");
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("a", "b");
	}

	@Test
	void slowListenerBlocksOnlyTheMessagesAndTimersOfItsKey() {
		declare(Kind.AT_LEAST_ONCE);
		duringFirstDeliveryOf("slow", () -> {
			send("next");
			schedule("timer", 0);
			this.inbox.send(OTHER_KEY, "other");
			this.instance.runFor(A_WHILE);
		});
		send("slow");
		this.instance.runDueTasks();
		assertThat(delivered()).containsExactly("slow", "other", "timer", "next");
		assertThat(this.deliveryTimes).containsExactly(0L, 0L, A_WHILE.toMillis(), A_WHILE.toMillis());
	}

	@Test
	void keyWithABacklogYieldsToOtherKeysAfterItsTimeSlice() {
		declare(Kind.TRANSACTIONAL);
		duringFirstDeliveryOf("slow", () -> this.instance.pauseFor(A_MOMENT));
		send("quick", "slow", "rest");
		this.inbox.send(OTHER_KEY, "other");
		this.instance.runDueTasks();
		assertThat(delivered()).containsExactly("quick", "slow", "other", "rest");
	}

	@Test
	void listenersBeyondTheLimitWaitBeforeTheirCodeBegins() {
		declare(Kind.AT_LEAST_ONCE);
		duringEachDelivery((delivery) -> this.instance.runFor(A_MOMENT));
		int workers = 8;
		Stream.of(numbers(workers + 2)).forEach((key) -> this.inbox.send(key, "slow"));
		this.instance.runDueTasks();
		assertThat(this.deliveryTimes).filteredOn((time) -> time == 0).hasSize(workers);
		assertThat(attempts()).hasSize(workers + 2).containsOnly(1);
		assertThat(this.instance.runtime.workers(INBOX)).isEqualTo(new InboxWorkers(0, workers, true));
	}

	@Test
	void pollFindsAMessageWhoseNoticeWasLost() {
		declare(Kind.TRANSACTIONAL);
		this.instance.runFor(A_WHILE);
		this.instance.losesNotices = true;
		send("a");
		this.instance.runFor(InboxFixture.POLL_INTERVAL);
		assertThat(committed()).containsExactly("a");
	}

	@Test
	void pollsAndDeliveriesResumeAfterQueriesHaveFailed() {
		declare(Kind.TRANSACTIONAL);
		send("a");
		this.database.refuse("select", "(select");
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).isEmpty();
		this.database.acceptAll();
		this.instance.runFor(A_WHILE);
		assertThat(attempts()).containsExactly(1);
	}

	@Test
	void messageWaitsUntilTheOwnerDeclaresItsInbox() {
		declare(Kind.TRANSACTIONAL);
		this.instance.restart();
		this.instance.inboxes.atLeastOnce("other", String.class, this::handle).send(KEY, "known");
		send("early");
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("known");
		declare(Kind.AT_LEAST_ONCE);
		this.instance.runFor(A_MOMENT);
		assertThat(delivered()).containsExactly("known", "early");
		assertThat(attempts()).containsOnly(1);
	}

	@ParameterizedTest
	@ValueSource(strings = { "service", "inbox" })
	void rowsOfAnotherServiceOrInboxAreNeitherDeliveredNorCancelled(String column) {
		declare(Kind.TRANSACTIONAL);
		send("foreign");
		schedule("timer", 0);
		this.jdbc.update("update sm_message set " + column + " = 'zoo'");
		assertThat(this.inbox.cancel(KEY, "timer")).isFalse();
		send("own");
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("own");
		assertThat(stored()).containsExactly("timer", "foreign");
	}

	@Test
	void secondDeclarationOfAnInboxIsRejected() {
		declare(Kind.TRANSACTIONAL);
		assertThatIllegalArgumentException().isThrownBy(() -> declare(Kind.BATCHED))
			.withMessageContaining("declared twice");
	}

	@Test
	void manyWaitingKeysShareAQuery() {
		declare(Kind.AT_LEAST_ONCE);
		String[] keys = numbers(60);
		Stream.of(keys).forEach((key) -> this.inbox.send(key, key));
		List<String> statements = this.database.recordStatements();
		this.instance.runDueTasks();
		assertThat(delivered()).containsExactly(keys);
		assertThat(statements).filteredOn((sql) -> sql.contains("select")).hasSizeLessThan(keys.length / 2);
	}

	@Test
	void messageThatArrivesAfterItsKeyWasReadAheadNeedsNoPoll() {
		declare(Kind.AT_LEAST_ONCE);
		// The first worker reads ahead for the keys that wait behind the running ones.
		duringFirstDeliveryOf("0", () -> this.inbox.send("20", "late"));
		Stream.of(numbers(60)).forEach((key) -> this.inbox.send(key, key));
		this.instance.runDueTasks();
		assertThat(delivered()).hasSize(61).doesNotHaveDuplicates().containsSubsequence("20", "late");
	}

}
