package dev.sm.internal.state.durable;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.ShortLimit;
import dev.sm.internal.fence.TransactionListeners;
import dev.sm.internal.jdbc.ApplicationPool;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.RetiredShards;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.StateDatabases;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataRetrievalFailureException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.dao.TransientDataAccessResourceException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.awaitility.Awaitility.await;

/** Durable states on each database, with shards that the test gives and takes. */
class DurableStatesTests {

	@Nested
	class H2 extends Contract {

		H2() {
			super(StateDatabases.h2());
		}

		@Test
		void leastRecentlyUsedValuesAreEvictedFromTheCache() {
			KeyedState<String> texts = texts(owner(1, 20_000));
			assertThat(texts.get("k0")).isNull();
			String value = "x".repeat(1000);
			for (int key = 0; key < 10; key++) {
				texts.update("k" + key, (none) -> value);
				assertThat(fromMemory(() -> texts.get("k0"))).isEqualTo(value);
			}
			this.statements.set(0);
			assertThat(texts.get("k1")).isEqualTo(value);
			assertThat(this.statements).hasValue(1);
		}

		@Test
		void readOnlyTransactionsLeaveAConnectionForAWriteBehindValue() {
			DataSource lazy = new LazyConnectionDataSourceProxy(this.pool);
			Owner reader = new Owner(lazy, 1, 0);
			KeyedState<String> notes = reader.writeBehind("notes", String.class);
			ShortLimit.addTo(reader.transactions.getTransactionManager(), this.pool);
			reader.transactions.setReadOnly(true);
			Function<Supplier<String>, String> withAConnection = (work) -> elsewhere(
					() -> CurrentShard.runFor(reader.shard, () -> reader.transactions.execute((status) -> {
						new JdbcTemplate(lazy).execute("select 1");
						return work.get();
					})));
			assertThat(withAConnection.apply(() -> withAConnection.apply(() -> {
				assertThatRuntimeException().isThrownBy(() -> withAConnection.apply(() -> "the last of the pool"))
					.withCauseInstanceOf(CannotCreateTransactionException.class);
				return notes.get("uncached");
			}))).isNull();
		}

		@Test
		void routingDataSourceIsRejected() {
			AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
				@Override
				protected Object determineCurrentLookupKey() {
					return "tenant";
				}
			};
			routing.setTargetDataSources(Map.of("tenant", this.pool));
			routing.afterPropertiesSet();
			assertThatIllegalStateException().isThrownBy(() -> new Owner(routing, 1, 1000))
				.withMessageContaining("put the tenant into the key");
		}

		@Test
		void rollbackDiscardsALiveObjectThatCopiedAnUncommittedValue() {
			KeyedObjects<String> copies = this.owner.live("copies", this.texts::get, Duration.ofDays(1));
			append("copied", "a");
			this.owner.transactions.executeWithoutResult((status) -> {
				append("copied", "b");
				assertThat(copies.invoke("copied", String::trim)).isEqualTo("ab");
				status.setRollbackOnly();
			});
			assertThat(copies.invoke("copied", String::trim)).isEqualTo("a");
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void liveObjectDoesNotWriteARolledBackChangeAgain(boolean toSavepoint) {
			append("retried", "a");
			KeyedObjects<StringBuilder> copies = copies("retried");
			Runnable add = () -> copies.invoke("retried",
					(copy) -> this.texts.update("retried", (old) -> copy.append("b").toString()));
			this.owner.transactions.executeWithoutResult((status) -> {
				Object savepoint = status.createSavepoint();
				add.run();
				if (toSavepoint) {
					status.rollbackToSavepoint(savepoint);
				}
				else {
					status.setRollbackOnly();
				}
			});
			add.run();
			assertThat(this.texts.get("retried")).isEqualTo("ab");
		}

		@Test
		void liveObjectDoesNotOverwriteAManualCorrectionOnRetry() {
			append("corrected", "a");
			KeyedObjects<StringBuilder> copies = copies("corrected");
			commit("update durable_keyed_state set entry_value = ?", (Object) "\"A\"".getBytes(StandardCharsets.UTF_8));
			Function<StringBuilder, String> add = (copy) -> this.texts.update("corrected", (old) -> copy + "b");
			copies.invoke("corrected", (copy) -> {
				assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(() -> add.apply(copy));
				return assertThatExceptionOfType(OptimisticLockingFailureException.class)
					.isThrownBy(() -> add.apply(copy));
			});
			assertThat(copies.invoke("corrected", add)).isEqualTo("Ab");
		}

		/** Returns live copies of the texts, of which the one for a key exists. */
		private KeyedObjects<StringBuilder> copies(String key) {
			KeyedObjects<StringBuilder> copies = this.owner.live("copies",
					(each) -> new StringBuilder(this.texts.get(each)), Duration.ofDays(1));
			copies.invoke(key, StringBuilder::length);
			return copies;
		}

	}

