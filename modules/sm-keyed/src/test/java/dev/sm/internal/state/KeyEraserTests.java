package dev.sm.internal.state;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.keyed.ErasedKey;
import dev.sm.internal.state.table.InMemoryStateTable;
import dev.sm.message.Inbox;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** What {@code erase} removes, and what cannot bring it back. */
class KeyEraserTests {

	@Test
	void liveObjectsAloneNeedNoTable() {
		Owner owner = new Owner(null, null, 1, Owner.LARGE_CACHE);
		KeyedObjects<Object> objects = owner.live("objects", (key) -> new Object(), Duration.ofHours(1));
		Object before = objects.invoke("ada", (object) -> object);
		owner.atTheShard(owner.states).erase("ada");
		assertThat(objects.<Object>invoke("ada", (object) -> object)).isNotSameAs(before);
	}

	@Nested
	class WithoutADatabase extends Contract {

		WithoutADatabase() {
			super(null, new InMemoryStateTable());
		}

	}

	@Nested
	class H2 extends DatabaseContract {

		private final TestDatabase database = (TestDatabase) this.pool.getDataSource();

		H2() {
			super(new TestDatabase(Dialect.H2, Owner.SCHEMA).pool());
		}

		@AfterEach
		@Override
		void close() throws SQLException {
			this.database.close();
		}

		@Test
		void nothingIsRemovedIfTheLastStatementFails() {
			fill("ada");
			this.database.beforeNext("id not in", (sql) -> TestDatabase.breakConnection());
			assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.states.erase("ada"));
			assertThat(valuesOf("ada")).containsOnly(1L);
			assertThat(this.mails.status("ada").waiting()).isOne();
		}

		@Test
		void messageOfAnotherThreadIsRemovedAtTheCommitButALaterOneOfTheTransactionStays() {
			inTransaction(() -> {
				this.states.erase("ada");
				this.mails.schedule("ada", "you have been erased", Instant.now().plus(Duration.ofDays(1)));
				OtherThread.run(() -> this.mails.send("ada", "a charge that was under way"));
			});
			assertThat(this.mails.status("ada").waiting()).isZero();
			assertThat(this.mails.cancel("ada")).isTrue();
		}

