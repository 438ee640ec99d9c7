package dev.sm.internal.state;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.MySqlSetup;
import dev.sm.fixture.OtherThread;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.state.table.InMemoryStateTable;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.core.ParameterizedTypeReference;
import org.springframework.dao.TransientDataAccessResourceException;
import org.springframework.jdbc.datasource.DelegatingDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** What both kinds of state promise, on each table, and what write-behind adds. */
class KeyedStateContractTests {

	private static final long CACHE = 1 << 24;

	@Nested
	class WithoutADatabase extends Contract {

		private final InMemoryStateTable table = new InMemoryStateTable();

		@Override
		Owner owner(long epoch, long cacheBytes) {
			return new Owner(null, this.table, epoch, cacheBytes);
		}

	}

	@Nested
	class H2 extends DatabaseContract {

		H2() {
			super(StateDatabases.h2());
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

	@Nested
	@Tag("nightly")
	@ParameterizedClass
	@EnumSource(MySqlSetup.class)
	class EachDriver extends DatabaseContract {

		EachDriver(MySqlSetup setup) {
			super(StateDatabases.of(setup, ""));
		}

	}

	@Nested
	@Tag("nightly")
	@ParameterizedClass
	@FieldSource("dev.sm.internal.state.StateDatabases#POSTGRESQL_SETTINGS")
	class EachPostgreSqlSetting extends DatabaseContract {

		EachPostgreSqlSetting(String settings) {
			super(StateDatabases.postgreSql(settings));
		}

	}

	@Nested
	@Tag("full")
	class MySqlPreparedInLatin1 extends DatabaseContract {

		MySqlPreparedInLatin1() {
			super(StateDatabases.of(MySqlSetup.MYSQL_PREPARED, "&characterEncoding=ISO-8859-1"));
		}

	}

	abstract static class Contract {

		private long epoch;

		@Test
		void handoffLosesNothing() throws Exception {
			Owner first = nextOwner(CACHE);
			KeyedState<Integer> counts = counts(first);
			List.of("kept", "removed").forEach((key) -> counts.update(key, (none) -> 1));
			first.runPeriodicTasks();
			counts.update("kept", (one) -> one + 1);
			counts.remove("removed");
			first.on(Event.DROP);
			assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> counts.update("kept", (two) -> 3));
			Owner next = nextOwner(CACHE);
			assertThat(counts(next).get("kept")).isEqualTo(2);
			assertThat(counts(next).get("removed")).isNull();
			assertThat(next.runtime.losses().count()).isZero();
			next.on(Event.DROP);
		}

		@Test
		void crashLosesOnlyUnwrittenUpdatesAndIsReported() throws Exception {
			Owner paused = nextOwner(CACHE);
			List.of("a", "b").forEach((key) -> counts(paused).update(key, (none) -> 1));
			paused.runPeriodicTasks();
			counts(paused).update("a", (one) -> 2);
			counts(paused).remove("b");
			Owner next = nextOwner(0);
			assertThat(next.runtime.losses().recent()).containsExactly("orders/0");
			paused.runPeriodicTasks();
			assertThatExceptionOfType(ShardNotHeldException.class)
				.isThrownBy(() -> counts(paused).update("a", (two) -> 3));
			assertThat(List.of(counts(next).get("a"), counts(next).get("b"))).containsOnly(1);
			next.on(Event.DROP);
		}

		@Test
		void durableValueSurvivesACrashAndALateUpdateOfItsFormerOwner() throws Exception {
			KeyedState<Integer> paused = nextOwner(CACHE).durable("seats", Integer.class);
			paused.update("key", (none) -> 1);
			KeyedState<Integer> next = nextOwner(CACHE).durable("seats", Integer.class);
			assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> paused.update("key", (one) -> 2));
			assertThat(next.get("key")).isOne();
		}

		@Test
		void lateDropOfAFormerOwnerDoesNotHideTheCrashOfTheNextOne() throws Exception {
			Owner paused = nextOwner(CACHE);
			counts(nextOwner(CACHE)).update("key", (none) -> 1);
			paused.on(Event.DROP);
			assertThat(nextOwner(CACHE).runtime.losses().count()).isOne();
		}

