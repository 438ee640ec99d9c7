package dev.sm.internal.message.table;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.schema.Schema;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.support.JdbcTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;

/** Which rows the statements for a key reach, with MySQL's SQL. */
class MessageTableTests {

	private static final Schema SCHEMA = new Schema("sm_", true);

	private static final String INBOX = "work";

	/** Serves as its own hash. */
	private static final String KEY = "ada";

	private static final FixedShard SHARD = new FixedShard(0, 1);

	private static final FixedShard NEW_SHARD = new FixedShard(1, 2);

	private static final long NOW = 1000;

	private static final long LATER = 2000;

	private static final int NO_LIMIT = 100;

	private final TestDatabase database = new TestDatabase(Dialect.MYSQL, SCHEMA);

	private final MessageTable table = tableOf("orders");

	private final MessageReader reader = this.table.reader();

	@AfterEach
	void close() throws SQLException {
		this.database.close();
	}

	@Test
	void timerThatIsSetAgainKeepsNothingOfItsPredecessor() {
		schedule("timer", NOW);
		this.table.retries().recordFailure(firstRow(), "out of stock", NOW);
		this.table.retries().recordPostponement(firstRow(), NOW);
		Address to = new Address(INBOX, KEY, KEY, NEW_SHARD, "timer");
		NewMessage next = new NewMessage(to, LATER, "next".getBytes(StandardCharsets.UTF_8), "trace", "tenant");
		insert(next);
		List<Map<String, Object>> replaced = allRows();
		this.table.writer().removeTimer(to);
		insert(next);
		assertThat(replaced).usingRecursiveComparison().isEqualTo(allRows());
	}

	@Test
	void cancelInATransactionTellsWhetherThereWasATimerAndLeavesNoRow() {
		schedule("timer", NOW);
		this.table.database().inTransaction(() -> {
			assertThat(this.table.writer().removeTimer(address("timer"))).isTrue();
			assertThat(this.table.writer().removeTimer(address("missing"))).isFalse();
		});
		assertThat(allRows()).isEmpty();
	}

	@Test
	void largeTimerDoesNotGetThePayloadOfItsReplacement() {
		insert(new NewMessage(address("timer"), NOW, new byte[100_000], "", ""));
		StoredMessage replaced = firstRow();
		schedule("timer", LATER);
		assertThat(this.reader.payload(replaced)).isEmpty();
	}

	@Test
	void retryOfAReplacedTimerDoesNotMakeItsReplacementDue() {
		schedule("timer", NOW);
		StoredMessage replaced = firstRow();
		schedule("timer", LATER);
		assertThat(this.table.retries().wakeUp(replaced, NOW)).isFalse();
		assertThat(firstRow().nextAtEpochMillis()).isEqualTo(LATER);
	}

	@Test
	void limitedReadReturnsTheTimersThatAreDueFirst() {
		schedule("failing", 0);
		this.table.retries().recordFailure(firstRow(), "out of stock", NOW);
		schedule("third", 3);
		schedule("first", 1);
		schedule("second", 2);
		assertThat(this.reader.read(INBOX, List.of(KEY), 2, 1, NOW).get(KEY)).extracting(StoredMessage::timer)
			.containsExactly("first", "second");
		assertThat(this.reader.readUnlockedTimers(INBOX, KEY, 2, NOW)).extracting(StoredMessage::timer)
			.containsExactly("first", "second");
	}

	@Test
	void eachReadFindsTheFirstMessageThoughItsSendersClockWasAhead() {
		sendAt(LATER);
		sendAt(NOW);
		assertThat(firstRow().dueAtEpochMillis()).isEqualTo(LATER);
		assertThat(this.reader.findFirstOrLast(INBOX, KEY, false).get(0).dueAtEpochMillis()).isEqualTo(LATER);
		assertThat(this.reader.readAll(INBOX, List.of(KEY), NO_LIMIT).get(KEY).get(0).dueAtEpochMillis())
			.isEqualTo(LATER);
	}

	@Test
	void parkingDoesNotDelayTheRetryOfAMessageThatFailsMeanwhile() {
		sendAt(NOW);
		sendAt(NOW);
		StoredMessage first = firstRow();
		this.database.beforeNext(Step.WRITE, () -> this.table.retries().recordFailure(first, "out of stock", LATER));
		this.table.visibility().park(INBOX, KEY, 0, NOW, NOW, NO_LIMIT);
		assertThat(firstRow().nextAtEpochMillis()).isEqualTo(LATER);
	}

	@Test
	void noReadFindsTheRowsOfAnotherServiceInboxOrKey() {
		insertForeignRows(null);
		insertForeignRows("timer");
		this.database.admin.update("update sm_message set attempts = 1");
		assertThat(this.reader.read(INBOX, List.of(KEY), NO_LIMIT, NO_LIMIT, NOW)).isEmpty();
		assertThat(this.reader.readAll(INBOX, List.of(KEY), NO_LIMIT)).isEmpty();
		assertThat(this.reader.readUnlockedTimers(INBOX, KEY, NO_LIMIT, NOW)).isEmpty();
		assertThat(this.reader.findFirstOrLast(INBOX, KEY, false)).isEmpty();
		assertThat(this.reader.findRetries(INBOX, KEY)).isEmpty();
		assertThat(this.reader.countMessages(INBOX, KEY)).isZero();
	}

	@Test
	void readThatSkipsLockedTimersReturnsNoneBeforeItIsDue() {
		schedule("timer", NOW + 1);
		assertThat(this.reader.readUnlockedTimers(INBOX, KEY, NO_LIMIT, NOW)).isEmpty();
	}

	@Test
	void noWriteChangesATimerOfTheSameNameInAnotherServiceInboxOrKey() {
		insertForeignRows("timer");
		List<Map<String, Object>> foreign = allRows();
		schedule("timer", NOW);
		this.table.retries().setCrashMarker(List.of(firstRow()));
		this.table.visibility().moveTo(NEW_SHARD, INBOX, KEY, List.of(firstRow().seq()));
		this.table.writer().removeTimer(address("timer"));
		assertThat(allRows()).usingRecursiveComparison().isEqualTo(foreign);
	}

	private MessageTable tableOf(String service) {
		JdbcFencedTransactions fence = new JdbcFencedTransactions(List.of(new JdbcTransactionManager(this.database)),
				null, SCHEMA, OtherThread.TIMEOUT);
		return new MessageTable(fence, new DatabaseMonitor(fence, SCHEMA, () -> 0), SCHEMA, service);
	}

	private void insertForeignRows(String timer) {
		tableOf("billing").writer().insert(List.of(message(address(timer), NOW)), 0);
		insert(message(new Address("mail", KEY, KEY, SHARD, timer), NOW));
		insert(message(new Address(INBOX, "bob", "bob", SHARD, timer), NOW));
	}

	private void sendAt(long millis) {
		insert(message(address(null), millis));
	}

	private void schedule(String timer, long dueMillis) {
		insert(message(address(timer), dueMillis));
	}

	private void insert(NewMessage message) {
		this.table.writer().insert(List.of(message), 0);
	}

	private static Address address(String timer) {
		return new Address(INBOX, KEY, KEY, SHARD, timer);
	}

	private static NewMessage message(Address to, long dueMillis) {
		return new NewMessage(to, dueMillis, new byte[1], "", "");
	}

	private StoredMessage firstRow() {
		return this.reader.read(INBOX, List.of(KEY), 1, 1, LATER).get(KEY).get(0);
	}

	private List<Map<String, Object>> allRows() {
		return this.database.admin.queryForList("select * from sm_message order by id");
	}

}
