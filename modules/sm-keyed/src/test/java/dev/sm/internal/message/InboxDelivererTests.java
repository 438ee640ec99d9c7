package dev.sm.internal.message;

import java.sql.SQLException;
import java.util.List;

import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.table.StoredMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

/** What one delivery commits, and what becomes of its row. */
class InboxDelivererTests extends InboxTestSupport {

	/** Too large to be read together with its row. */
	private static final String LARGE = "x".repeat(70_000);

	@Test
	void secondDeliveryOfAMessageIsRolledBack() {
		declare(Kind.TRANSACTIONAL);
		send("a");
		StoredMessage row = firstRow();
		assertThat(deliver(row)).isTrue();
		assertThat(deliver(row)).isFalse();
		assertThat(committed()).containsExactly("a");
	}

	@Test
	void workIsRolledBackIfItsMessageCannotBeDeleted() {
		declare(Kind.TRANSACTIONAL);
		send("a");
		this.database.refuse("delete");
		assertThat(deliver(firstRow())).isFalse();
		assertThat(committed()).isEmpty();
		assertThat(stored()).containsExactly("a");
	}

	@ParameterizedTest
	@CsvSource({ "25P02, has caught the failure of a statement", "XX000, SQLException" })
	void failedDeleteIsAttributedToTheListenerOnlyIfTheTransactionWasAborted(String sqlState, String error) {
		declare(Kind.TRANSACTIONAL);
		send("a");
		this.database.beforeNext("delete", (sql) -> {
			throw new SQLException("refused", sqlState);
		});
		assertThat(deliver(firstRow())).isFalse();
		assertThat(this.inbox.status(KEY).lastError()).contains(error);
	}

	@ParameterizedTest
	@EnumSource
	void messageIsKeptIfItsListenerReturnsAfterTheShardWasLost(Kind kind) {
		declare(kind);
		duringFirstDeliveryOf("a", this.instance.shard::lose);
		send("a");
		assertThat(deliver(firstRow())).isFalse();
		assertThat(stored()).containsExactly("a");
		assertThat(firstRow().attempts()).isZero();
	}

	/** After a failover, the database may give out a sequence number a second time. */
	@ParameterizedTest
	@EnumSource(names = { "TRANSACTIONAL", "BATCHED" })
	void newMessageThatReusesTheSequenceNumberOfALostMessageIsStillDelivered(Kind kind) {
		declare(kind);
		duringFirstDeliveryOf("lost", () -> this.database.admin
			.update("update sm_message set id = 'new', payload = '\"new\"' where seq = 2"));
		send("a", "lost");
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("a", "new");
	}

	@Test
	void earlierMessageFromAnOverlappingTransactionDoesNotRollBackTheListener() {
		declare(Kind.TRANSACTIONAL);
		inTransaction(() -> {
			send("began first");
			onAnotherThread(() -> send("committed first"));
		});
		assertThat(deliver(stale(lastRow()))).isTrue();
	}

	@Test
	void largeMessageIsReadJustBeforeItsDelivery() {
		declare(Kind.AT_LEAST_ONCE);
		send(LARGE);
		assertThat(firstRow().payload()).isNull();
		deliver(firstRow());
		assertThat(delivered()).containsExactly(LARGE);
	}

	@Test
	void largeMessageIsNotDeliveredIfItsRowWasDeleted() {
		declare(Kind.AT_LEAST_ONCE);
		send(LARGE, "next");
		StoredMessage row = firstRow();
		deleteRowOf(LARGE);
		assertThat(deliver(row)).isFalse();
		assertThat(delivered()).isEmpty();
	}

	@Test
	void errorOfAnInterruptedListenerIsRecordedAsAFailure() {
		declare(Kind.AT_LEAST_ONCE);
		duringEachDelivery((delivery) -> {
			Thread.currentThread().interrupt();
			throw new StackOverflowError();
		});
		send("a");
		deliver(firstRow());
		assertThat(Thread.interrupted()).isFalse();
		assertThat(this.inbox.status(KEY).lastError()).isEqualTo("java.lang.StackOverflowError");
	}

	@ParameterizedTest
	@ValueSource(strings = { "succeeds", "fails", "is superseded" })
	void keyTrafficRecordsTheRunTimeOfADeliveryRegardlessOfItsOutcome(String ending) {
		declare(Kind.TRANSACTIONAL);
		failAlways("fails");
		duringFirstDeliveryOf("is superseded", () -> deleteRowOf(ending));
		send(ending);
		long start = System.nanoTime();
		deliver(firstRow());
		double elapsedMillis = (System.nanoTime() - start) / 1e6;
		assertThat(this.instance.traffic.report().keys().get(0).runSum()).isBetween(0.0, elapsedMillis);
	}

	@Test
	void keyTrafficRecordsHowLateAMessageWasDelivered() {
		declare(Kind.TRANSACTIONAL);
		this.instance.pauseFor(A_WHILE);
		send("a");
		this.instance.pauseFor(A_MOMENT);
		deliver(firstRow());
		assertThat(KeyTraffic.summarize(List.of(this.instance.traffic.report())).busiest())
			.extracting(KeyTraffic.BusyKey::key, KeyTraffic.BusyKey::waitMillis)
			.containsExactly(tuple(KEY, (double) A_MOMENT.toMillis()));
	}

}