		@Test
		void updateWaitsForTheRunningChangeOfItsKey() throws Exception {
			Owner owner = nextOwner(CACHE);
			for (KeyedState<Integer> state : List.of(owner.durable("seats", Integer.class), counts(owner))) {
				Future<Integer> second = state.invoke("key", (entry) -> {
					entry.setValue(1);
					return OtherThread.startWaiting(() -> state.update("key", (one) -> one + 1));
				});
				assertThat(second).succeedsWithin(OtherThread.TIMEOUT).isEqualTo(2);
			}
		}

		@Test
		void stateMayBeLargerThanItsCache() throws Exception {
			Owner owner = nextOwner(2000);
			KeyedState<Integer> many = owner.writeBehind("many", Integer.class);
			Map<String, Integer> expected = new HashMap<>();
			for (int i = 0; i < 1400; i++) {
				String key = "\u00e4" + i % 600;
				assertThat(many.update(key, (old) -> (old != null) ? old + 1 : 1))
					.isEqualTo(expected.merge(key, 1, Integer::sum));
				if (i == 800) {
					owner.runPeriodicTasks();
				}
			}
			owner.on(Event.DROP);
			assertThat(owner.states.writeBehind("many", Integer.class).scan())
				.containsExactlyInAnyOrderElementsOf(expected.entrySet());
		}

		@Test
		void stateKeepsItsValuesWhenRedeclaredAsDurableOrWriteBehind() throws Exception {
			Owner former = nextOwner(CACHE);
			former.writeBehind("kind", String.class).update("key", (none) -> "a");
			former.on(Event.DROP);
			Owner durable = nextOwner(CACHE);
			assertThat(durable.durable("kind", String.class).update("key", (old) -> old + "b")).isEqualTo("ab");
			assertThatIllegalArgumentException().isThrownBy(() -> durable.writeBehind("kind", String.class))
				.withMessageContaining("another name");
			durable.on(Event.DROP);
			Owner next = nextOwner(CACHE);
			assertThat(next.writeBehind("kind", String.class).get("key")).isEqualTo("ab");
			next.on(Event.DROP);
		}

		@Test
		void valuesExpire() throws Exception {
			Owner owner = nextOwner(CACHE);
			Duration hour = Duration.ofHours(1);
			List<KeyedState<Integer>> states = List.of(
					owner.atTheShard(owner.states.durable("brief", Integer.class, hour)),
					owner.atTheShard(owner.states.writeBehind("short", Integer.class, hour)));
			states.forEach((state) -> List.of("old", "renewed").forEach((key) -> state.update(key, (none) -> 1)));
			owner.runPeriodicTasks();
			owner.advance(hour.minusMillis(1));
			states.forEach((state) -> state.update("renewed", (one) -> one + 1));
			owner.runPeriodicTasks();
			owner.advance(Duration.ofMillis(1));
			for (KeyedState<Integer> state : states) {
				assertThat(state.get("old")).isNull();
				assertThat(state.scan()).containsExactly(Map.entry("renewed", 2));
			}
			owner.runPeriodicTasks();
			Owner withoutExpiry = owner(this.epoch, CACHE);
			assertThat(withoutExpiry.durable("brief", Integer.class).scan()).hasSize(1);
			assertThat(withoutExpiry.durable("short", Integer.class).scan()).hasSize(1);
			states.forEach((state) -> assertThat(state.update("old", (none) -> (none == null) ? 7 : 0)).isEqualTo(7));
			owner.on(Event.DROP);
		}

		@ParameterizedTest
		@ValueSource(ints = { 1, 7_000, 100_000 })
		void keysAndValuesKeepEachByte(int repeats) throws Exception {
			String text = "\u0141\u00e4\u4e2d'\"\\\0";
			Map<String, String> expected = Map.of(text + "\ud83d\ude00", text.repeat(repeats), text.repeat(5_000),
					"small");
			Owner owner = nextOwner(0);
			for (KeyedState<String> state : List.of(owner.durable("notes", String.class),
					owner.writeBehind("drafts", String.class))) {
				expected.forEach((key, value) -> state.update(key, (none) -> value + "first"));
				owner.runPeriodicTasks();
				expected.forEach((key, value) -> state.update(key, (first) -> first.replace("first", "")));
				owner.runPeriodicTasks();
				// The messages of assertions would be too long with the texts.
				assertThat(Set.copyOf(state.scan().toList()).equals(expected.entrySet())).isTrue();
				expected.keySet().forEach(state::remove);
				owner.runPeriodicTasks();
				assertThat(state.scan().count()).isZero();
			}
			owner.on(Event.DROP);
		}

