package dev.sm.internal.message;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.table.FixedShard;
import dev.sm.internal.message.table.StoredMessage;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.message.RetryLaterException;
import org.junit.jupiter.api.AfterEach;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.Assert;

/**
 * Base class for tests of one inbox. Its listener writes each message to a table, and
 * then does what the test has asked for.
 */
abstract class InboxTestSupport {

	static final String INBOX = "work";

	static final String KEY = "ada";

	static final String OTHER_KEY = "bob";

	/** Long enough for a poll that was asked for, and too short for a regular one. */
	static final Duration A_MOMENT = Duration.ofMillis(100);

	/** Long enough for regular polls and the first retries. */
	static final Duration A_WHILE = Duration.ofSeconds(5);

	static final Instant TOMORROW = Instant.EPOCH.plus(Duration.ofDays(1));

	/** Rows that were read so long ago may come from another server. */
	private static final Duration STALE = Duration.ofMillis(200);

	final TestDatabase database;

	final InboxFixture instance;

	/** Joins the transaction of its thread. */
	final JdbcTemplate jdbc;

	final List<Delivery<String>> deliveries = new ArrayList<>();

	/** The virtual time of each delivery, in milliseconds. */
	final List<Long> deliveryTimes = new ArrayList<>();

	/** The messages of each call of the listener. */
	final List<List<String>> calls = new ArrayList<>();

	Inbox<String> inbox;

	private final List<Consumer<Delivery<String>>> actions = new ArrayList<>();

	InboxTestSupport() {
		this(Dialect.H2);
	}

	InboxTestSupport(Dialect dialect) {
		this.database = new TestDatabase(dialect, InboxFixture.SCHEMA);
		this.instance = new InboxFixture(this.database);
		this.jdbc = new JdbcTemplate(this.database);
		this.jdbc.execute("create table work (id int generated always as identity, message varchar)");
	}

	@AfterEach
	void closeDatabase() throws SQLException {
		this.database.close();
	}

	/** Declares the inbox, and runs its first poll. */
	void declare(Kind kind) {
		Inboxes inboxes = this.instance.inboxes;
		this.inbox = switch (kind) {
			case AT_LEAST_ONCE -> inboxes.atLeastOnce(INBOX, String.class, this::handle);
			case TRANSACTIONAL -> inboxes.transactional(INBOX, String.class, this::handle);
			case BATCHED -> inboxes.batched(INBOX, String.class, this::handleAll);
		};
		this.instance.runDueTasks();
	}

	void handle(Delivery<String> delivery) {
		handleAll(List.of(delivery));
	}

	private void handleAll(List<Delivery<String>> batch) {
		this.calls.add(batch.stream().map(Delivery::message).toList());
		for (Delivery<String> delivery : batch) {
			this.deliveries.add(delivery);
			this.deliveryTimes.add(this.instance.now().toEpochMilli());
			this.jdbc.update("insert into work (message) values (?)", delivery.message());
			this.actions.forEach((action) -> action.accept(delivery));
		}
	}

	void duringEachDelivery(Consumer<Delivery<String>> action) {
		this.actions.add(action);
	}

	void duringFirstDeliveryOf(String message, Runnable action) {
		AtomicBoolean first = new AtomicBoolean(true);
		duringEachDelivery((delivery) -> {
			if (delivery.message().equals(message) && first.getAndSet(false)) {
				action.run();
			}
		});
	}

	void failAlways(String message) {
		duringEachDelivery((delivery) -> Assert.state(!delivery.message().equals(message), "out of stock"));
	}

	void failOnce(String message) {
		duringFirstDeliveryOf(message, () -> {
			throw new IllegalStateException("out of stock");
		});
	}

	void postponeOnce(String message, Duration delay) {
		duringFirstDeliveryOf(message, () -> {
			throw new RetryLaterException(delay);
		});
	}

	/** Sends to {@link #KEY} in one transaction, so that the owner gets one notice. */
	void send(String... messages) {
		inTransaction(() -> Stream.of(messages).forEach((message) -> this.inbox.send(KEY, message)));
	}

	/** Sets a timer of {@link #KEY} whose message is its name. */
	void schedule(String name, long dueMillis) {
		this.inbox.schedule(KEY, name, name, Instant.ofEpochMilli(dueMillis));
	}

	/** Sets timers that have come due in the given order. The owner gets one notice. */
	void scheduleOverdue(String... names) {
		for (int i = 0; i < names.length; i++) {
			this.instance.losesNotices = i < names.length - 1;
			schedule(names[i], i - names.length);
		}
	}

	static String[] numbers(int count) {
		return IntStream.range(0, count).mapToObj(Integer::toString).toArray(String[]::new);
	}

	static String keyOfShard(int id, int count) {
		return Stream.of(numbers(100)).filter((key) -> FixedShard.of(key, count).id() == id).findFirst().orElseThrow();
	}

	void inTransaction(Runnable work) {
		this.instance.transactions.executeWithoutResult((status) -> work.run());
	}

	void rollBackAfter(Runnable work) {
		this.instance.transactions.executeWithoutResult((status) -> {
			work.run();
			status.setRollbackOnly();
		});
	}

	/** Runs work outside this thread's transaction and delivery, and waits for it. */
	static void onAnotherThread(Runnable work) {
		CompletableFuture.runAsync(work, (task) -> new Thread(task).start()).orTimeout(30, TimeUnit.SECONDS).join();
	}

	static StoredMessage stale(StoredMessage row) {
		return new StoredMessage(row.inbox(), row.hash(), row.seq(), row.id(), row.key(), row.timer(),
				row.dueAtEpochMillis(), row.nextAtEpochMillis(), row.attempts(), row.postponed(), row.wakeUps(),
				row.payload(), row.headers(), row.context(), row.error(), row.readAtNanos() - STALE.toNanos());
	}

	/** Deletes a row, as another owner does that has handled it. */
	void deleteRowOf(String message) {
		this.database.admin.update("delete from sm_message where utf8tostring(payload) = ?", '"' + message + '"');
	}

	StoredMessage firstRow() {
		return this.instance.table.reader().findFirstOrLast(INBOX, RowHash.of(KEY), false).get(0);
	}

	StoredMessage lastRow() {
		return this.instance.table.reader().findFirstOrLast(INBOX, RowHash.of(KEY), true).get(0);
	}

	/** Delivers a row without the dispatcher, and returns whether it was handled. */
	boolean deliver(StoredMessage row) {
		return this.instance.runtime.inbox(INBOX).deliverer().deliver(row, this.instance.shard, false, () -> false);
	}

	/** Returns the messages that the listener has got, including repeated ones. */
	List<String> delivered() {
		return this.deliveries.stream().map(Delivery::message).toList();
	}

	List<Integer> attempts() {
		return this.deliveries.stream().map(Delivery::attempt).toList();
	}

	/** Returns the messages for which the listener's write has committed. */
	List<String> committed() {
		return this.database.admin.queryForList("select message from work order by id", String.class);
	}

	/** Returns the timers and then the messages that wait in the table. */
	List<String> stored() {
		return this.database.admin
			.queryForList("select trim('\"' from utf8tostring(payload)) from sm_message order by seq", String.class);
	}

}
