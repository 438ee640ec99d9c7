package dev.sm.internal.message;

import java.time.Duration;

import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.table.InboxStatus;
import dev.sm.internal.message.table.PendingMessages;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** What operators see of an inbox, and which messages they retry or discard. */
class InboxOperationsTests extends InboxTestSupport {

	private final MessageRuntime runtime = this.instance.runtime;

	@BeforeEach
	void declareInbox() {
		declare(Kind.TRANSACTIONAL);
		failAlways("poison");
	}

	@Test
	void discardOfOneMessageLetsItsKeyGoOn() {
		send("poison", "a");
		this.inbox.send(OTHER_KEY, "poison");
		this.instance.runDueTasks();
		assertThat(this.runtime.retryOrDiscard(INBOX, firstRow().id(), null, true, null)).isOne();
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("a");
		assertThat(stored()).containsExactly("poison");
	}

	@Test
	void retryDeliversAllFailingMessagesImmediately() {
		send("poison");
		this.inbox.send(OTHER_KEY, "poison");
		this.instance.runDueTasks();
		assertThat(this.runtime.retryOrDiscard(INBOX, null, null, false, null)).isEqualTo(2);
		this.instance.runDueTasks();
		assertThat(attempts()).containsExactly(1, 1, 2, 2);
	}

	@Test
	void discardOfAllLeavesWhatIsPostponedOrUntried() {
		failOnce("postponed");
		postponeOnce("postponed", Duration.ofDays(1));
		this.inbox.send(OTHER_KEY, "postponed");
		send("poison", "untried");
		scheduleOverdue("poison");
		this.instance.runFor(A_WHILE);
		assertThat(discardAll(null)).isEqualTo(2);
		assertThat(stored()).containsExactly("postponed", "untried");
	}

	@Test
	void discardLeavesAMessageThatIsPostponedMeanwhile() {
		send("poison");
		this.instance.runDueTasks();
		this.database.beforeNext("delete", (sql) -> this.jdbc.update("update sm_message set postponed = true"));
		assertThat(discardAll(null)).isZero();
	}

	@Test
	void discardKeepsAMessageThatFirstFailsDuringTheDiscard() {
		scheduleOverdue("poison");
		this.instance.runDueTasks();
		send("poison");
		this.database.beforeNext("delete", (sql) -> this.instance.runDueTasks());
		assertThat(discardAll(null)).isOne();
		assertThat(firstRow().attempts()).isOne();
	}

	@Test
	void discardOfAGroupLeavesOtherErrors() {
		duringFirstDeliveryOf("good", () -> {
			throw new UnsupportedOperationException();
		});
		send("poison");
		this.instance.runDueTasks();
		String group = this.runtime.status(INBOX).errors().get(0).group();
		this.inbox.send(OTHER_KEY, "good");
		this.instance.runDueTasks();
		this.runtime.retryOrDiscard(INBOX, null, group, true, null);
		assertThat(stored()).containsExactly("good");
	}

	@Test
	void twoOperatorsWhoHaveSeenTheSameFailureDoNotDiscardItsSuccessor() {
		send("poison", "poison");
		this.instance.runDueTasks();
		String version = String.valueOf(this.runtime.status(INBOX).version());
		assertThat(discardAll(version)).isOne();
		this.instance.runDueTasks();
		assertThatIllegalArgumentException().isThrownBy(() -> discardAll(version));
		assertThat(stored()).hasSize(1);
	}

	@Test
	void pollFindsTheSuccessorsOfADiscardedMessage() {
		send("poison");
		this.jdbc.update("update sm_message set attempts = 9, next_at = ?", TOMORROW.toEpochMilli());
		send("a", "b");
		this.instance.runFor(A_WHILE);
		this.instance.losesNotices = true;
		discardAll(null);
		this.instance.runFor(A_WHILE);
		assertThat(committed()).containsExactly("a", "b");
	}

	@Test
	void statusTellsFailingKeysFromOverdueOnes() {
		send("poison", "a");
		this.instance.runDueTasks();
		this.inbox.send(OTHER_KEY, "overdue");
		this.inbox.schedule(KEY, "later", TOMORROW);
		this.instance.pauseFor(Duration.ofMinutes(1));
		InboxStatus status = this.runtime.status(INBOX);
		assertThat(status.backlog()).isEqualTo(new InboxStatus.Backlog(3, 1, Duration.ofMinutes(1)));
		assertThat(status.failures()).extracting(InboxStatus.Failure::key).containsExactly(KEY);
		assertThat(status.overdue().key()).isEqualTo(OTHER_KEY);
		assertThat(status.laterTimers()).isOne();
	}

	@Test
	void keysMessagesAndTimersAreListedInPages() {
		send("a", "b", "c");
		scheduleOverdue("first", "second");
		PendingMessages page = this.runtime.pending(INBOX, KEY, 1, 1);
		assertThat(page.messages()).extracting(PendingMessages.Row::payload).containsExactly("\"b\"");
		assertThat(page.timers()).extracting(PendingMessages.Row::name).containsExactly("second");
		assertThat(page.messageCount()).isEqualTo(3);
	}

	@Test
	void rowsOfAFormerInboxAreRemovedWithoutThoseOfOthers() {
		send("a", "b");
		this.jdbc.update("update sm_message set inbox = 'former'");
		send("kept");
		assertThat(this.instance.table.bulk().removeSome("former")).isEqualTo(2);
		assertThat(stored()).containsExactly("kept");
	}

	private long discardAll(String version) {
		return this.runtime.retryOrDiscard(INBOX, null, null, true, version);
	}

}
