package dev.sm.internal.message;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

/** When timers fire, and who wins if one is changed while its listener runs. */
class TimerTests extends InboxTestSupport {

	@ParameterizedTest
	@ValueSource(longs = { 100, 1000, 1001, 2500 })
	void timerFiresWhenItIsDueAndNotBefore(long dueMillis) {
		declare(Kind.TRANSACTIONAL);
		schedule("timer", dueMillis);
		this.instance.runFor(A_WHILE);
		long minPollGap = 20;
		assertThat(this.deliveryTimes).hasSize(1);
		assertThat(this.deliveryTimes.get(0)).isBetween(dueMillis, dueMillis + minPollGap);
	}

	@Test
	void dueTimeIsRoundedUpToAMillisecond() {
		declare(Kind.TRANSACTIONAL);
		this.instance.runFor(A_MOMENT);
		this.inbox.schedule(KEY, "timer", this.instance.now().plusNanos(1));
		this.instance.runFor(A_MOMENT);
		assertThat(this.deliveryTimes).containsExactly(A_MOMENT.toMillis() + 1);
	}

	@ParameterizedTest
	@EnumSource
	void overdueTimersFireInOrderAndALaterTimerDoesNotFireEarly(Kind kind) {
		declare(kind);
		this.instance.losesNotices = true;
		schedule("later", 500);
		scheduleOverdue("d", "a", "c", "b");
		this.instance.runFor(A_WHILE);
		assertThat(committed()).containsExactly("d", "a", "c", "b", "later");
		assertThat(this.deliveryTimes).containsExactly(0L, 0L, 0L, 0L, 500L);
	}

	@Test
	void timerThatBecameDueWithoutAnOwnerFiresOnTheNextOwner() {
		declare(Kind.TRANSACTIONAL);
		schedule("timer", 500);
		this.instance.dropShard();
		this.instance.pauseFor(Duration.ofDays(400));
		this.instance.addShard();
		this.instance.runFor(A_MOMENT);
		assertThat(this.deliveries).extracting(Delivery::timer, Delivery::due)
			.containsExactly(tuple("timer", Instant.ofEpochMilli(500)));
	}

	@Test
	void dueTimersAndMessagesOfAKeyTakeTurns() {
		declare(Kind.TRANSACTIONAL);
		this.instance.losesNotices = true;
		send("a", "b");
		scheduleOverdue("1", "2", "3");
		this.instance.runDueTasks();
		assertThat(delivered()).containsExactly("1", "a", "2", "b", "3");
	}

	@Test
	void failingMessageDoesNotBlockTimersOfItsKey() {
		declare(Kind.TRANSACTIONAL);
		failAlways("poison");
		send("poison");
		this.instance.runDueTasks();
		scheduleOverdue("a", "b");
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("a", "b");
	}

	@Test
	void failingTimerDoesNotBlockOtherTimersOfItsKey() {
		declare(Kind.TRANSACTIONAL);
		failAlways("poison");
		scheduleOverdue("poison", "a");
		this.instance.runFor(A_MOMENT);
		assertThat(delivered()).containsExactly("poison", "a");
	}

	@Test
	void cancelRemovesOnlyTheTimerOfItsKeyAndName() {
		declare(Kind.TRANSACTIONAL);
		scheduleOverdue("a", "A", "b");
		send("message");
		this.inbox.schedule(OTHER_KEY, "a", "other", TOMORROW);
		assertThat(this.inbox.cancel(KEY, "a")).isTrue();
		assertThat(this.inbox.cancel(KEY, "a")).isFalse();
		assertThat(stored()).containsExactlyInAnyOrder("A", "b", "message", "other");
	}

