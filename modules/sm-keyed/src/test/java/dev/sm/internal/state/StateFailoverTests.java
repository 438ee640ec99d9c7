package dev.sm.internal.state;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.DatabaseLease;
import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.ownership.OpenResults.OpenResult;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.dao.TransientDataAccessResourceException;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** States and live objects whose database fails over, is demoted, or has a replica. */
class StateFailoverTests {

	private static final Duration LEASE = Duration.ofSeconds(2);

	private static final Duration IDLE = Duration.ofMinutes(1);

	private final TestDatabase database = new TestDatabase(Dialect.POSTGRESQL, Owner.SCHEMA);

	private final Owner owner = new Owner(this.database, 1, Owner.LARGE_CACHE);

	private final KeyedState<String> texts = this.owner.durable("texts", String.class);

	private final KeyedObjects<String> copies = this.owner.live("copies", this.texts::get, IDLE);

	@BeforeEach
	void storeAValue() {
		this.owner.advance(Duration.ofSeconds(1));
		this.owner.runPeriodicTasks();
		this.texts.update("key", (none) -> "latest");
	}

	@AfterEach
	void close() throws SQLException {
		this.database.close();
	}

	@Test
	void cacheIsBypassedTwoSecondsAfterAFailoverEvenIfNoDatabaseCheckCompletes() {
		failOverToAnOlderValue();
		this.owner.advance(LEASE.minusMillis(1));
		assertThat(this.texts.get("key")).isEqualTo("latest");
		this.owner.advance(Duration.ofMillis(1));
		assertThat(this.texts.get("key")).isEqualTo("older");
	}

	@Test
	void checkThatFindsAFailoverDiscardsValuesAndLiveObjects() {
		copy();
		failOverToAnOlderValue();
		this.owner.runPeriodicTasks();
		assertThat(this.texts.get("key")).isEqualTo("older");
		assertThat(copy()).isEqualTo("older");
	}

	@Test
	void lateDatabaseCheckKeepsCachedValuesAndLiveObjects() {
		copy();
		this.owner.advance(LEASE.multipliedBy(2));
		this.owner.runPeriodicTasks();
		assertThat(this.database.stepsOf(() -> this.texts.get("key"))).isEmpty();
		assertThat(this.owner.runtime.liveObjectCount()).isOne();
	}

	@Test
	void liveObjectIsNotInvokedWhileTheDatabaseCheckIsOverdue() {
		copy();
		this.owner.advance(LEASE);
		OtherThread.run(() -> {
			// The interrupt cuts short the wait for a check.
			Thread.currentThread().interrupt();
			assertThatExceptionOfType(TransientDataAccessResourceException.class).isThrownBy(this::copy)
				.withMessageContaining("cannot rule out a failover");
		});
	}

