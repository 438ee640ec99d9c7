package dev.sm.internal.message;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.keyed.RunningChange;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** When a message is stored, and when its owner learns of it. */
class InboxSenderTests extends InboxTestSupport {

	@BeforeEach
	void declareInbox() {
		declare(Kind.TRANSACTIONAL);
	}

	@Test
	void messageAndTimerExistOnlyIfTheirTransactionCommits() {
		rollBackAfter(() -> {
			this.inbox.send(KEY, "rolled back");
			schedule("rolled back", 0);
		});
		inTransaction(() -> {
			this.inbox.send(KEY, "message");
			schedule("timer", 0);
			assertThat(stored()).isEmpty();
		});
		assertThat(stored()).containsExactly("timer", "message");
	}

	@Test
	void ownerGetsOneNoticeAfterTheCommit() {
		inTransaction(() -> {
			send("a", "b");
			assertThat(this.instance.notices).isEmpty();
		});
		assertThat(this.instance.notices).hasSize(1);
	}

	@Test
	void sendInAReadOnlyTransactionIsRejected() {
		this.instance.transactions.setReadOnly(true);
		assertThatIllegalStateException().isThrownBy(() -> send("a")).withMessageContaining("read-only");
		assertThat(stored()).isEmpty();
	}

	@Test
	void sendWithoutATransactionCommitsThoughThePoolHasAutoCommitOff() throws SQLException {
		try (TestDatabase manual = new TestDatabase(Dialect.H2, InboxFixture.SCHEMA)) {
			manual.pool().setAutoCommit(false);
			Inbox<String> mails = new InboxFixture(manual.pool()).inboxes.atLeastOnce("mails", String.class,
					this::handle);
			mails.send(KEY, "a");
			assertThat(mails.status(KEY).waiting()).isOne();
		}
	}

	@Test
	void sendAfterARollbackCommitsImmediately() {
		List<String> storedAfterSend = new ArrayList<>();
		rollBackAfter(() -> afterCompletion(() -> {
			this.inbox.send(KEY, "late");
			storedAfterSend.addAll(stored());
		}));
		assertThat(storedAfterSend).containsExactly("late");
		assertThat(this.instance.notices).hasSize(1);
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void onlyTheFirstSendAfterACommitLogsAWarning(CapturedOutput log) {
		Stream.of("a", "b", "c")
			.forEach((text) -> inTransaction(() -> afterCompletion(() -> this.inbox.send(KEY, text))));
		assertThat(log).containsOnlyOnce("was sent after its transaction had ended");
	}

	@Test
	void sendInABeforeCommitCallbackJoinsTheTransaction() {
		List<String> storedBeforeCommit = new ArrayList<>();
		JdbcTransactionManager manager = (JdbcTransactionManager) this.instance.transactions.getTransactionManager();
		manager.addListener(new TransactionExecutionListener() {
			@Override
			public void beforeCommit(TransactionExecution transaction) {
				InboxSenderTests.this.inbox.send(KEY, "flushed");
				storedBeforeCommit.addAll(stored());
			}
		});
		send("a");
		assertThat(storedBeforeCommit).isEmpty();
		assertThat(stored()).containsExactly("a", "flushed");
	}

	@Test
	void keyWithInvalidUnicodeIsRejected() {
		assertThatIllegalArgumentException().isThrownBy(() -> this.inbox.send("\ud83d", "a"));
	}

	@Test
	void messageThatWouldBeDeserializedAsItsSuperclassIsRejected() {
		Inbox<Payment> payments = this.instance.inboxes.atLeastOnce("payments", Payment.class, Delivery::key);
		assertThatIllegalArgumentException().isThrownBy(() -> payments.send(KEY, new Refund()))
			.withMessageContainingAll("Refund", "@JsonTypeInfo");
	}

	@Test
	void messagesOfAStateChangeAreStoredInOrderWhenItsOutboxIsWritten() {
		String[] messages = numbers(60);
		Outbox outbox = change(() -> Stream.of(messages).forEach((text) -> this.inbox.send(KEY, text)));
		assertThat(stored()).isEmpty();
		outbox.write();
		assertThat(stored()).containsExactly(messages);
	}

	@Test
	void stateChangesThatCommitTogetherStoreTheLastValueOfATimer() {
		Outbox outbox = change(() -> this.inbox.schedule(KEY, "old", TOMORROW));
		outbox.addAll(change(() -> this.inbox.schedule(KEY, "new", TOMORROW)));
		outbox.write();
		assertThat(stored()).containsExactly("new");
	}

	@Test
	void stateChangeCanCancelATimerThatItHasSet() {
		inTransaction(() -> change(() -> {
			scheduleOverdue("cancelled", "kept");
			assertThat(this.inbox.cancel(KEY, "cancelled")).isTrue();
		}).write());
		assertThat(stored()).containsExactly("kept");
	}

	@Test
	void cancelInAStateChangeRequiresATransaction() {
		assertThatIllegalStateException().isThrownBy(() -> change(() -> this.inbox.cancel(KEY)))
			.withMessageContaining("@Transactional");
	}

	@Test
	void sendIsRejectedInATransactionBegunInsideAStateChange() {
		assertThatIllegalStateException().isThrownBy(() -> change(() -> inTransaction(() -> this.inbox.send(KEY, "a"))))
			.withMessageContaining("in that change itself");
	}

	@Test
	void nestedStateChangeCannotOvertakeMessagesOfTheOuterChange() {
		change(() -> {
			this.inbox.send(KEY, "first");
			change(() -> this.inbox.send(OTHER_KEY, "unrelated"));
			assertThatIllegalStateException().isThrownBy(() -> change(() -> this.inbox.send(KEY, "second")));
		});
	}

	@Test
	void sendIsRecordedInTheRunningStateChange() {
		RunningChange.run("counts", () -> {
			this.inbox.send(KEY, "a");
			assertThat(RunningChange.current().hasSent()).isTrue();
		});
	}

	@Test
	void outboxReportsWhetherItSetsATimerLockedByTheTransaction() {
		Outbox outbox = change(() -> schedule("deadline", 0));
		inTransaction(() -> {
			Set<String> locked = this.instance.table.database().currentTransaction().lockedTimers();
			this.inbox.cancel(KEY, "other");
			assertThat(outbox.setsTimer(locked)).isFalse();
			this.inbox.cancel(KEY, "deadline");
			assertThat(outbox.setsTimer(locked)).isTrue();
		});
	}

	/** Runs work as the change of a durable state, and returns what it has sent. */
	private Outbox change(Runnable work) {
		TransactionState transaction = this.instance.table.database().currentTransaction();
		Outbox outbox = new Outbox(transaction, transaction != null);
		return outbox.collect(() -> {
			work.run();
			return outbox;
		});
	}

	private static void afterCompletion(Runnable work) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
			@Override
			public void afterCompletion(int status) {
				work.run();
			}
		});
	}

	static class Payment {

		int amount;

	}

	static class Refund extends Payment {

	}

}
