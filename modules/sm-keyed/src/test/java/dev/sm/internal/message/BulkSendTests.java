package dev.sm.internal.message;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.message.Inbox.Timer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

import org.springframework.dao.DataAccessException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** Many messages or timers in one call. */
class BulkSendTests {

	/** More rows than one statement takes. */
	private static final int MANY = 300;

	@Nested
	class H2 extends Contract {

		H2() {
			super(Dialect.H2);
		}

		@Test
		void manyRowsShareFewStatementsAndOneCommit() {
			assertThat(this.database.stepsOf(() -> sendAll(numbers(MANY)))).containsExactly(Step.WRITE, Step.WRITE,
					Step.COMMIT);
		}

		@Test
		void emptyListsNeedNoStatement() {
			assertThat(this.database.stepsOf(() -> {
				sendAll();
				this.inbox.scheduleAll(List.of());
				this.inbox.unscheduleAll(List.of());
			})).isEmpty();
		}

		@Test
		void nothingIsSentIfALaterStatementFails() {
			this.database.afterNext(Step.WRITE, () -> this.database.refuse("insert"));
			assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> sendAll(numbers(MANY)));
			assertThat(stored()).isEmpty();
			assertThat(this.instance.notices).isEmpty();
		}

		@Test
		void timerStaysAsItWasIfItsRemovalFailsHalfway() {
			this.inbox.schedule(KEY, "kept", TOMORROW);
			this.database.beforeNext("delete", (sql) -> TestDatabase.breakConnection());
			assertThatExceptionOfType(DataAccessException.class)
				.isThrownBy(() -> this.inbox.unscheduleAll(List.of(KEY)));
			assertThat(stored()).containsExactly("kept");
		}

		@Test
		void nothingIsSentIfOneKeyIsInvalid() {
			assertThatIllegalArgumentException()
				.isThrownBy(() -> this.inbox.sendAll(List.of(Map.entry(KEY, "a"), Map.entry("\ud83d", "b"))));
			assertThat(stored()).isEmpty();
		}

		@Test
		void readOnlyTransactionIsRejected() {
			this.instance.transactions.setReadOnly(true);
			assertThatIllegalStateException().isThrownBy(() -> inTransaction(() -> sendAll("a", "b")))
				.withMessageContaining("read-only");
		}

		@Test
		void callAfterARollbackCommitsByItself() {
			rollBackAfter(
					() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
						@Override
						public void afterCompletion(int status) {
							sendAll("a", "b");
						}
					}));
			assertThat(stored()).containsExactly("a", "b");
		}

		@Test
		void callsInAStateChangeWaitForItsOutbox() {
			this.inbox.schedule(OTHER_KEY, "removed", TOMORROW);
			Outbox outbox = new Outbox(null, false);
			outbox.collect(() -> {
				sendAll("a", "b");
				this.inbox.scheduleAll(List.of(new Timer<>(KEY, "timer", TOMORROW)));
				this.inbox.unscheduleAll(List.of(OTHER_KEY));
				return true;
			});
			assertThat(stored()).containsExactly("removed");
			outbox.write();
			assertThat(stored()).containsExactly("timer", "a", "b");
		}

		@Test
		void timerThatItsFailingListenerHasSetAgainOrRemovedIsRetried() {
			duringFirstDeliveryOf("set",
					() -> this.inbox.scheduleAll(List.of(new Timer<>(KEY, "set", "next", TOMORROW))));
			duringFirstDeliveryOf("removed", () -> this.inbox.unscheduleAll(List.of(KEY), "removed"));
			failOnce("set");
			failOnce("removed");
			scheduleOverdue("set", "removed");
			this.instance.runFor(A_WHILE);
			assertThat(delivered()).containsExactlyInAnyOrder("set", "set", "removed", "removed");
		}

	}

	@Nested
	class AsPostgreSql extends Contract {

		AsPostgreSql() {
			super(Dialect.POSTGRESQL);
		}

	}

	@Nested
	class AsMySql extends Contract {

		AsMySql() {
			super(Dialect.MYSQL);
		}

	}

	abstract static class Contract extends InboxTestSupport {

		Contract(Dialect dialect) {
			super(dialect);
		}

		@BeforeEach
		void declareInbox() {
			declare(Kind.AT_LEAST_ONCE);
		}

		@Test
		void messagesKeepTheirOrderAmongSingleOnes() {
			inTransaction(() -> {
				this.inbox.send(KEY, "first");
				sendAll(numbers(MANY));
				this.inbox.send(KEY, "last");
			});
			assertThat(stored()).hasSize(MANY + 2).startsWith("first").containsSequence(numbers(MANY)).endsWith("last");
			assertThat(this.instance.notices).hasSize(1);
		}

		@Test
		void rollbackUndoesEachKindOfCall() {
			this.inbox.schedule(OTHER_KEY, "kept", TOMORROW);
			rollBackAfter(() -> {
				sendAll("a", "b");
				this.inbox.scheduleAll(List.of(new Timer<>(KEY, "timer", TOMORROW)));
				this.inbox.unscheduleAll(List.of(OTHER_KEY));
			});
			assertThat(stored()).containsExactly("kept");
		}

		@Test
		void lastValueOfATimerReplacesTheOthers() {
			this.inbox.schedule(KEY, "stored", TOMORROW);
			this.inbox.scheduleAll(List.of(new Timer<>(KEY, "earlier", TOMORROW), new Timer<>(KEY, "last", TOMORROW),
					new Timer<>(KEY, "name", "named", TOMORROW)));
			assertThat(stored()).containsExactlyInAnyOrder("last", "named");
		}

		@Test
		void removalLeavesOtherNamesAndKeysAndMessages() {
			sendAll("message");
			this.inbox.scheduleAll(List.of(new Timer<>(KEY, "removed", TOMORROW),
					new Timer<>(KEY, "name", "named", TOMORROW), new Timer<>(OTHER_KEY, "other", TOMORROW)));
			this.inbox.unscheduleAll(List.of(KEY, "never set", KEY));
			assertThat(stored()).containsExactlyInAnyOrder("message", "named", "other");
		}

		final void sendAll(String... messages) {
			this.inbox.sendAll(Stream.of(messages).map((message) -> Map.entry(KEY, message)).toList());
		}

	}

}
