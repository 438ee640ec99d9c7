package dev.sm.internal.state.durable;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.OpenResults.OpenResult;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.UndeliveredInbox;
import dev.sm.message.Inbox;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Durable updates that send messages, or that meet a fault between two statements. */
class WriteThroughTests {

	private final TestDatabase database = new TestDatabase(Dialect.H2, Owner.SCHEMA);

	private final Owner owner = new Owner(this.database, 1, Owner.LARGE_CACHE);

	private final KeyedState<String> texts = this.owner.durable("texts", String.class);

	private final Inbox<String> mails = UndeliveredInbox.of(this.owner);

	@BeforeEach
	void storeAValue() {
		this.texts.update("key", (none) -> "a");
	}

	@AfterEach
	void close() throws SQLException {
		this.database.close();
	}

	@ParameterizedTest
	@EnumSource
	void messageCommitsWithTheNewValue(Caller caller) {
		assertThat(this.database.stepsOf(() -> runAs(caller, this::appendAndSend))).containsOnlyOnce(Step.COMMIT);
		assertStored("ab", 1);
	}

	@ParameterizedTest
	@EnumSource
	void failedCommitLeavesNeitherValueNorMessage(Caller caller) {
		this.database.failNext(Step.COMMIT);
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> runAs(caller, this::appendAndSend));
		assertStored("a", 0);
	}

	@Test
	void rowThatTheNextOwnerHasChangedIsReportedAsTheLossOfTheShard() {
		this.owner.fence.raise(new LosableShard("0", 2), List::of);
		correctBySql();
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> this.texts.update("key", (a) -> "b"));
	}

	@Test
	void updateOfAnExpiredRowThatIsDeletedMeanwhileInsertsOutsideItsFailedTransaction() {
		KeyedState<String> visits = expiredVisit();
		List<String> statements = this.database.recordStatements();
		this.database.afterNext(Step.READ, this::deleteVisits);
		visits.update("key", (none) -> "second");
		assertThat(visits.scan()).containsExactly(Map.entry("key", "second"));
		// Only an auto-committed statement checks the epoch itself.
		assertThat(statements).filteredOn((sql) -> sql.startsWith("insert"))
			.singleElement()
			.asString()
			.contains("epoch");
	}

	@Test
	void updateOfAnExpiredRowThatWasDeletedEarlierNeedsNoRetry() {
		KeyedState<String> visits = expiredVisit();
		deleteVisits();
		assertThat(this.database.stepsOf(() -> visits.update("key", (none) -> "second"))).containsExactly(Step.READ,
				Step.WRITE);
	}

	private KeyedState<String> expiredVisit() {
		KeyedState<String> visits = this.owner
			.atTheShard(this.owner.states.durable("visits", String.class, Duration.ofMillis(1)));
		visits.update("key", (none) -> "first");
		this.owner.advance(Duration.ofMillis(1));
		return visits;
	}

	private void deleteVisits() {
		this.database.admin.update("delete from durable_keyed_state where state = 'visits'");
	}

	@Test
	void updateRestoresADeletedEpochRow() {
		this.database.admin.update("delete from durable_shard_epoch");
		this.texts.update("key", (a) -> "b");
		assertStored("b", 0);
		assertThat(this.database.stepsOf(() -> this.texts.update("key", (b) -> "c"))).containsExactly(Step.WRITE);
	}

	@Test
	void formerOwnerCommitsNeitherValueNorMessage() {
		this.owner.fence.raise(new LosableShard("0", 2), List::of);
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(this::appendAndSend);
		assertStored("a", 0);
	}

	@ParameterizedTest
	@EnumSource
	void messageThatWasMadeFromAStaleValueIsNotSent(Caller caller) {
		correctBySql();
		assertThatExceptionOfType(OptimisticLockingFailureException.class)
			.isThrownBy(() -> runAs(caller, () -> this.texts.invoke("key", (entry) -> send(entry.getValue()))));
		assertStored("A", 0);
	}

	/** PostgreSQL would wait for the lock of a row or a timer without any limit. */
	@Test
	void retryOfAGroupsWriteLimitsItsWaitsForLocks() throws SQLException {
		try (TestDatabase postgreSql = new TestDatabase(Dialect.POSTGRESQL, Owner.SCHEMA)) {
			Owner owner = new Owner(postgreSql, 1, Owner.LARGE_CACHE);
			KeyedState<String> texts = owner.durable("texts", String.class);
			Inbox<String> mails = UndeliveredInbox.of(owner);
			texts.update("key", (none) -> "a");
			postgreSql.beforeNext("skip locked", (group) -> {
				throw new SQLException("the lock is not available", "55P03");
			});
			texts.update("key", (a) -> {
				mails.schedule("key", "timer", Instant.EPOCH);
				return "b";
			});
			assertThat(postgreSql.timeoutSecondsOf("set version = ?")).containsExactly(30);
			assertThat(postgreSql.timeoutSecondsOf("timer_name")).containsExactly(30);
		}
	}

	@Test
	void changeMaySendAMessageForAKeyWithoutAValue() {
		this.texts.invoke("absent", (entry) -> send("nothing here"));
		assertStored("a", 1);
	}

	@Test
	void listenerSeesTheNewValueBeforeTheCommitReturnsToTheSender() {
		this.database.afterNext(Step.COMMIT,
				() -> OtherThread.run(() -> assertThat(this.texts.get("key")).isEqualTo("ab")));
		appendAndSend();
	}

	@Test
	void unacknowledgedWriteCannotCommitAfterTheKeyWasRead() {
		KeyedState<String> delayed = new Owner(this.database, 1, Owner.LARGE_CACHE).durable("texts", String.class);
		delayed.get("key");
		this.database.failNext(Step.WRITE);
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> append("b"));
		assertThat(this.texts.get("key")).isEqualTo("a");
		// The second instance sends the statement that the network has held back.
		assertThatExceptionOfType(OptimisticLockingFailureException.class)
			.isThrownBy(() -> delayed.update("key", (old) -> old + "b"));
	}

	@Test
	void updateAfterAnUnacknowledgedWriteLocksTheRowAndUsesTheStoredValue() {
		this.database.loseAnswerToNext(Step.WRITE);
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> append("b"));
		assertThat(this.database.stepsOf(() -> append("c"))).startsWith(Step.WRITE).endsWith(Step.COMMIT);
		assertStored("abc", 0);
	}

	@ParameterizedTest
	@EnumSource
	void updateWaitsForATransactionThatHasWrittenItsKey(Caller caller) {
		runAs(Caller.IN_A_TRANSACTION, () -> {
			append("b");
			this.database.startBlocked(() -> runAs(caller, () -> append("c")));
		});
		this.database.finishBlocked();
		assertStored("abc", 0);
	}

	@Test
	void transactionWaitsForTheRunningChangeOfItsKey() {
		Future<String> transaction = this.texts.invoke("key", (entry) -> {
			entry.setValue("ab");
			return OtherThread.startWaiting(() -> this.owner.transactions.execute((status) -> append("c")));
		});
		assertThat(transaction).succeedsWithin(OtherThread.TIMEOUT).isEqualTo("abc");
	}

	@Test
	void updateDoesNotJoinAGroupWhoseWriteHasBegun() {
		BlockingQueue<Future<String>> waiting = new LinkedBlockingQueue<>();
		this.database.beforeNext(Step.WRITE, () -> {
			waiting.add(OtherThread.startWaiting(() -> append("c")));
			this.database.beforeNext(Step.WRITE, () -> waiting.add(OtherThread.startWaiting(() -> append("d"))));
		});
		append("b");
		assertThat(waiting.remove()).succeedsWithin(OtherThread.TIMEOUT);
		assertThat(waiting.remove()).succeedsWithin(OtherThread.TIMEOUT);
		assertStored("abcd", 0);
	}

	@Test
	void valueOfTheTransactionThatLocksTheRowLastIsCachedForTheNextTransaction() {
		this.owner.runtime.reload("orders", "texts");
		this.database.beforeNext(Step.WRITE,
				() -> OtherThread.run(() -> runAs(Caller.IN_A_TRANSACTION, () -> append("b"))));
		runAs(Caller.IN_A_TRANSACTION, () -> append("c"));
		runAs(Caller.IN_A_TRANSACTION,
				() -> assertThat(this.database.stepsOf(() -> append("d"))).containsExactly(Step.WRITE));
		assertStored("abcd", 0);
	}

	@Test
	void updateAfterARollbackToASavepointStartsFromTheStoredValue() {
		this.owner.transactions.executeWithoutResult((status) -> {
			Object savepoint = status.createSavepoint();
			append("b");
			status.rollbackToSavepoint(savepoint);
		});
		runAs(Caller.IN_A_TRANSACTION, () -> append("c"));
		assertStored("ac", 0);
	}

	@Test
	void transactionWithoutASnapshotReadsFromMemory() {
		runAs(Caller.IN_A_TRANSACTION, () -> assertThat(this.database.stepsOf(() -> this.texts.get("key"))).isEmpty());
	}

	@Test
	void valueIsNotCachedWhileTheFormerOwnerCanStillChangeIt() {
		Owner next = new Owner(this.database, 2, Owner.LARGE_CACHE);
		KeyedState<String> nextTexts = next.durable("texts", String.class);
		next.transactions.executeWithoutResult((status) -> nextTexts.get("key"));
		append("b");
		assertThat(nextTexts.get("key")).isEqualTo("ab");
	}

	@Test
	void valueIsNotReturnedIfTheShardIsLostDuringTheRead() {
		this.database.afterNext(Step.READ, this.owner.shard::lose);
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> this.texts.get("uncached"));
	}

	@Test
	void valueIsNotWrittenIfTheShardIsLostDuringTheChange() {
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> this.texts.update("key", (old) -> {
			this.owner.shard.lose();
			return "late";
		}));
		assertStored("a", 0);
	}

	@ParameterizedTest
	@EnumSource
	void conflictAfterTheLossOfTheShardIsReportedAsThatLoss(Caller caller) {
		correctBySql();
		this.database.beforeNext(Step.WRITE, this.owner.shard::lose);
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> runAs(caller, this::appendAndSend));
	}

	@Test
	void transactionThatTimesOutDuringTheChangeWritesNothing() {
		assertThatExceptionOfType(TransactionTimedOutException.class)
			.isThrownBy(() -> runAs(Caller.IN_A_TRANSACTION, () -> this.texts.update("key", (old) -> {
				this.owner.fence.transactions().current().holder().setTimeoutInSeconds(-1);
				return "late";
			})));
		assertStored("a", 0);
	}

	@ParameterizedTest
	@EnumSource
	void updateSucceedsAfterTheCleanupHasDeletedTheExpiredRow(Caller caller) {
		Duration timeToLive = Duration.ofHours(1);
		KeyedState<String> sessions = this.owner
			.atTheShard(this.owner.states.durable("sessions", String.class, timeToLive));
		sessions.update("key", (none) -> "first");
		this.owner.advance(timeToLive);
		this.owner.runPeriodicTasks();
		runAs(caller, () -> sessions.update("key", (none) -> "second"));
		assertThat(sessions.scan()).containsExactly(Map.entry("key", "second"));
	}

	@Test
	void liveObjectIsDiscardedWhenItsWriteFails() {
		KeyedObjects<Object> objects = this.owner.live("objects", (key) -> new Object(), Duration.ofDays(1));
		Object first = objects.invoke("key", Function.identity());
		append("b");
		assertThat(objects.invoke("key", first::equals)).isTrue();
		this.database.failNext(Step.WRITE);
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> append("c"));
		assertThat(objects.invoke("key", first::equals)).isFalse();
	}

	@Test
	void liveObjectIsDiscardedWhenASecondConsecutiveWriteFails() {
		this.database.failNext(Step.WRITE);
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> append("b"));
		KeyedObjects<AtomicInteger> counter = counterAtOne("counters");
		// The key is in doubt now, so sm begins a transaction for this update.
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.texts.update("key", (old) -> {
			this.database.failNext(Step.WRITE);
			return old + "c";
		}));
		assertThat(increment(counter)).isOne();
	}

	@Test
	void rollbackDiscardsOnlyTheObjectsThatItsTransactionHasUsed() {
		KeyedObjects<AtomicInteger> usedBefore = counterAtOne("before");
		KeyedObjects<AtomicInteger> usedAfter = counterAtOne("after");
		KeyedObjects<AtomicInteger> cart = counterAtOne("carts");
		rollBack(() -> {
			increment(usedBefore);
			append("b");
			increment(usedAfter);
			counterAtOne("made");
			OtherThread.run(() -> increment(cart));
		});
		assertThat(increment(usedBefore)).isOne();
		assertThat(increment(usedAfter)).isOne();
		assertThat(increment(cart)).isEqualTo(3);
	}

	@Test
	void liveObjectDoesNotOverwriteAManualCorrectionAfterARollbackToALaterSavepoint() {
		KeyedObjects<AtomicReference<String>> copies = this.owner.live("copies",
				(key) -> new AtomicReference<>(this.texts.get(key)), Duration.ofDays(1));
		copies.invoke("key", AtomicReference::get);
		this.owner.advance(Duration.ofMillis(1));
		this.owner.transactions.executeWithoutResult((status) -> {
			String written = append("b");
			status.rollbackToSavepoint(status.createSavepoint());
			copies.invoke("key", (copy) -> copy.getAndSet(written));
		});
		correctBySql();
		assertThatExceptionOfType(OptimisticLockingFailureException.class)
			.isThrownBy(() -> copies.invoke("key", (copy) -> this.texts.update("key", (old) -> copy.get())));
		assertStored("A", 0);
	}

	@Test
	void rolledBackInsertIsNotMistakenForAManualCorrection() {
		KeyedObjects<AtomicInteger> cart = counterAtOne("carts");
		KeyedState<Integer> points = this.owner.durable("points", Integer.class);
		rollBack(() -> points.update("key", (none) -> 1));
		points.update("key", (none) -> 1);
		assertThat(increment(cart)).isEqualTo(2);
	}

	@Test
	void objectThatOutlivesARollbackDoesNotOverwriteALaterCorrection() {
		KeyedObjects<String> copies = this.owner.live("copies", this.texts::get, Duration.ofDays(1));
		copies.invoke("key", String::length);
		this.owner.advance(Duration.ofMillis(1));
		rollBack(() -> {
			append("b");
			append("c");
		});
		correctBySql();
		assertThatExceptionOfType(OptimisticLockingFailureException.class)
			.isThrownBy(() -> copies.invoke("key", (copy) -> this.texts.update("key", (old) -> copy)));
		assertStored("A", 0);
	}

	@Test
	void liveObjectIsRecreatedAfterAnUnacknowledgedCommit() {
		KeyedObjects<String> copies = this.owner.live("copies", this.texts::get, Duration.ofDays(1));
		copies.invoke("key", String::length);
		this.database.loseAnswerToNext(Step.COMMIT);
		assertThatExceptionOfType(DataAccessException.class)
			.isThrownBy(() -> runAs(Caller.IN_A_TRANSACTION, () -> append("b")));
		assertThat(copies.invoke("key", String::toString)).isEqualTo("ab");
	}

	@Test
	void unusedLiveObjectIsKeptIfAnEntityFlushFailsBeforeTheCommit() {
		KeyedObjects<AtomicInteger> cart = counterAtOne("carts");
		TransactionSynchronization entities = new TransactionSynchronization() {

			@Override
			public void flush() {
				throw new OptimisticLockingFailureException("an entity has another version");
			}

		};
		assertThatExceptionOfType(OptimisticLockingFailureException.class)
			.isThrownBy(() -> runAs(Caller.IN_A_TRANSACTION, () -> {
				TransactionSynchronizationManager.registerSynchronization(entities);
				append("b");
			}));
		append("c");
		assertStored("ac", 0);
		assertThat(increment(cart)).isEqualTo(2);
	}

	@Test
	void rollbackInsideAnActionDiscardsItsObject() {
		KeyedObjects<AtomicInteger> room = counterAtOne("rooms");
		room.invoke("key", (counter) -> {
			rollBack(() -> append("b"));
			return null;
		});
		assertThat(increment(room)).isOne();
	}

	@Test
	void allLiveObjectsOfAKeyAreClosedIfARollbackAbortsItsStreams() {
		KeyedObjects<AtomicInteger> room = counterAtOne("rooms");
		KeyedObjects<AtomicInteger> subscribers = counterAtOne("subscribers");
		OpenResult stream = this.owner.shard.openResults().open("key");
		rollBack(() -> append("b"));
		assertThat(stream.cutOff()).isNotDone();
		rollBack(() -> append("move " + increment(room)));
		assertThat(stream.cutOff()).isDone();
		stream.close();
		assertThat(increment(subscribers)).isOne();
	}

	@Test
	void rollbackDiscardsALiveObjectThatCopiedAnUncommittedApplicationRow() {
		JdbcTemplate jdbc = new JdbcTemplate(this.database);
		jdbc.execute("create table stock as select 5 items");
		KeyedObjects<Integer> stock = this.owner.live("stock",
				(key) -> jdbc.queryForObject("select items from stock", Integer.class), Duration.ofDays(1));
		this.owner.transactions.executeWithoutResult((status) -> {
			jdbc.update("update stock set items = 0");
			assertThat(stock.invoke("key", Integer::intValue)).isZero();
			status.setRollbackOnly();
		});
		assertThat(stock.invoke("key", Integer::intValue)).isEqualTo(5);
	}

	@Test
	void liveObjectIsDiscardedAfterAConflictEvenIfTheTransactionCommits() {
		KeyedObjects<String> copies = this.owner.live("copies", this.texts::get, Duration.ofDays(1));
		copies.invoke("key", String::length);
		correctBySql();
		runAs(Caller.IN_A_TRANSACTION,
				() -> assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(() -> append("b")));
		assertThat(copies.invoke("key", String::toString)).isEqualTo("A");
	}

	@ParameterizedTest(name = "the object has written the value: {0}")
	@ValueSource(booleans = { false, true })
	void liveObjectDoesNotOverwriteACorrectionOfARowThatHasLeftTheCache(boolean written) {
		Owner withoutCache = new Owner(this.database, 1, 0);
		KeyedState<String> uncached = withoutCache.durable("texts", String.class);
		KeyedObjects<String> copies = withoutCache.live("copies",
				(key) -> written ? uncached.update(key, (old) -> "b") : uncached.get(key), Duration.ofDays(1));
		copies.invoke("key", String::length);
		correctBySql();
		assertThatExceptionOfType(OptimisticLockingFailureException.class)
			.isThrownBy(() -> copies.invoke("key", (copy) -> uncached.update("key", (old) -> copy)));
		assertStored("A", 0);
	}

	private KeyedObjects<AtomicInteger> counterAtOne(String name) {
		KeyedObjects<AtomicInteger> counters = this.owner.live(name, (key) -> new AtomicInteger(), Duration.ofDays(1));
		increment(counters);
		return counters;
	}

	private static int increment(KeyedObjects<AtomicInteger> counters) {
		return counters.invoke("key", AtomicInteger::incrementAndGet);
	}

	private void rollBack(Runnable work) {
		this.owner.transactions.executeWithoutResult((status) -> {
			work.run();
			status.setRollbackOnly();
		});
	}

	private String append(String text) {
		return this.texts.update("key", (old) -> old + text);
	}

	private void appendAndSend() {
		this.texts.update("key", (old) -> send(old + "b"));
	}

	private String send(String text) {
		this.mails.send("key", text);
		return text;
	}

	private void correctBySql() {
		this.database.admin.update("update durable_keyed_state set entry_value = stringtoutf8('\"A\"')");
	}

	private void assertStored(String value, int messages) {
		assertThat(this.texts.scan()).containsExactly(Map.entry("key", value));
		assertThat(this.mails.status("key").waiting()).isEqualTo(messages);
	}

	private void runAs(Caller caller, Runnable work) {
		if (caller == Caller.IN_A_TRANSACTION) {
			this.owner.transactions.executeWithoutResult((status) -> work.run());
		}
		else {
			work.run();
		}
	}

	enum Caller {

		WITHOUT_A_TRANSACTION, IN_A_TRANSACTION

	}

}