	@Test
	void lateCheckAndFlushFailOnlyTheCallersThatHoldAConnection() {
		KeyedState<String> notes = this.owner.writeBehind("notes", String.class);
		Supplier<String> note = () -> notes.update("key", (old) -> "noted");
		note.get();
		this.owner.advance(LEASE);
		List<Supplier<String>> calls = List.of(this::copy, note);
		List<Future<String>> waiting = calls.stream().map((call) -> OtherThread.startWaiting(call::get)).toList();
		List<CompletableFuture<Void>> transactions = calls.stream()
			.map((call) -> OtherThread.start(() -> this.owner.transactions.execute((status) -> call.get())))
			.toList();
		assertThat(transactions).allSatisfy((transaction) -> assertThat(transaction).failsWithin(OtherThread.TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(TransientDataAccessResourceException.class));
		this.owner.runPeriodicTasks();
		assertThat(waiting).allSatisfy((call) -> assertThat(call).succeedsWithin(OtherThread.TIMEOUT));
	}

	@Test
	void callerStopsWaitingForACheckWhenTheShardIsLost() {
		this.owner.advance(LEASE);
		Future<String> waiting = OtherThread.startWaiting(this::copy);
		this.owner.shard.lose();
		assertThat(waiting).failsWithin(OtherThread.TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(ShardNotHeldException.class);
	}

	@Test
	void waitForADatabaseCheckUsesThePoolTimeoutUnlessTheServerIsReadOnly() {
		this.database.pool().setConnectionTimeout(45_000);
		DatabaseMonitor monitor = new Owner(this.database.pool(), 1, 0).monitor;
		DatabaseLease lease = monitor.watch(() -> {
		});
		assertThat(lease.maxWait(LEASE)).hasSeconds(45);
		this.database.setReadOnly(true);
		monitor.tick();
		assertThat(lease.maxWait(LEASE)).isEqualTo(LEASE);
	}

	@Test
	void idleObjectIsNotClosedWhileTheCheckFails() {
		copy();
		this.owner.advance(IDLE);
		this.database.failNext(Step.READ);
		this.owner.runPeriodicTasks();
		assertThat(this.owner.runtime.liveObjectCount()).isOne();
	}

	@Test
	void objectFromTheFormerDatabaseCannotSaveItselfAsItCloses() {
		KeyedState<String> saved = this.owner.states.durable("saved", String.class);
		KeyedObjects<AutoCloseable> objects = this.owner.live("objects",
				(key) -> () -> saved.update(key, (old) -> "stale"), IDLE);
		objects.invoke("key", Object::hashCode);
		this.database.failOver();
		this.owner.runPeriodicTasks();
		OtherThread.waitUntil(() -> this.owner.runtime.liveObjectCount() == 0);
		assertThat(saved.scan()).isEmpty();
	}

	@Test
	void streamCleanupRunsWithoutALeaseButCannotWriteAValueLostInAFailover() {
		copy();
		this.owner.advance(LEASE);
		OpenResult stream = this.owner.shard.openResults().open("key");
		stream.markEnded();
		Runnable save = () -> this.copies.invoke("key", (copy) -> this.texts.update("key", (old) -> copy + "!"));
		stream.runFor(this.owner.shard, save);
		assertThat(this.texts.get("key")).isEqualTo("latest!");

		failOverToAnOlderValue();
		assertThatExceptionOfType(OptimisticLockingFailureException.class)
			.isThrownBy(() -> stream.runFor(this.owner.shard, save));
	}

	@Test
	void crashIsReportedEvenIfAFailoverHasLostTheDirtyMarker() {
		KeyedState<String> notes = this.owner.writeBehind("notes", String.class);
		notes.get("key");
		this.database.admin.update("delete from durable_shard_epoch");
		this.database.failOver();
		this.owner.runPeriodicTasks();
		notes.update("key", (none) -> "lost in a crash");

		Owner next = new Owner(this.database, 2, 0);
		next.writeBehind("notes", String.class).get("key");
		assertThat(next.runtime.losses().count()).isOne();
	}

	@Test
	void readFromADemotedPrimaryFailsAndDisablesTheCache() {
		this.database.setReadOnly(true);
		for (String key : List.of("uncached", "key")) {
			assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.texts.get(key))
				.withMessageContaining("may be out of date");
		}
	}

	@Test
	void writeRejectedByADemotedPrimaryDisablesTheCache() {
		this.database.beforeNext(Step.WRITE, () -> {
			throw new SQLException("read-only", "25006");
		});
		assertThatExceptionOfType(DataAccessException.class)
			.isThrownBy(() -> this.texts.update("other", (none) -> "refused"));
		failOverToAnOlderValue();
		assertThat(this.texts.get("key")).isEqualTo("older");
	}

	private String copy() {
		return this.copies.invoke("key", String::toString);
	}

	private void failOverToAnOlderValue() {
		this.database.admin
			.update("update durable_keyed_state set entry_value = stringtoutf8('\"older\"'), written_at = 0");
		this.database.failOver();
	}

	/** Read-only transactions go to a replica that has not received the value yet. */
	@Nested
	class WithALaggingReplica {

		private final TestDatabase replica = new TestDatabase(Dialect.POSTGRESQL, Owner.SCHEMA);

		private final Owner reader;

		WithALaggingReplica() {
			this.replica.setReadOnly(true);
			LazyConnectionDataSourceProxy routing = new LazyConnectionDataSourceProxy(StateFailoverTests.this.database);
			routing.setReadOnlyDataSource(this.replica);
			this.reader = new Owner(routing, 1, Owner.LARGE_CACHE);
			this.reader.fence.raise(this.reader.shard, List::of);
			this.reader.transactions.setReadOnly(true);
		}

		@AfterEach
		void close() throws SQLException {
			this.replica.close();
		}

		@Test
		void durableValueFromTheReplicaIsNotCached() {
			KeyedState<String> texts = this.reader.durable("texts", String.class);
			this.reader.transactions.executeWithoutResult((status) -> assertThat(texts.get("key")).isNull());
			assertThat(texts.get("key")).isEqualTo("latest");
		}

		@Test
		void writeBehindValueComesFromThePrimary() {
			KeyedState<String> texts = this.reader.writeBehind("texts", String.class);
			this.reader.transactions.executeWithoutResult((status) -> assertThat(texts.get("key")).isEqualTo("latest"));
		}

	}

}