	@Nested
	@Tag("full")
	class PostgreSql extends ServerContract {

		PostgreSql() {
			super(StateDatabases.postgreSql());
		}

		@Test
		void readFromADemotedPrimaryFails() {
			this.transactions.executeWithoutResult((status) -> {
				this.jdbc.execute("set local default_transaction_read_only = on");
				assertThatRuntimeException().isThrownBy(() -> this.texts.get("never read"))
					.withMessageContaining("may be out of date");
			});
		}

		@Test
		void invokeWaitsAndLiveObjectIsKeptWhileThePoolIsExhausted() throws Exception {
			KeyedObjects<Object> objects = this.owner.live("objects", (key) -> new Object(), Duration.ofSeconds(1));
			Object before = objects.invoke("any", (object) -> object);
			Future<?> check;
			Future<Boolean> sameObject;
			try (Connection _ = this.pool.getConnection();
					Connection _ = this.pool.getConnection();
					Connection _ = this.pool.getConnection()) {
				this.owner.advance(Duration.ofSeconds(7));
				check = this.threads.submit(this.owner::runPeriodicTasks);
				await().until(() -> ApplicationPool.isExhausted(this.pool));
				sameObject = OtherThread.startWaiting(() -> objects.invoke("any", before::equals));
				Thread.currentThread().interrupt();
				assertThatExceptionOfType(TransientDataAccessResourceException.class)
					.isThrownBy(() -> objects.invoke("any", before::equals))
					.withMessageContaining("all connections of the application's pool are in use");
				assertThat(Thread.interrupted()).isTrue();
			}
			check.get();
			assertThat(sameObject.get()).isTrue();
		}

		@Test
		void valueThatWasMissingDuringARestoreIsReadAgainAfterIt() {
			append("restored", "a");
			commit("alter table durable_keyed_state rename to durable_dump");
			commit("create table durable_keyed_state (like durable_dump including defaults)");
			this.owner.runPeriodicTasks();
			String during = this.texts.get("restored");
			commit("insert into durable_keyed_state select * from durable_dump");
			commit("drop table durable_dump");
			commit("alter table durable_keyed_state add primary key (service, state, key_hash)");
			this.owner.runPeriodicTasks();
			assertThat(during).isNull();
			assertThat(this.texts.get("restored")).isEqualTo("a");
		}

	}

	@Nested
	@Tag("full")
	class MariaDb extends ServerContract {

		MariaDb() {
			super(StateDatabases.mariaDb());
		}

		@Test
		void overflowOfUuidShortCounterIsNotMistakenForAFailover() throws SQLException {
			assertManyChecksAreNoFailover();
		}

		@Test
		void writeBehindValueAboveThePacketSizeIsRejectedAndOtherValuesAreWritten() {
			KeyedState<String> notes = this.owner.writeBehind("notes", String.class);
			int packet = this.jdbc.queryForObject("select @@max_allowed_packet", Integer.class);
			assertThatIllegalArgumentException()
				.isThrownBy(() -> notes.update("huge", (none) -> "'".repeat(packet / 2)))
				.withMessageContaining("max_allowed_packet");
			List.of("a", "b").forEach((key) -> notes.update(key, (none) -> "'".repeat(packet * 44 / 100)));
			this.owner.runPeriodicTasks();
			assertThat(notes.scan().map(Map.Entry::getKey)).containsExactlyInAnyOrder("a", "b");
		}

		@Test
		void valuesAreReadAgainFromAServerThatHasRestarted() {
			append("tail", "a");
			commit("delete from durable_keyed_state");
			// the id of a server counts its start in seconds
			awaitNextSecond();
			DatabaseServerFixture.mariaDb().restart();
			this.pool.getHikariPoolMXBean().softEvictConnections();
			this.owner.runPeriodicTasks();
			assertThat(this.texts.get("tail")).isNull();
		}

	}

