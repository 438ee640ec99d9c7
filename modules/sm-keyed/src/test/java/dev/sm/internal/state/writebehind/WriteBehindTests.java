package dev.sm.internal.state.writebehind;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.Collectors;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.RetiredShards;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.UndeliveredInbox;
import dev.sm.message.Inbox;
import dev.sm.state.KeyedState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.TransientDataAccessResourceException;
import org.springframework.util.function.ThrowingConsumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** Write-behind updates that meet a slow, failed or refused flush. */
class WriteBehindTests {

	private static final int SMALLEST_BUFFER_BYTES = 16 * 1024 * 1024;

	private final TestDatabase database = new TestDatabase(Dialect.H2, Owner.SCHEMA);

	/** Has no cache, so each read goes to the buffer or the table. */
	private final Owner owner = new Owner(this.database, 1, 0);

	private final KeyedState<Integer> likes = this.owner.writeBehind("likes", Integer.class);

	@AfterEach
	void close() throws SQLException {
		this.database.close();
	}

	@Test
	void noUpdateIsConfirmedWhileAnUnwrittenOneIsTwoIntervalsOld() {
		like("first");
		failAFlush();
		this.owner.advance(Owner.FLUSH_INTERVAL.multipliedBy(2).minusMillis(1));
		like("in time");
		this.owner.advance(Duration.ofMillis(1));
		assertRefused(() -> like("late"));
		this.owner.runPeriodicTasks();
		assertThat(stored()).containsOnlyKeys("first", "in time");
	}

	@Test
	void updateIsWrittenWithinOneInterval() {
		like("key");
		this.owner.scheduler.runTasksThatRepeatWithin(Owner.FLUSH_INTERVAL);
		assertThat(stored()).containsEntry("key", 1);
	}

	@Test
	void updateWaitsForALateFlushOnceTheDatabaseHasRecovered() {
		like("key");
		failAFlush();
		this.owner.runPeriodicTasks();
		like("key");
		this.owner.advance(Owner.FLUSH_INTERVAL.multipliedBy(2));
		Future<Integer> waiting = OtherThread.startWaiting(() -> like("key"));
		this.owner.runPeriodicTasks();
		assertThat(waiting).succeedsWithin(OtherThread.TIMEOUT).isEqualTo(3);
	}

	@Test
	void fullBufferRejectsUpdatesUntilItIsFlushed() {
		KeyedState<String> texts = this.owner.writeBehind("texts", String.class);
		String half = "x".repeat(SMALLEST_BUFFER_BYTES / 2);
		texts.update("first", (none) -> half);
		failAFlush();
		// a value that replaces an unwritten one takes its room
		texts.update("first", (text) -> text + "!");
		texts.update("second", (none) -> half);
		assertRefused(() -> like("key"));
		this.owner.runPeriodicTasks();
		assertThat(like("key")).isOne();
	}

	@Test
	void slowChangeIsRejectedIfTheFlushBecomesOverdueWhileItRuns() {
		Owner caching = new Owner(this.database, 1, Owner.LARGE_CACHE);
		KeyedState<Integer> cached = caching.writeBehind("likes", Integer.class);
		cached.update("key", (none) -> 1);
		this.database.failNext(Step.WRITE);
		caching.runPeriodicTasks();
		assertRefused(() -> cached.update("key", (one) -> {
			caching.advance(Owner.FLUSH_INTERVAL.multipliedBy(2));
			return 2;
		}));
		assertThat(cached.get("key")).isOne();
	}

	@Test
	void ageOfAChangeMadeDuringAFlushIsMeasuredFromThatChange() {
		like("key");
		this.owner.advance(Owner.FLUSH_INTERVAL);
		this.database.beforeNext(Step.WRITE, () -> like("key"));
		this.owner.runPeriodicTasks();
		failAFlush();
		this.owner.advance(Owner.FLUSH_INTERVAL);
		assertThat(like("key")).isEqualTo(3);
		this.owner.advance(Owner.FLUSH_INTERVAL);
		assertRefused(() -> like("key"));
	}

	@Test
	void changeThatArrivesDuringTheFlushInWhichTheShardIsLostIsStillWritten() throws Exception {
		like("early");
		this.database.beforeNext(Step.WRITE, () -> {
			like("late");
			this.owner.shard.lose();
		});
		this.owner.runPeriodicTasks();
		this.owner.runPeriodicTasks();
		assertThat(stored()).containsOnlyKeys("early", "late");
		assertThat(lossesOfTheNextOwner()).isZero();
	}

	@Test
	void lossIsReportedIfTheLastFlushOfALostShardMissesAChange() throws Exception {
		like("early");
		this.database.beforeNext(Step.WRITE, () -> {
			like("late");
			this.owner.shard.lose();
		});
		this.owner.runPeriodicTasks();
		assertThat(lossesOfTheNextOwner()).isOne();
	}

