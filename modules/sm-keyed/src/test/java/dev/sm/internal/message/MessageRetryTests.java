package dev.sm.internal.message;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletionException;

import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.message.RetryLaterException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;

/** Messages whose listener fails or postpones them, or whose outcome cannot be stored. */
class MessageRetryTests extends InboxTestSupport {

	private static final Duration A_DAY = Duration.ofDays(1);

	@ParameterizedTest
	@EnumSource(names = { "TRANSACTIONAL", "BATCHED" })
	void failingMessageBlocksOnlyItsKeyUntilARetrySucceeds(Kind kind) {
		declare(kind);
		duringEachDelivery(
				(delivery) -> Assert.state(!delivery.message().equals("a") || delivery.attempt() > 2, "busy"));
		send("a", "b", "c");
		this.inbox.send(OTHER_KEY, "other");
		// the two retries wait for one and two seconds
		this.instance.runFor(Duration.ofSeconds(3).minusMillis(1));
		assertThat(committed()).containsExactly("other");
		this.instance.runFor(Duration.ofMillis(1));
		assertThat(committed()).containsExactly("other", "a", "b", "c");
	}

	@Test
	void failingMessageIsNotOvertakenByABacklogLargerThanTheReadLimit() {
		declare(Kind.TRANSACTIONAL);
		failAlways("poison");
		send("poison");
		this.instance.runDueTasks();
		send(numbers(110));
		this.instance.runFor(A_MOMENT);
		assertThat(delivered()).containsExactly("poison");
	}

	@Test
	void backoffDoublesUpToFiveMinutes() {
		declare(Kind.AT_LEAST_ONCE);
		failAlways("poison");
		send("poison");
		for (int seconds : List.of(1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300)) {
			this.instance.runDueTasks();
			assertThat(this.inbox.status(KEY).nextAttempt()).isEqualTo(this.instance.now().plusSeconds(seconds));
			this.instance.pauseFor(Duration.ofSeconds(seconds));
		}
	}

	@Test
	void postponedMessageStaysFirstAndDoesNotCountAsAnAttempt() {
		declare(Kind.AT_LEAST_ONCE);
		duringFirstDeliveryOf("a", () -> {
			throw new CompletionException(new RetryLaterException(Duration.ofMillis(200)));
		});
		send("a", "b");
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("a", "a", "b");
		assertThat(this.deliveryTimes).containsExactly(0L, 200L, 200L);
		assertThat(attempts()).containsOnly(1);
	}

	@ParameterizedTest
	@CsvSource({ "200, 200", "-1000, 20" })
	void postponedTimerFiresAfterItsDelayButNeverImmediately(long delayMillis, long expectedMillis) {
		declare(Kind.TRANSACTIONAL);
		postponeOnce("a", Duration.ofMillis(delayMillis));
		scheduleOverdue("a");
		this.instance.runFor(A_WHILE);
		assertThat(this.deliveryTimes).containsExactly(0L, expectedMillis);
	}

	@Test
	void messagePostponedForeverWaitsUntilRetryNowIsCalled() {
		declare(Kind.TRANSACTIONAL);
		assertThat(this.inbox.retryNow(KEY)).isFalse();
		postponeOnce("a", ChronoUnit.FOREVER.getDuration());
		send("a", "b");
		this.instance.runFor(A_WHILE);
		assertThat(this.inbox.status(KEY).waiting()).isEqualTo(2);
		assertThat(this.inbox.retryNow(KEY)).isTrue();
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("a", "b");
	}

	@Test
	void retryNowFiresAPostponedTimerButNotATimerThatIsNotDue() {
		declare(Kind.TRANSACTIONAL);
		postponeOnce("a", A_DAY);
		scheduleOverdue("a");
		this.inbox.schedule(KEY, "later", TOMORROW);
		this.instance.runDueTasks();
		this.inbox.retryNow(KEY);
		this.instance.runFor(A_WHILE);
		assertThat(committed()).containsExactly("a");
	}

