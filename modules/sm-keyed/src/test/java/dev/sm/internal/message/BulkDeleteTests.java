package dev.sm.internal.message;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.table.InboxWorkers;
import dev.sm.internal.message.table.StoredMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;

/** On PostgreSQL, one statement deletes the rows of several deliveries. */
class BulkDeleteTests extends InboxTestSupport {

	/** More keys than an inbox has workers, so that some wait. */
	private static final String[] KEYS = numbers(10);

	/** A word that only that statement has. */
	private static final String BULK_DELETE = "ctid";

	BulkDeleteTests() {
		super(Dialect.POSTGRESQL);
	}

	@Test
	void batchDoesNotCommitIfAnotherOwnerHasHandledOneOfItsMessages() {
		declare(Kind.BATCHED);
		duringFirstDeliveryOf("a", () -> deleteRowOf("a"));
		send("a", "b", "c");
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("b", "c");
	}

	@Test
	void timerThatIsReplacedWhileItRunsDoesNotCommit() {
		declare(Kind.TRANSACTIONAL);
		duringFirstDeliveryOf("old", () -> onAnotherThread(() -> this.inbox.schedule(KEY, "new", Instant.EPOCH)));
		this.inbox.schedule(KEY, "old", Instant.EPOCH);
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("new");
	}

	@ParameterizedTest
	@CsvSource({ "1, 0", "1, 1", "0, 2" })
	void waitingKeysBeginWhileAWorkerDeletesItsLastRow(int timers, int messages) {
		declare(Kind.AT_LEAST_ONCE);
		scheduleOverdue(numbers(timers));
		send(numbers(messages));
		Stream.of(KEYS).forEach((key) -> this.inbox.send(key, "other"));
		List<String> deliveredBeforeDelete = new ArrayList<>();
		AtomicReference<InboxWorkers> workers = new AtomicReference<>();
		this.database.beforeNext(BULK_DELETE, (sql) -> {
			deliveredBeforeDelete.addAll(delivered());
			workers.set(this.instance.runtime.workers(INBOX));
		});
		this.instance.runDueTasks();
		assertThat(deliveredBeforeDelete).hasSize(timers + messages).doesNotContain("other");
		assertThat(workers.get().busy()).isEqualTo(workers.get().total());
		assertThat(stored()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource
	void singleMessageWaitsForALockInsteadOfBeingSkipped(Kind kind) {
		declare(kind);
		send("a");
		List<String> statements = this.database.recordStatements();
		this.instance.runDueTasks();
		assertThat(statements).noneMatch((sql) -> sql.contains("skip locked"));
		assertThat(stored()).isEmpty();
	}

	@Test
	void messagesAreNotRedeliveredIfTheirBulkDeleteFails() {
		declare(Kind.AT_LEAST_ONCE);
		Stream.of(KEYS).forEach((key) -> this.inbox.send(key, key));
		this.database.beforeNext(BULK_DELETE, (sql) -> {
			throw new SQLException("the disk is full");
		});
		this.instance.runFor(InboxFixture.POLL_INTERVAL);
		assertThat(delivered()).containsExactly(KEYS);
		assertThat(stored()).isEmpty();
	}

	@Test
	void timerRescheduledByItsListenerIsKeptWhileOtherKeysAreWaiting() {
		declare(Kind.AT_LEAST_ONCE);
		duringFirstDeliveryOf("a", () -> this.inbox.schedule(KEY, "a", "next", TOMORROW));
		scheduleOverdue("a");
		Stream.of(KEYS).forEach((key) -> this.inbox.send(key, key));
		this.instance.runDueTasks();
		assertThat(stored()).containsExactly("next");
	}

	@Test
	void lockedRowSkippedByTheBulkDeleteIsDeletedSeparately() throws SQLException {
		declare(Kind.AT_LEAST_ONCE);
		send("a");
		StoredMessage row = firstRow();
		try (Connection locker = this.database.getConnection()) {
			locker.setAutoCommit(false);
			Statements.execute(locker, 0, "update sm_message set wake_ups = 1", List.of());
			this.database.beforeNext("seq = ? and id = ?", (singleDelete) -> locker.commit());
			this.instance.runtime.inbox(INBOX).deliverer().deliver(row, this.instance.shard, false, () -> true);
		}
		assertThat(stored()).isEmpty();
	}

}