	@Test
	void finalFlushIsRetriedAfterABrokenConnection() throws Exception {
		like("key");
		this.database.failNext(Step.WRITE);
		this.owner.on(Event.DROP);
		assertThat(stored()).containsEntry("key", 1);
		assertThat(lossesOfTheNextOwner()).isZero();
	}

	@Test
	void updatesAreFlushedEvenIfTheDropCallbackThrows() {
		assertThatIllegalStateException()
			.isThrownBy(() -> this.owner.runtime.intercept(Event.DROP, this.owner.shard, () -> {
				like("key");
				throw new IllegalStateException("the handler fails");
			}));
		assertThat(stored()).containsEntry("key", 1);
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void failedFinalFlushIsReportedAndLoggedByTheNextOwner(CapturedOutput log) throws Exception {
		like("key");
		this.database.admin.execute("alter table durable_keyed_state add check version < 0");
		this.owner.on(Event.DROP);
		assertThat(lossesOfTheNextOwner()).isOne();
		assertThat(log).contains("may have lost their last updates");
	}

	@Test
	void otherShardsOfABatchAreWrittenIfOneShardHasALaterOwner() {
		like("taken");
		this.owner.fence.raise(new LosableShard("0", 2), List::of);
		this.owner.shard = new LosableShard("1", 3, new RetiredShards(1, 1));
		String kept = Owner.keyOf(this.owner.shard);
		like(kept);
		this.owner.runPeriodicTasks();
		assertThat(stored()).containsOnlyKeys(kept);
	}

	@Test
	void fullPoolFailsOnlyTheReadOfAKeyThatWasFlushedDuringTheTransaction() {
		this.database.pool().setMaximumPoolSize(2);
		Owner pooled = new Owner(this.database.pool(), 2, 0);
		KeyedState<Integer> views = pooled.writeBehind("views", Integer.class);
		views.update("flushed", (none) -> 1);
		pooled.transactions.setIsolationLevel(Connection.TRANSACTION_REPEATABLE_READ);
		pooled.transactions.executeWithoutResult(ThrowingConsumer.of((status) -> {
			OtherThread.run(pooled::runPeriodicTasks);
			Connection lastOfThePool = this.database.pool().getConnection();
			assertThat(views.get("other")).isNull();
			assertThatExceptionOfType(TransientDataAccessResourceException.class).isThrownBy(() -> views.get("flushed"))
				.withMessageContaining("no second connection");
			lastOfThePool.close();
		}));
	}

	@Test
	void transactionWithAnOlderSnapshotReadsTheFlushedValue() {
		like("key");
		this.owner.transactions.setIsolationLevel(Connection.TRANSACTION_REPEATABLE_READ);
		this.owner.transactions.executeWithoutResult((status) -> {
			assertThat(stored()).isEmpty();
			OtherThread.run(this.owner::runPeriodicTasks);
			assertThat(this.likes.get("key")).isOne();
		});
	}

	@Test
	void listenerWaitsForTheChangeThatHasSentItsMessage() {
		Inbox<String> mails = UndeliveredInbox.of(this.owner);
		Future<Integer> listener = this.likes.invoke("key", (entry) -> {
			entry.setValue(1);
			mails.send("key", "liked");
			return OtherThread.startWaiting(() -> this.likes.get("key"));
		});
		assertThat(listener).succeedsWithin(OtherThread.TIMEOUT).isEqualTo(1);
	}

	@Test
	void changesThatWaitForEachOthersKeysDoNotHang() {
		Future<Integer> other = this.likes.invoke("a", (entry) -> {
			Future<Integer> waiting = OtherThread.startWaiting(() -> this.likes.update("b", (none) -> like("a")));
			assertThatIllegalStateException().isThrownBy(() -> like("b")).withMessageContaining("each other's keys");
			return waiting;
		});
		assertThat(other).succeedsWithin(OtherThread.TIMEOUT);
	}

	private int like(String key) {
		return this.likes.update(key, (count) -> (count != null) ? count + 1 : 1);
	}

	private Map<String, Integer> stored() {
		return this.likes.scan().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
	}

	/** After this, an update that would wait for the next flush fails immediately. */
	private void failAFlush() {
		this.database.failNext(Step.WRITE);
		this.owner.runPeriodicTasks();
	}

	private static void assertRefused(Runnable update) {
		assertThatExceptionOfType(TransientDataAccessResourceException.class).isThrownBy(update::run)
			.withStackTraceContaining("the connection is broken");
	}

	private long lossesOfTheNextOwner() throws Exception {
		Owner next = new Owner(this.database, 2, 0);
		next.writeBehind("likes", Integer.class);
		next.on(Event.ADD);
		next.runPeriodicTasks();
		return next.runtime.losses().count();
	}

}