		@Test
		void keyThatIsTooLongOrNoUnicodeGetsNoValue() throws Exception {
			Owner owner = nextOwner(CACHE);
			for (KeyedState<Integer> state : List.of(owner.durable("seats", Integer.class), counts(owner))) {
				assertThatIllegalArgumentException().isThrownBy(() -> state.update("a\ud83d", (none) -> 1))
					.withMessageContaining("surrogate");
				assertThatIllegalArgumentException().isThrownBy(() -> state.update("k".repeat(65_537), (none) -> 1))
					.withMessageContainingAll("65537 bytes", "65536");
				owner.runPeriodicTasks();
				assertThat(state.scan()).isEmpty();
			}
			owner.on(Event.DROP);
		}

		@Test
		void typesMayBeGeneric() throws Exception {
			Owner owner = nextOwner(0);
			KeyedState<List<Long>> lists = owner
				.atTheShard(owner.states.durable("ids", new ParameterizedTypeReference<>() {
				}));
			lists.update("key", (none) -> List.of(1L));
			assertThat(lists.get("key")).containsExactly(1L);
			owner.on(Event.DROP);
		}

		@Test
		void invokeReturnsTheResultAndWritesOnlyIfTheChangeSetsAValue() throws Exception {
			Owner owner = nextOwner(CACHE);
			Duration hour = Duration.ofHours(1);
			for (KeyedState<Integer> state : List.of(
					owner.atTheShard(owner.states.durable("seats", Integer.class, hour)),
					owner.atTheShard(owner.states.writeBehind("views", Integer.class, hour)))) {
				assertThat(state.<Integer>invoke("read", (entry) -> entry.setValue(1))).isNull();
				state.update("removed", (none) -> 2);
				assertThat(state.<Integer>invoke("removed", (entry) -> entry.setValue(null))).isEqualTo(2);
				assertThat(state.get("removed")).isNull();
				owner.runPeriodicTasks();
				owner.advance(hour.minusMillis(1));
				assertThat(state.<String>invoke("read", Object::toString)).isEqualTo("read=1");
				owner.advance(Duration.ofMillis(1));
				assertThat(state.get("read")).isNull();
			}
			owner.on(Event.DROP);
		}

		static KeyedState<Integer> counts(Owner owner) {
			return owner.writeBehind("counts", Integer.class);
		}

		Owner nextOwner(long cacheBytes) throws Exception {
			Owner owner = owner(++this.epoch, cacheBytes);
			counts(owner);
			owner.on(Event.ADD);
			return owner;
		}

		abstract Owner owner(long epoch, long cacheBytes);

	}

	abstract static class DatabaseContract extends Contract {

		private final AtomicBoolean databaseDown = new AtomicBoolean();

		private final HikariDataSource pool;

		DatabaseContract(HikariDataSource pool) {
			pool.setMaximumPoolSize(3);
			this.pool = pool;
		}

		@AfterEach
		void close() {
			try (this.pool) {
				StateDatabases.clear(this.pool);
			}
		}

		@Test
		void writeBehindUpdatesFailWhileTheFlushIsOverdue() throws Exception {
			Owner owner = nextOwner(CACHE);
			KeyedState<Integer> counts = counts(owner);
			counts.update("late", (none) -> 1);
			this.databaseDown.set(true);
			owner.advance(Duration.ofMillis(1999));
			owner.runPeriodicTasks();
			assertThat(counts.update("late", (one) -> 2)).isEqualTo(2);
			owner.advance(Duration.ofMillis(1));
			assertThatExceptionOfType(TransientDataAccessResourceException.class)
				.isThrownBy(() -> counts.update("late", (two) -> 3));
			assertThat(counts.get("late")).isEqualTo(2);
			this.databaseDown.set(false);
			owner.runPeriodicTasks();
			assertThat(counts.scan()).contains(Map.entry("late", 2));
			assertThat(counts.update("late", (two) -> two + 2)).isEqualTo(4);
		}

		@Override
		Owner owner(long epoch, long cacheBytes) {
			return new Owner(new DelegatingDataSource(this.pool) {

				@Override
				public Connection getConnection() throws SQLException {
					if (DatabaseContract.this.databaseDown.get()) {
						throw new SQLException("connection refused", "08001");
					}
					return super.getConnection();
				}

			}, epoch, cacheBytes);
		}

	}

}