		@Test
		void messageThatArrivesBeforeJpaDeletesItsRowIsRemoved() {
			inTransaction(() -> {
				this.states.erase("ada");
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					private boolean flushed;

					@Override
					public void flush() {
						if (!this.flushed) {
							this.flushed = true;
							OtherThread.run(() -> H2.this.mails.send("ada", "a charge that still had the row's lock"));
						}
					}

					@Override
					public void beforeCommit(boolean readOnly) {
						// JPA flushes only after the callbacks, unless it is asked to.
						flush();
					}

				});
			});
			assertThat(this.mails.status("ada").waiting()).isZero();
		}

		@Test
		void erasedKeyIsCachedAgain() {
			this.states.erase("ada");
			this.durable.update("ada", (old) -> 1L);
			assertThat(this.database.stepsOf(() -> this.durable.get("ada"))).isEmpty();
		}

		@Test
		void rollbackToASavepointKeepsTheMessages() {
			fill("ada");
			this.owner.transactions.executeWithoutResult((status) -> {
				Object savepoint = status.createSavepoint();
				this.states.erase("ada");
				status.rollbackToSavepoint(savepoint);
			});
			assertThat(this.mails.status("ada").waiting()).isOne();
			assertThat(valuesOf("ada")).containsOnly(1L);
		}

		@Test
		void keyCanBeUpdatedAfterItsFlushHasFailed() {
			fill("ada");
			this.database.failNext(Step.WRITE);
			assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.states.erase("ada"));
			assertThat(this.behind.update("ada", (old) -> old + 1)).isEqualTo(2);
		}

		@Test
		void codeOfAnErasedKeyWritesNothing() {
			KeyedObjects<Object> objects = this.owner.live("objects", (key) -> new Object(), Duration.ofHours(1));
			Stream
				.<Runnable>of(() -> this.durable.update("ada", (old) -> 1L),
						() -> this.behind.update("ada", (old) -> 1L), () -> this.mails.send("ada", "again"),
						() -> objects.invoke("ada", (object) -> object),
						() -> inTransaction(() -> this.jdbc.update("delete from durable_receipt")))
				.forEach((write) -> assertThatIllegalStateException()
					.isThrownBy(() -> ErasedKey.guard(() -> true, write))
					.withMessageContaining("has been erased"));
			assertThat(valuesOf("ada")).containsOnlyNulls();
			fill("ada");
		}

	}

	@Nested
	@Tag("full")
	class PostgreSql extends DatabaseContract {

		PostgreSql() {
			super(StateDatabases.postgreSql());
		}

	}

	@Nested
	@Tag("full")
	class MariaDb extends DatabaseContract {

		MariaDb() {
			super(StateDatabases.mariaDb());
		}

	}

	@Nested
	@Tag("full")
	class MySqlWithoutAutoCommit extends DatabaseContract {

		MySqlWithoutAutoCommit() {
			super(StateDatabases.mySqlWithoutAutoCommit());
		}

	}

	abstract static class Contract {

		final Owner owner;

		final KeyedStates states;

		final KeyedState<Long> durable;

		final KeyedState<Long> behind;

		/** A state that only another release declares. */
		private final KeyedState<Long> undeclared;

		Contract(PlatformTransactionManager manager, InMemoryStateTable table) {
			Owner otherRelease = new Owner(manager, table, 1, Owner.LARGE_CACHE);
			this.owner = new Owner(manager, table, 1, Owner.LARGE_CACHE);
			this.states = this.owner.atTheShard(this.owner.states);
			this.durable = this.owner.durable("durable", Long.class);
			this.behind = this.owner.writeBehind("behind", Long.class);
			this.undeclared = otherRelease.durable("undeclared", Long.class);
		}

		void fill(String key) {
			List.of(this.durable, this.behind, this.undeclared).forEach((state) -> state.update(key, (old) -> 1L));
		}

		List<Long> valuesOf(String key) {
			return Stream.of(this.durable, this.behind).map((state) -> state.get(key)).toList();
		}

		List<String> storedKeys() {
			this.owner.runPeriodicTasks();
			return Stream.of(this.durable, this.behind, this.undeclared)
				.flatMap(KeyedState::scan)
				.map((entry) -> entry.getKey())
				.toList();
		}

		@Test
		void allValuesOfTheKeyAreRemovedIncludingUnwrittenOnes() {
			fill("ada");
			fill("bob");
			this.states.erase("ada");
			assertThat(valuesOf("ada")).containsOnlyNulls();
			assertThat(storedKeys()).containsExactly("bob", "bob", "bob");
			assertThat(this.behind.update("ada", (old) -> (old != null) ? old : 7)).isEqualTo(7);
		}

		@Test
		void retryOfAnEarlierRequestStillGetsItsAnswer() {
			for (int attempt = 0; attempt < 2; attempt++) {
				assertThat(
						this.durable.invokeOnce("ada", "a", "", Boolean.class, (entry) -> entry.setValue(1L) == null))
					.isTrue();
				assertThat(this.durable.get("ada")).isEqualTo((attempt == 0) ? (Long) 1L : null);
				this.states.erase("ada");
			}
		}

		@Test
		void eraseIsRefusedOutsideTheShardAndInsideAChange() {
			assertThatIllegalStateException().isThrownBy(() -> this.owner.states.erase("ada"))
				.withMessageContaining("@ShardKey");
			assertThatIllegalStateException().isThrownBy(() -> this.durable.update("ada", (old) -> {
				this.states.erase("ada");
				return old;
			})).withMessageContaining("inside a change");
		}

	}

	abstract static class DatabaseContract extends Contract {

		final JdbcTemplate jdbc;

		final Inbox<String> mails;

		final HikariDataSource pool;

		DatabaseContract(HikariDataSource pool) {
			super(new JdbcTransactionManager(pool), null);
			this.pool = pool;
			this.jdbc = new JdbcTemplate(pool);
			this.mails = UndeliveredInbox.of(this.owner);
		}

		@AfterEach
		void close() throws SQLException {
			try (this.pool) {
				inTransaction(() -> this.jdbc.execute("delete from durable_message"));
				StateDatabases.clear(this.pool);
			}
		}

		void inTransaction(Runnable work) {
			this.owner.transactions.executeWithoutResult((status) -> work.run());
		}

		@Override
		void fill(String key) {
			super.fill(key);
			this.mails.send(key, "hello");
			this.mails.schedule(key, "later", Instant.now().plus(Duration.ofDays(1)));
		}

		private long count(String table) {
			return this.jdbc.queryForObject("select count(*) from durable_" + table, Long.class);
		}

		@Test
		void onlyTheRowsOfOtherKeysAreLeft() {
			fill("ada");
			fill("bob");
			inTransaction(() -> {
				this.states.erase("ada");
				this.states.erase("ada");
				this.states.erase("nobody");
			});
			this.owner.runPeriodicTasks();
			assertThat(List.of(count("keyed_state"), count("message"))).containsExactly(3L, 2L);
			assertThat(this.mails.status("bob").waiting()).isOne();
		}

		@Test
		void rollbackKeepsEverything() {
			fill("ada");
			this.owner.transactions.executeWithoutResult((status) -> {
				this.states.erase("ada");
				assertThat(this.durable.get("ada")).isNull();
				assertThat(count("message")).isZero();
				status.setRollbackOnly();
			});
			assertThat(valuesOf("ada")).containsOnly(1L);
			assertThat(storedKeys()).hasSize(3);
			assertThat(count("message")).isEqualTo(2);
		}

		@Test
		void writeBehindUpdateWaitsForTheCommitAndStartsWithoutAValue() {
			fill("ada");
			AtomicReference<Future<Long>> update = new AtomicReference<>();
			inTransaction(() -> {
				this.states.erase("ada");
				update.set(OtherThread.startWaiting(() -> this.behind.update("ada", (old) -> (old != null) ? old : 7)));
			});
			assertThat(update.get()).succeedsWithin(OtherThread.TIMEOUT).isEqualTo(7L);
		}

		@Test
		void olderSnapshotDoesNotBringAWriteBehindValueBack() {
			fill("ada");
			this.owner.runPeriodicTasks();
			TransactionTemplate snapshot = new TransactionTemplate(this.owner.transactions.getTransactionManager());
			snapshot.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
			snapshot.executeWithoutResult((status) -> {
				assertThat(count("keyed_state")).isEqualTo(3);
				OtherThread.run(() -> this.states.erase("ada"));
				assertThat(this.behind.get("ada")).isNull();
			});
		}

		@Test
		void liveObjectIsClosedAndCannotSendItsData() {
			CompletableFuture<Throwable> refusal = new CompletableFuture<>();
			KeyedObjects<AutoCloseable> objects = this.owner.live("objects", (key) -> () -> {
				try {
					this.mails.send(key, "all that I know");
				}
				catch (IllegalStateException ex) {
					refusal.complete(ex);
				}
			}, Duration.ofHours(1));
			objects.invoke("ada", (object) -> object);
			this.states.erase("ada");
			this.owner.runPeriodicTasks();
			assertThat(refusal).succeedsWithin(OtherThread.TIMEOUT);
			assertThat(count("message")).isZero();
		}

		@Test
		void objectThatIsMadeBeforeTheCommitIsClosedToo() {
			fill("ada");
			List<Long> copies = new CopyOnWriteArrayList<>();
			KeyedObjects<Boolean> objects = this.owner.live("objects", (key) -> copies.add(this.durable.get(key)),
					Duration.ofHours(1));
			objects.invoke("ada", (object) -> object);
			inTransaction(() -> {
				this.states.erase("ada");
				OtherThread.run(() -> objects.invoke("ada", (object) -> object));
			});
			objects.invoke("ada", (object) -> object);
			assertThat(copies).containsExactly(1L, 1L, null);
		}

	}

}