	@Nested
	@Tag("full")
	class MySqlWithoutAutoCommit extends ServerContract {

		MySqlWithoutAutoCommit() {
			super(StateDatabases.mySqlWithoutAutoCommit());
		}

		@Test
		void overflowOfUuidShortCounterIsNotMistakenForAFailover() throws SQLException {
			assertManyChecksAreNoFailover();
		}

	}

	abstract static class Contract {

		final ExecutorService threads = Executors.newCachedThreadPool();

		final AtomicInteger statements = new AtomicInteger();

		/** Whether the answer to the next commit gets lost. */
		final AtomicBoolean loseAnswer = new AtomicBoolean();

		final AtomicBoolean refuseWrites = new AtomicBoolean();

		final HikariDataSource pool;

		private final DataSource dataSource;

		final JdbcTemplate jdbc;

		Owner owner;

		KeyedState<String> texts;

		TransactionTemplate transactions;

		Contract(HikariDataSource pool) {
			pool.setMaximumPoolSize(3);
			this.pool = pool;
			this.dataSource = new Observed();
			this.jdbc = new JdbcTemplate(this.dataSource);
		}

		@BeforeEach
		void takeTheShard() {
			this.owner = owner(1, 1 << 24);
			this.texts = texts(this.owner);
			this.transactions = this.owner.transactions;
			// The first read raises the fence, as an application does before it adds a
			// shard. Otherwise that write would meet the faults that tests inject.
			this.texts.get("any");
		}

		@AfterEach
		void close() {
			this.threads.shutdownNow();
			try (this.pool) {
				StateDatabases.clear(this.pool);
			}
		}

		@Test
		void keysDifferWhenTheirCharactersDiffer() {
			List<String> keys = List.of("a", "A", "a ", "\u00e4", "a\u0308", "", "a\0", "\ud83d\ude00", "?",
					"k".repeat(65_535), "k".repeat(65_536));
			keys.forEach((key) -> this.texts.update(key, (none) -> none + "-" + keys.indexOf(key)));
			this.texts.update("empty", (none) -> "");
			this.texts.update("removed", (none) -> "soon");
			assertThat(this.texts.update("removed", (old) -> null)).isNull();
			Owner other = owner(1, 1 << 24);
			for (String key : keys) {
				assertThat(fromMemory(() -> this.texts.get(key))).isEqualTo("null-" + keys.indexOf(key))
					.isEqualTo(texts(other).get(key));
			}
			assertThat(texts(other).get("empty")).isEmpty();
			assertThat(texts(other).get("removed")).isNull();
			assertThat(fromMemory(() -> texts(other).get("removed"))).isNull();
			assertThat(other.durable("TEXTS", String.class).get("a")).isNull();
		}

		@Test
		void failedChangeLeavesTheValueUnchangedAndNoEmptyRow() {
			KeyedState<Items> lists = this.owner.durable("lists", Items.class);
			lists.update("list", (none) -> new Items(new ArrayList<>(List.of("first"))));
			assertThatIllegalStateException().isThrownBy(() -> lists.update("list", (old) -> {
				old.items().add("second");
				return lists.update("list", (same) -> same);
			})).withMessageContaining("its own key");
			assertThat(lists.get("list").items()).containsExactly("first");
			this.transactions.executeWithoutResult((status) -> {
				assertThatExceptionOfType(NumberFormatException.class)
					.isThrownBy(() -> this.texts.update("failed", (none) -> "" + Integer.parseInt(none)));
				this.texts.update("outer", (none) -> this.texts.update("inner", (neither) -> "both"));
			});
			assertThat(List.of(this.texts.get("outer"), this.texts.get("inner"))).containsOnly("both");
			assertThat(this.jdbc.queryForList("select state from durable_keyed_state where entry_value is null"))
				.isEmpty();
			TransactionTemplate readOnly = new TransactionTemplate(this.transactions.getTransactionManager());
			readOnly.setReadOnly(true);
			assertThatIllegalStateException()
				.isThrownBy(() -> readOnly.execute((status) -> this.texts.update("outer", (old) -> "no")));
		}