	/** A delete that has waited for a listener's lock does not see that one's new row. */
	@Test
	void cancelRemovesATimerThatWasCommittedDuringItsDelete() {
		declare(Kind.TRANSACTIONAL);
		this.database.beforeNext("delete",
				(first) -> this.database.beforeNext("delete", (second) -> schedule("timer", 0)));
		assertThat(this.inbox.cancel(KEY, "timer")).isTrue();
		assertThat(stored()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource(names = { "TRANSACTIONAL", "BATCHED" })
	void timerThatIsCancelledWhileItRunsDoesNotCommit(Kind kind) {
		declare(kind);
		duringFirstDeliveryOf("a", () -> onAnotherThread(() -> this.inbox.cancel(KEY, "a")));
		scheduleOverdue("a", "b");
		this.instance.runFor(A_MOMENT);
		assertThat(delivered()).containsOnlyOnce("a");
		assertThat(committed()).containsExactly("b");
	}

	@ParameterizedTest
	@EnumSource(names = { "TRANSACTIONAL", "BATCHED" })
	void timerThatIsReplacedWhileItRunsDoesNotCommit(Kind kind) {
		declare(kind);
		replaceDuringItsDelivery("a");
		scheduleOverdue("a", "b");
		this.instance.runFor(A_WHILE);
		assertThat(committed()).containsExactly("b");
		assertThat(stored()).containsExactly("replacement");
	}

	@Test
	void rolledBackTimerDoesNotDelayMessagesOfOtherKeys() {
		declare(Kind.TRANSACTIONAL);
		replaceDuringItsDelivery("a");
		scheduleOverdue("a");
		this.inbox.send(OTHER_KEY, "other");
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("other");
	}

	@Test
	void lockedTimerDoesNotCauseBusyPolling() {
		declare(Kind.TRANSACTIONAL);
		schedule("locked", 0);
		// its notice makes a second task, which meets the lock before the listener
		send("message");
		rollBackAfter(() -> {
			this.inbox.cancel(KEY, "locked");
			onAnotherThread(this.instance::runDueTasks);
			List<String> statements = this.database.recordStatements();
			onAnotherThread(() -> this.instance.runFor(A_MOMENT));
			assertThat(statements).isEmpty();
		});
	}

	@Test
	void failureOfAReplacedTimerDoesNotAffectItsReplacement() {
		declare(Kind.TRANSACTIONAL);
		replaceDuringItsDelivery("a");
		failOnce("a");
		scheduleOverdue("a");
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("a");
		assertThat(this.inbox.status(KEY).lastError()).isNull();
	}

	@ParameterizedTest
	@EnumSource(names = { "TRANSACTIONAL", "BATCHED" })
	void timerCancelledByAnOpenTransactionBlocksNothingAndFiresAfterARollback(Kind kind) {
		declare(kind);
		scheduleOverdue("locked", "b");
		rollBackAfter(() -> {
			this.inbox.cancel(KEY, "locked");
			onAnotherThread(() -> {
				this.instance.runFor(A_MOMENT);
				send("message");
				this.instance.runFor(A_MOMENT);
			});
		});
		assertThat(committed()).containsExactly("b", "message");
		assertThat(delivered()).containsOnlyOnce("locked");
		this.instance.runFor(A_WHILE);
		assertThat(committed()).containsExactly("b", "message", "locked");
		assertThat(attempts()).containsOnly(1);
	}

	/** The opposite order could deadlock with a request that cancels the timer. */
	@Test
	void changesOfAListenerAreFlushedBeforeItsTimerIsLocked() {
		declare(Kind.TRANSACTIONAL);
		List<String> steps = new ArrayList<>();
		TransactionSynchronization session = new TransactionSynchronization() {
			@Override
			public void flush() {
				steps.add("flush");
			}
		};
		duringEachDelivery((delivery) -> TransactionSynchronizationManager.registerSynchronization(session));
		this.database.beforeNext("for update skip locked", (sql) -> steps.add("lock"));
		scheduleOverdue("a");
		this.instance.runDueTasks();
		assertThat(steps).startsWith("flush", "lock");
	}

	@Test
	void dueTimerThatAnEarlierListenerCancelsDoesNotFire() {
		declare(Kind.AT_LEAST_ONCE);
		duringFirstDeliveryOf("a", () -> this.inbox.cancel(KEY, "b"));
		scheduleOverdue("a", "b");
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("a");
	}

	@ParameterizedTest
	@EnumSource
	void timerIsRetriedIfItsListenerReschedulesItAndThenThrows(Kind kind) {
		declare(kind);
		duringEachDelivery(this::setAgain);
		failOnce("a");
		scheduleOverdue("a");
		this.instance.runFor(A_WHILE);
		assertThat(attempts()).containsExactly(1, 2);
		assertThat(stored()).containsExactly("next");
	}

	@Test
	void rescheduledTimerIsNotLostIfItsFirstWriteFails() {
		declare(Kind.AT_LEAST_ONCE);
		duringEachDelivery(this::setAgain);
		scheduleOverdue("a");
		this.database.refuse("merge");
		this.instance.runDueTasks();
		this.database.acceptAll();
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("a");
		assertThat(stored()).containsExactly("next");
	}

	@ParameterizedTest
	@CsvSource({ "TRANSACTIONAL, false, 0", "AT_LEAST_ONCE, false, 1", "AT_LEAST_ONCE, true, 1" })
	void concurrentReplacementOfATimerWinsOverReschedulingByItsListener(Kind kind, boolean ownTransaction,
			int commits) {
		declare(kind);
		replaceDuringItsDelivery("a");
		duringEachDelivery(ownTransaction ? (timer) -> inTransaction(() -> setAgain(timer)) : this::setAgain);
		scheduleOverdue("a");
		this.instance.runDueTasks();
		assertThat(stored()).containsExactly("replacement");
		assertThat(committed()).hasSize(commits);
	}

	@Test
	void ownTransactionOfAnAtLeastOnceListenerCommitsThoughItsTimerWasReplaced() {
		declare(Kind.AT_LEAST_ONCE);
		replaceDuringItsDelivery("a");
		duringFirstDeliveryOf("a", () -> inTransaction(() -> {
			send("receipt");
			schedule("a", 0);
		}));
		scheduleOverdue("a");
		this.instance.runDueTasks();
		assertThat(delivered()).containsExactly("a", "receipt");
	}

	@Test
	void atLeastOnceListenerSetsItsTimerInItsOwnTransaction() {
		declare(Kind.AT_LEAST_ONCE);
		duringEachDelivery((timer) -> inTransaction(() -> setAgain(timer)));
		scheduleOverdue("a");
		this.instance.runDueTasks();
		assertThat(stored()).containsExactly("next");
	}

	@Test
	void timerThatAListenerSetsAfterItsOwnTransactionIsStored() {
		declare(Kind.AT_LEAST_ONCE);
		duringEachDelivery((timer) -> {
			inTransaction(() -> this.inbox.cancel(KEY, "a"));
			setAgain(timer);
		});
		scheduleOverdue("a");
		this.instance.runDueTasks();
		assertThat(stored()).containsExactly("next");
	}

	@ParameterizedTest
	@EnumSource
	void listenerCanCancelItsNextTimerButNotTheOneThatHasFired(Kind kind) {
		declare(kind);
		List<Boolean> cancelled = new ArrayList<>();
		duringEachDelivery((timer) -> {
			cancelled.add(this.inbox.cancel(KEY, "a"));
			setAgain(timer);
			cancelled.add(this.inbox.cancel(KEY, "a"));
		});
		scheduleOverdue("a");
		this.instance.runDueTasks();
		assertThat(cancelled).containsExactly(false, true);
		assertThat(committed()).containsExactly("a");
		assertThat(stored()).isEmpty();
	}

	@Test
	void sameNamedTimersOfOtherKeysAndInboxesAreNotMistakenForTheDeliveredTimer() {
		declare(Kind.AT_LEAST_ONCE);
		Inbox<String> other = this.instance.inboxes.atLeastOnce("other", String.class, this::handle);
		duringEachDelivery((timer) -> {
			this.inbox.schedule(OTHER_KEY, "a", "other key", TOMORROW);
			other.schedule(KEY, "a", "other inbox", TOMORROW);
			setAgain(timer);
		});
		scheduleOverdue("a");
		this.instance.runDueTasks();
		assertThat(stored()).containsExactlyInAnyOrder("other key", "other inbox", "next");
	}

	@Test
	void timerRestoredByASavepointRollbackIsHandledOnce() {
		declare(Kind.TRANSACTIONAL);
		duringEachDelivery((timer) -> {
			this.jdbc.execute("savepoint unknown_to_spring");
			setAgain(timer);
			this.jdbc.execute("rollback to savepoint unknown_to_spring");
		});
		scheduleOverdue("a");
		this.instance.runFor(A_WHILE);
		assertThat(committed()).containsExactly("a");
		assertThat(stored()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource(names = { "NESTED", "REQUIRES_NEW" })
	void listenerDoesNotCommitIfItsTimerIsCancelledAfterARolledBackReschedule(Propagation propagation) {
		declare(Kind.TRANSACTIONAL);
		this.instance.transactions.setPropagationBehavior(propagation.value());
		AtomicBoolean cancelled = new AtomicBoolean();
		duringEachDelivery((timer) -> {
			rollBackAfter(() -> setAgain(timer));
			onAnotherThread(() -> cancelled.set(this.inbox.cancel(KEY, "a")));
		});
		scheduleOverdue("a");
		this.instance.runDueTasks();
		assertThat(cancelled).isTrue();
		assertThat(committed()).isEmpty();
	}

	@Test
	void secondTransactionOfAnAtLeastOnceListenerDoesNotReviveACancelledTimer() {
		declare(Kind.AT_LEAST_ONCE);
		duringEachDelivery((timer) -> {
			rollBackAfter(() -> setAgain(timer));
			onAnotherThread(() -> this.inbox.cancel(KEY, "a"));
			this.instance.transactions.executeWithoutResult((status) -> setAgain(timer));
		});
		scheduleOverdue("a");
		this.instance.runFor(A_MOMENT);
		assertThat(delivered()).containsExactly("a");
		assertThat(stored()).isEmpty();
	}

	@Test
	void rollbackToALaterSavepointKeepsTheListenersChangeOfItsTimer() {
		declare(Kind.TRANSACTIONAL);
		this.instance.transactions.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
		duringEachDelivery((timer) -> {
			setAgain(timer);
			rollBackAfter(() -> this.inbox.cancel(KEY, "a"));
		});
		scheduleOverdue("a");
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("a");
		assertThat(stored()).containsExactly("next");
	}

	private void setAgain(Delivery<String> timer) {
		this.inbox.schedule(timer.key(), timer.timer(), "next", TOMORROW);
	}

	private void replaceDuringItsDelivery(String timer) {
		duringFirstDeliveryOf(timer,
				() -> onAnotherThread(() -> this.inbox.schedule(KEY, timer, "replacement", TOMORROW)));
	}

}