	@Test
	void retryRequestedWhileTheListenerRunsIsNotLost() {
		declare(Kind.TRANSACTIONAL);
		duringFirstDeliveryOf("a", () -> onAnotherThread(() -> this.inbox.retryNow(KEY)));
		postponeOnce("a", A_DAY);
		send("a", "b");
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("a", "b");
	}

	@Test
	void retryNowInATransactionAlsoRetriesAMessagePostponedBeforeTheCommit() {
		declare(Kind.TRANSACTIONAL);
		postponeOnce("a", A_DAY);
		inTransaction(() -> {
			this.inbox.retryNow(KEY);
			onAnotherThread(() -> {
				send("a");
				this.instance.runDueTasks();
			});
		});
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("a");
	}

	@Test
	void nextOwnerFindsTheBacklogOfAPostponedKeyAfterRetryNow() {
		declare(Kind.TRANSACTIONAL);
		postponeOnce("a", A_DAY);
		duringFirstDeliveryOf("b", this.instance.shard::lose);
		send("a", "b", "c");
		this.instance.runFor(A_WHILE);
		this.inbox.retryNow(KEY);
		this.instance.runDueTasks();
		this.instance.addShard();
		this.instance.runFor(A_MOMENT);
		assertThat(committed()).containsExactly("a", "b", "c");
	}

	@Test
	void statusOmitsTheMessageOfADatabaseError() {
		declare(Kind.TRANSACTIONAL);
		duringEachDelivery((delivery) -> this.jdbc.execute("select cast('secret' as boolean)"));
		send("a");
		this.instance.runDueTasks();
		assertThat(this.inbox.status(KEY).lastError()).contains("Exception").doesNotContain("secret");
	}

	@Test
	void storedErrorIsShortAndHasNoNulCharacter() {
		declare(Kind.TRANSACTIONAL);
		duringEachDelivery((delivery) -> {
			throw new IllegalStateException("a\0".repeat(1000));
		});
		send("a");
		this.instance.runDueTasks();
		assertThat(firstRow().error()).hasSize(1000).doesNotContain("\0");
	}

	@Test
	void handledMessageIsNotRedeliveredWhileTheDatabaseRejectsTheDelete() {
		declare(Kind.AT_LEAST_ONCE);
		send("a", "b");
		this.database.refuse("delete");
		this.instance.runFor(A_WHILE);
		this.inbox.send(OTHER_KEY, "other");
		this.instance.runDueTasks();
		this.database.acceptAll();
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("a", "other", "b");
		assertThat(stored()).isEmpty();
	}

	@Test
	void handledMessageIsNotRedeliveredIfTheDeleteThrowsAnError() {
		declare(Kind.AT_LEAST_ONCE);
		send("a");
		this.database.beforeNext("delete", (sql) -> {
			throw new StackOverflowError();
		});
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("a");
		assertThat(stored()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource
	void failedMessageIsNotRetriedUntilItsFailureIsStored(Kind kind) {
		declare(kind);
		failOnce("a");
		assertThatTheKeyWaitsWhileWritesAreRefused();
	}

	@Test
	void postponedMessageIsNotRetriedUntilItsDelayIsStored() {
		declare(Kind.TRANSACTIONAL);
		postponeOnce("a", A_MOMENT);
		assertThatTheKeyWaitsWhileWritesAreRefused();
	}

	@Test
	void inboxCountsAsStalledFromTheSecondFailedWriteUntilTheWriteSucceeds() {
		declare(Kind.AT_LEAST_ONCE);
		send("a");
		this.database.refuse("delete");
		this.instance.runDueTasks();
		assertThat(this.instance.runtime.stalledInboxes()).isEmpty();
		this.instance.runFor(A_WHILE);
		assertThat(this.instance.runtime.stalledInboxes()).containsEntry(INBOX,
				"java.sql.SQLException: the disk is full");
		this.database.acceptAll();
		this.instance.runFor(A_WHILE);
		assertThat(this.instance.runtime.stalledInboxes()).isEmpty();
	}

	private void assertThatTheKeyWaitsWhileWritesAreRefused() {
		send("a", "b");
		this.database.refuse("update", "delete");
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("a");
		this.database.acceptAll();
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("a", "a", "b");
	}

}