		// https://github.com/dotnet/orleans/issues/2452
		@Test
		void valueThatCannotBeReadStaysUntilItIsRemoved() {
			KeyedState<String> before = owner(1, 0).durable("flags", String.class);
			KeyedState<Boolean> flags = this.owner.durable("flags", Boolean.class);
			List.of("a", "b").forEach((key) -> before.update(key, (none) -> "maybe"));
			assertThatExceptionOfType(DataRetrievalFailureException.class).isThrownBy(() -> flags.get("a"));
			assertThatExceptionOfType(DataRetrievalFailureException.class)
				.isThrownBy(() -> flags.update("a", (old) -> true));
			this.transactions.executeWithoutResult((status) -> {
				flags.remove("a");
				status.setRollbackOnly();
			});
			assertThat(before.get("a")).isEqualTo("maybe");
			assertThatExceptionOfType(DataRetrievalFailureException.class).isThrownBy(() -> flags.get("a"));
			flags.remove("a");
			this.transactions.executeWithoutResult((status) -> flags.remove("b"));
			flags.remove("absent");
			for (String key : List.of("a", "b", "absent")) {
				assertThat(flags.get(key)).isNull();
				assertThat(before.get(key)).isNull();
			}
		}

		// https://github.com/hazelcast/hazelcast/issues/3093
		@Test
		void mutatingAReturnedValueDoesNotAffectTheStoredValue() {
			KeyedState<Items> lists = this.owner.durable("lists", Items.class);
			Items written = lists.update("own", (none) -> new Items(new ArrayList<>(List.of("first"))));
			written.items().add("by the writer");
			lists.get("own").items().add("by a reader");
			lists.update("own", (old) -> {
				old.items().add("second");
				assertThat(elsewhere(() -> lists.get("own").items().toString())).isEqualTo("[first]");
				return old;
			});
			assertThat(fromMemory(() -> lists.get("own").items().toString())).isEqualTo("[first, second]");
			assertThat(this.texts.update("own", (none) -> "immutable")).isSameAs(this.texts.get("own"));
			KeyedState<byte[]> bytes = this.owner.durable("bytes", byte[].class);
			bytes.update("own", (none) -> new byte[] { 1 })[0] = 2;
			bytes.get("own")[0] = 3;
			assertThat(bytes.get("own")).containsExactly(1);
		}

		@Test
		void transactionInAChangeNeedsNoSecondConnection() {
			this.texts.update("caller", (none) -> this.transactions.execute((status) -> {
				assertThat(this.pool.getHikariPoolMXBean().getActiveConnections()).isOne();
				return append("called", "a");
			}));
			assertThat(List.of(this.texts.get("caller"), this.texts.get("called"))).containsOnly("a");
		}

