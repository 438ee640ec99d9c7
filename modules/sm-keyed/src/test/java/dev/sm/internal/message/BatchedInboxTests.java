package dev.sm.internal.message;

import java.util.List;

import dev.sm.internal.message.DeclaredInbox.Kind;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Which messages share a transaction, and what follows if it fails. */
class BatchedInboxTests extends InboxTestSupport {

	@BeforeEach
	void declareInbox() {
		declare(Kind.BATCHED);
	}

	@Test
	void keysShareABatchOfAtMostAHundredMessages() {
		this.instance.losesNotices = true;
		send(numbers(52));
		this.inbox.send(OTHER_KEY, "other");
		this.instance.runFor(InboxFixture.POLL_INTERVAL);
		assertThat(this.calls).extracting(List::size).containsExactly(50 + 1, 2);
	}

	@Test
	void timersFillAtMostHalfOfABatch() {
		this.instance.losesNotices = true;
		send(numbers(51));
		scheduleOverdue(numbers(52));
		this.instance.runDueTasks();
		assertThat(this.calls).extracting(List::size).containsExactly(100, 3);
		assertThat(this.deliveries.subList(0, 100)).filteredOn((delivery) -> delivery.timer() != null).hasSize(50);
	}

	@Test
	void failedBatchIsRedeliveredOneByOneWithoutATimeLimit() {
		failAlways("poison");
		duringEachDelivery((delivery) -> this.instance.pauseFor(A_MOMENT));
		send("a", "b", "poison", "c");
		this.instance.runDueTasks();
		assertThat(this.calls).extracting(List::size).containsExactly(4, 1, 1, 1);
		assertThat(committed()).containsExactly("a", "b");
		assertThat(attempts()).containsOnly(1);
	}

	@Test
	void eachTimerOfAFailedBatchIsRedeliveredOnce() {
		failAlways("poison");
		scheduleOverdue("a", "b", "poison");
		this.instance.runDueTasks();
		assertThat(delivered()).containsExactly("a", "b", "poison", "a", "b", "poison");
		assertThat(committed()).containsExactly("a", "b");
	}

	@Test
	void batchDoesNotCommitIfAnotherOwnerHasHandledOneOfItsMessages() {
		duringFirstDeliveryOf("a", () -> deleteRowOf("a"));
		send("a", "b");
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("b");
	}

	@Test
	void largeMessageRunsAloneAndIsNotOvertaken() {
		String large = "x".repeat(70_000);
		send("a", "b", large, "c");
		this.instance.runDueTasks();
		assertThat(this.calls).containsExactly(List.of("a", "b"), List.of(large), List.of("c"));
	}

	@Test
	void retriedMessageIsNotBatched() {
		failOnce("a");
		send("a");
		this.instance.runDueTasks();
		send("b");
		this.instance.runFor(A_WHILE);
		assertThat(this.calls).containsExactly(List.of("a"), List.of("a"), List.of("b"));
	}

}