		@Test
		void otherThreadsSeeAnUpdateOnlyAfterTheCommit() {
			append("seen", "a");
			List<String> seen = new ArrayList<>();
			this.transactions.executeWithoutResult((status) -> {
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void afterCommit() {
						seen.add(elsewhere(() -> Contract.this.texts.get("seen")));
					}
				});
				append("seen", "b");
				append("seen", "c");
				seen.add(this.texts.get("seen"));
				seen.add(elsewhere(() -> this.texts.get("seen")));
			});
			assertThat(seen).containsExactly("abc", "a", "abc");
			assertThat(this.texts.get("seen")).isEqualTo("abc");
			assertThat(fromMemory(() -> this.texts.get("seen"))).isEqualTo("abc");
		}

		@Test
		void updateIsUndoneByARollbackOrARollbackToASavepoint() {
			append("undone", "a");
			append("kept", "a");
			this.transactions.executeWithoutResult((status) -> {
				append("undone", "b");
				status.setRollbackOnly();
			});
			assertThat(this.texts.get("undone")).isEqualTo("a");
			this.transactions.executeWithoutResult((status) -> {
				append("undone", "c");
				this.jdbc.execute((ConnectionCallback<Object>) (connection) -> {
					Savepoint unknownToSpring = connection.setSavepoint();
					append("undone", "d");
					this.texts.update("kept", (old) -> null);
					connection.rollback(unknownToSpring);
					return null;
				});
			});
			assertThat(this.texts.get("undone")).isEqualTo("ac");
			assertThat(this.texts.get("kept")).isEqualTo("a");
		}

		@Test
		void updateFailsIfItsRowIsChangedAfterAnUnnoticedRollback() {
			assertThatExceptionOfType(DataAccessException.class)
				.isThrownBy(() -> this.transactions.execute((status) -> this.texts.update("victim", (none) -> {
					// as MySQL does to the victim of a deadlock
					this.jdbc.execute("rollback");
					elsewhere(() -> append("victim", "other"));
					return "stale";
				})));
			assertThat(this.texts.get("victim")).isEqualTo("other");
		}

		@Test
		void valueReadFromAStaleSnapshotIsNotCached() {
			append("snapshot", "a");
			Owner cold = owner(1, 1 << 24);
			texts(cold).get("other");
			cold.transactions.setIsolationLevel(Connection.TRANSACTION_REPEATABLE_READ);
			cold.transactions.executeWithoutResult((status) -> {
				this.jdbc.queryForList("select version from durable_keyed_state");
				elsewhere(() -> append("snapshot", "b"));
				texts(cold).get("snapshot");
			});
			assertThat(texts(cold).get("snapshot")).isEqualTo("ab");
		}

		@Test
		void valueIsReadFromTheDatabaseAfterAnUnacknowledgedCommit() {
			append("doubt", "a");
			this.loseAnswer.set(true);
			assertThatRuntimeException().isThrownBy(() -> this.transactions.execute((status) -> append("doubt", "b")));
			assertThat(this.texts.get("doubt")).isEqualTo("ab");
			assertThat(fromMemory(() -> this.texts.get("doubt"))).isEqualTo("ab");
		}

		// https://github.com/dotnet/orleans/pull/10375
		@Test
		void valueInDoubtIsReadWhileWritesFail() {
			this.loseAnswer.set(true);
			assertThatRuntimeException().isThrownBy(() -> this.transactions.execute((status) -> append("full", "a")));
			this.refuseWrites.set(true);
			assertThat(this.texts.get("full")).isEqualTo("a");
			this.refuseWrites.set(false);
			assertThat(append("full", "b")).isEqualTo("ab");
		}

		/**
		 * With more threads than connections, changes that use the database, and so many
		 * keys that their transactions could take the whole pool.
		 */
		@Test
		@Tag("full")
		void changesOfAKeyRunOneAtATime() throws Exception {
			KeyedState<Integer> counters = this.owner.durable("counters", Integer.class);
			new TransactionListeners("orders").listenTo(this.transactions.getTransactionManager());
			Map<String, AtomicInteger> calls = Map.of("0", new AtomicInteger(), "1", new AtomicInteger());
			Function<String, Integer> increment = (key) -> counters.update(key, (old) -> {
				assertThat((old != null) ? old : 0).isEqualTo(calls.get(key).getAndIncrement());
				return this.jdbc.queryForObject("select " + calls.get(key), Integer.class);
			});
			for (Future<Object> done : this.threads
				.invokeAll(IntStream.range(0, 8).mapToObj((thread) -> Executors.callable(() -> {
					String key = Integer.toString(thread % 2);
					for (int i = 0; i < 25; i++) {
						int written = CurrentShard.runCall(this.owner.shard, key, () -> (thread < 4)
								? increment.apply(key) : this.transactions.execute((status) -> increment.apply(key)));
						assertThat(counters.get(key)).isGreaterThanOrEqualTo(written);
					}
				})).toList())) {
				done.get();
			}
			assertThat(List.of(counters.get("0"), counters.get("1"))).containsOnly(100);
		}

		@Test
		void transactionsThatUpdateKeysInOppositeOrderDoNotHang() throws Exception {
			append("x", "-");
			append("y", "-");
			Phaser both = new Phaser(2);
			List<Callable<Boolean>> transfers = new ArrayList<>();
			for (List<String> keys : List.of(List.of("x", "y"), List.of("y", "x"))) {
				transfers.add(() -> {
					try {
						return this.transactions.execute((status) -> {
							append(keys.get(0), keys.get(0));
							both.arriveAndAwaitAdvance();
							return append(keys.get(1), keys.get(0)) != null;
						});
					}
					catch (DataAccessException ex) {
						return false;
					}
				});
			}
			List<Future<Boolean>> done = this.threads.invokeAll(transfers);
			assertThat(List.of(done.get(0).get(), done.get(1).get())).contains(false);
			assertThat(this.texts.get("x")).isEqualTo(this.texts.get("y"));
		}

		@Test
		void formerOwnerCannotWriteAndDoesNotReuseItsCachedValues() {
			List.of("moved", "kept", "undone", "cached").forEach((key) -> append(key, "a"));
			Owner next = owner(2, 1 << 24);
			assertThat(texts(next).get("moved")).isEqualTo("a");
			// the former owner was paused, and still believes that it holds the shard
			for (Runnable late : List.<Runnable>of(() -> append("moved", "late"), () -> append("new", "late"),
					() -> this.texts.update("kept", (old) -> null),
					() -> this.transactions.execute((status) -> append("undone", "late")))) {
				assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(late::run);
			}
			assertThat(texts(next).get("new")).isNull();
			assertThat(texts(next).get("kept")).isEqualTo("a");
			assertThat(texts(next).get("undone")).isEqualTo("a");
			texts(next).update("cached", (old) -> old + "b");
			this.owner.shard.lose();
			assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> this.texts.get("cached"));
			this.owner.shard = new LosableShard("0", 3);
			assertThat(this.texts.get("cached")).isEqualTo("ab");
			assertThat(append("moved", "b")).isEqualTo("ab");
		}

		// https://github.com/dotnet/orleans/issues/6128
		@ParameterizedTest
		@CsvSource({ "false, lost", "true, lost", "false,", "true," })
		void correctionBySqlIsNeitherOverwrittenNorRemoved(boolean inTransaction, String next) {
			append("corrected", "a");
			commit("update durable_keyed_state set entry_value = ?", (Object) "\"A\"".getBytes(StandardCharsets.UTF_8));
			Runnable update = () -> this.texts.update("corrected", (old) -> next);
			assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(inTransaction
					? () -> this.transactions.executeWithoutResult((status) -> update.run()) : update::run);
			assertThat(append("corrected", "b")).isEqualTo("Ab");
		}

		@Test
		void updateDoesNotRecreateARowThatWasDeletedBeforeItExpired() {
			KeyedState<String> sessions = this.owner
				.atTheShard(this.owner.states.durable("sessions", String.class, Duration.ofDays(1)));
			sessions.update("erased", (none) -> "private");
			commit("delete from durable_keyed_state");
			assertThatExceptionOfType(OptimisticLockingFailureException.class)
				.isThrownBy(() -> sessions.update("erased", (old) -> old + "!"));
			assertThat(sessions.get("erased")).isNull();
			assertThat(this.jdbc.queryForList("select state from durable_keyed_state")).isEmpty();
		}

		// https://github.com/hazelcast/hazelcast/issues/4414
		@Test
		void repeatableReadSeesOneSnapshot() {
			TransactionTemplate repeatable = new TransactionTemplate(this.transactions.getTransactionManager());
			repeatable.setIsolationLevel(TransactionTemplate.ISOLATION_REPEATABLE_READ);
			append("stable", "a");
			repeatable.executeWithoutResult((status) -> {
				assertThat(this.texts.get("stable")).isEqualTo("a");
				elsewhere(() -> append("stable", "b"));
				assertThat(this.texts.get("stable")).isEqualTo("a");
			});
			assertThat(this.texts.get("stable")).isEqualTo("ab");
		}

		@Test
		void lateInsertFailsOnceTheKeyWasReadAsAbsent() {
			KeyedState<String> late = texts(owner(this.owner.shard.epoch(), 1 << 24));
			assertThat(late.get("delayed")).isNull();
			this.refuseWrites.set(true);
			assertThatRuntimeException().isThrownBy(() -> append("delayed", "a"));
			this.refuseWrites.set(false);
			assertThat(this.texts.get("delayed")).isNull();
			// the same statement as the one that failed
			assertThatExceptionOfType(OptimisticLockingFailureException.class)
				.isThrownBy(() -> late.update("delayed", (old) -> "a"));
			assertThat(append("delayed", "b")).isEqualTo("b");
		}

		@Test
		void updateIsOneStatementThatNeverOverwritesAnotherWriter() {
			append("known", "a");
			this.statements.set(0);
			append("known", "b");
			assertThat(this.statements).hasValue(1);
			assertThat(this.texts.get("new")).isNull();
			KeyedState<String> intruder = texts(owner(1, 1 << 24));
			for (String key : List.of("known", "new")) {
				intruder.update(key, (old) -> "other");
				assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(() -> append(key, "!"));
				assertThat(append(key, "!")).isEqualTo("other!");
			}
		}

		// https://github.com/lukas-krecan/ShedLock/issues/44
		@Test
		void updateRestoresADeletedEpochRow() {
			this.transactions
				.executeWithoutResult((status) -> this.jdbc.execute(Owner.SCHEMA.named("delete from sm_shard_epoch")));
			assertThat(append("cleaned", "a")).isEqualTo("a");
		}

		void commit(String sql, Object... parameters) {
			this.transactions.executeWithoutResult((status) -> this.jdbc.update(sql, parameters));
		}

		Owner owner(long epoch, long cacheBytes) {
			return new Owner(this.dataSource, epoch, cacheBytes);
		}

		static KeyedState<String> texts(Owner owner) {
			return owner.durable("texts", String.class);
		}

		String append(String key, String text) {
			return this.texts.update(key, (old) -> (old != null) ? old + text : text);
		}

		String fromMemory(Supplier<String> read) {
			this.statements.set(0);
			String value = read.get();
			assertThat(this.statements).hasValue(0);
			return value;
		}

		String elsewhere(Supplier<String> work) {
			return CompletableFuture.supplyAsync(work, this.threads).join();
		}

		record Items(List<String> items) {

		}

		private final class Observed extends DelegatingDataSource {

			Observed() {
				super(Contract.this.pool);
			}

			@Override
			public Connection getConnection() throws SQLException {
				Connection target = super.getConnection();
				return (Connection) Proxy.newProxyInstance(getClass().getClassLoader(),
						new Class<?>[] { Connection.class }, (proxy, method, arguments) -> {
							if (method.getName().equals("prepareStatement")) {
								Contract.this.statements.incrementAndGet();
								if (Contract.this.refuseWrites.get()
										&& !arguments[0].toString().matches("(?s)(/\\*.*\\*/ )?select.*")) {
									throw new SQLException("the disk is full", "53100");
								}
							}
							Object result;
							try {
								result = method.invoke(target, arguments);
							}
							catch (InvocationTargetException ex) {
								throw ex.getCause();
							}
							if (method.getName().equals("commit") && Contract.this.loseAnswer.getAndSet(false)) {
								throw new SQLException("no answer", "08006");
							}
							return result;
						});
			}

		}

	}

	/** Adds the tests that need the locks, snapshots or SQL of a database server. */
	abstract static class ServerContract extends Contract {

		ServerContract(HikariDataSource pool) {
			super(pool);
		}

		// https://github.com/k3s-io/kine/issues/721
		@Test
		void updateSeesCommitsMadeAfterTheFirstReadOfItsTransaction() {
			append("overtaken", "a");
			this.transactions.executeWithoutResult((status) -> {
				this.jdbc.queryForList(Owner.SCHEMA.named("select epoch from sm_shard_epoch"));
				elsewhere(() -> append("overtaken", "b"));
				assertThat(append("overtaken", "c")).isEqualTo("abc");
			});
			assertThat(this.texts.get("overtaken")).isEqualTo("abc");
		}

		@Test
		void cacheIsUsedOnlyForTwoSecondsAfterTheLastDatabaseCheck() {
			append("tail", "a");
			this.owner.advance(Duration.ofSeconds(10));
			this.owner.runPeriodicTasks();
			commit("delete from durable_keyed_state");
			this.owner.advance(Duration.ofMillis(1999));
			assertThat(fromMemory(() -> this.texts.get("tail"))).isEqualTo("a");
			this.owner.advance(Duration.ofMillis(1));
			assertThat(this.texts.get("tail")).isNull();
		}

		@Test
		@ExtendWith(OutputCaptureExtension.class)
		void databaseRestoreClearsTheCacheButKeepsUnwrittenChanges(CapturedOutput output) throws SQLException {
			KeyedState<String> notes = this.owner.writeBehind("notes", String.class);
			append("paid", "a");
			notes.update("written", (none) -> "a");
			this.owner.runPeriodicTasks();
			notes.update("unwritten", (none) -> "a");
			restoreEmptyTables();
			this.owner.runPeriodicTasks();
			assertThat(output).contains("Stop all instances, and restore again");
			assertThat(this.texts.get("paid")).isNull();
			assertThat(fromMemory(() -> this.texts.get("paid"))).isNull();
			this.refuseWrites.set(true);
			assertThat(notes.get("written")).isNull();
			assertThat(notes.scan()).containsExactly(Map.entry("unwritten", "a"));
		}

		private void restoreEmptyTables() throws SQLException {
			// MySQL and MariaDB know to the second when a table was created
			awaitNextSecond();
			commit("drop table durable_keyed_state, durable_shard_epoch");
			try (Connection connection = this.pool.getConnection()) {
				Owner.SCHEMA.prepare(connection, Schema.Script.FENCE);
				Owner.SCHEMA.prepare(connection, Schema.Script.STATE);
			}
		}

		static void awaitNextSecond() {
			Instant next = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
			await().until(() -> Instant.now().isAfter(next));
		}

		/**
		 * On MySQL and MariaDB, the counter of uuid_short() runs over into the server's
		 * start time.
		 */
		void assertManyChecksAreNoFailover() throws SQLException {
			append("kept", "a");
			commit("do benchmark(16777216, uuid_short())");
			try (Connection connection = this.pool.getConnection()) {
				assertThat(this.owner.monitor.isSameServer(connection)).isTrue();
			}
			this.owner.runPeriodicTasks();
			assertThat(fromMemory(() -> this.texts.get("kept"))).isEqualTo("a");
		}

		@Test
		void connectionsThatHaveBecomeReadOnlyAreEvictedFromThePool() throws SQLException {
			append("moved", "a");
			try (Connection first = this.pool.getConnection();
					Connection second = this.pool.getConnection();
					Connection third = this.pool.getConnection()) {
				for (Connection connection : List.of(first, second, third)) {
					Statements.execute(
							connection, 0, (Dialect.of(connection) == Dialect.MYSQL)
									? "set session transaction read only" : "set default_transaction_read_only = on",
							List.of());
				}
			}
			this.owner.runPeriodicTasks();
			this.owner.advance(Duration.ofSeconds(3));
			this.owner.runPeriodicTasks();
			assertThat(fromMemory(() -> this.texts.get("moved"))).as("the same database is back").isEqualTo("a");
			assertThat(append("moved", "b")).isEqualTo("ab");
		}

		// https://github.com/hazelcast/hazelcast/issues/441
		@Test
		void timeoutOfATransactionEndsItsWaitForAKey() {
			TransactionTemplate brief = new TransactionTemplate(this.transactions.getTransactionManager());
			brief.setTimeout(1);
			this.transactions.executeWithoutResult((status) -> {
				this.texts.update("busy", (none) -> "first");
				assertThat(
						this.threads.submit(() -> brief.execute((other) -> this.texts.update("busy", (old) -> "late"))))
					.failsWithin(Duration.ofSeconds(20))
					.withThrowableOfType(ExecutionException.class);
			});
			assertThat(this.texts.get("busy")).isEqualTo("first");
			// https://github.com/hazelcast/hazelcast/issues/8793
			this.texts.update("busy", (first) -> {
				assertThat(
						this.threads.submit(() -> brief.execute((other) -> this.texts.update("busy", (old) -> "late"))))
					.failsWithin(Duration.ofSeconds(20))
					.withThrowableOfType(ExecutionException.class);
				return "second";
			});
			assertThat(this.texts.get("busy")).isEqualTo("second");
		}

		@Test
		void valueInDoubtIsReadWhileItsRowIsLocked() {
			this.loseAnswer.set(true);
			assertThatRuntimeException().isThrownBy(() -> this.transactions.execute((status) -> append("locked", "a")));
			this.transactions.executeWithoutResult((status) -> {
				this.jdbc.update("update durable_keyed_state set version = version");
				assertThat(this.threads.submit(() -> this.texts.get("locked"))).succeedsWithin(Duration.ofSeconds(15))
					.isEqualTo("a");
			});
		}

		@Test
		void newOwnerFencesOutTheFormerOwnerAfterTheShardCountChanges() {
			String moved = Stream.iterate("split", (key) -> key + "t")
				.filter((key) -> ManagedShard.idFor(key, 2).equals("1"))
				.findFirst()
				.orElseThrow();
			this.owner.shard = new LosableShard("0", 3);
			append(moved, "a");
			Owner next = owner(4, 1 << 24);
			next.shard = new LosableShard("1", 4, new RetiredShards(1, 3));
			assertThat(texts(next).get(moved)).isEqualTo("a");
			assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> append(moved, "late"));
			assertThat(texts(next).update(moved, (old) -> old + "b")).isEqualTo("ab");
		}

	}

}
