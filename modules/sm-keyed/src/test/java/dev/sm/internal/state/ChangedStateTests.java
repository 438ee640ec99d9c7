package dev.sm.internal.state;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.start.StartFailureException;
import dev.sm.state.KeyedState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.dao.DataRetrievalFailureException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** States whose class changes from one release to the next, on each database. */
class ChangedStateTests {

	@Nested
	class H2 extends Contract {

		H2() {
			super(StateDatabases.h2());
		}

	}

	@Nested
	@Tag("full")
	class PostgreSql extends Contract {

		PostgreSql() {
			super(StateDatabases.postgreSql());
		}

	}

	@Nested
	@Tag("full")
	class MariaDb extends Contract {

		MariaDb() {
			super(StateDatabases.mariaDb());
		}

	}

	record First(long balance) {
	}

	record Added(long balance, long points) {
	}

	record Renamed(long cents) {
	}

	record Days(Map<Integer, Long> counts) {
	}

	record Cart(List<String> items) {
	}

	abstract static class Contract {

		private final HikariDataSource pool;

		private Owner owner;

		private long epoch;

		Contract(HikariDataSource pool) {
			this.pool = pool;
		}

		@AfterEach
		void close() {
			try (this.pool) {
				StateDatabases.clear(this.pool);
			}
		}

		/** Hands the shard to an instance of another release. */
		private <V> KeyedState<V> deploy(Function<Owner, KeyedState<V>> declaration) throws Exception {
			if (this.owner != null) {
				this.owner.on(Event.DROP);
			}
			this.owner = new Owner(this.pool, ++this.epoch, Owner.LARGE_CACHE);
			KeyedState<V> state = declaration.apply(this.owner);
			this.owner.on(Event.ADD);
			return state;
		}

		private <V> KeyedState<V> deploy(Class<V> type, boolean durable) throws Exception {
			return deploy((next) -> durable ? next.durable("accounts", type) : next.writeBehind("accounts", type));
		}

		@ParameterizedTest
		@ValueSource(booleans = { true, false })
		void anAddedFieldSurvivesARollback(boolean durable) throws Exception {
			deploy(Added.class, durable).update("ada", (old) -> new Added(100, 50));
			KeyedState<First> accounts = deploy(First.class, durable);
			accounts.update("ada", (old) -> new First(old.balance() + 1));
			accounts.invoke("ada", (entry) -> entry.setValue(new First(entry.getValue().balance() + 1)));
			this.owner.transactions
				.executeWithoutResult((status) -> accounts.update("ada", (old) -> new First(old.balance() + 1)));
			assertThat(deploy(Added.class, durable).get("ada")).isEqualTo(new Added(103, 50));
		}

		@Test
		void aRemovedOrExpiredValueTakesItsUnknownFieldsWithIt() throws Exception {
			KeyedState<Added> added = deploy(Added.class, true);
			List.of("ada", "bob").forEach((key) -> added.update(key, (old) -> new Added(100, 50)));
			KeyedState<First> accounts = deploy(
					(next) -> next.atTheShard(next.states.durable("accounts", First.class, Duration.ofSeconds(1))));
			accounts.update("ada", (old) -> null);
			accounts.update("ada", (old) -> new First(1));
			assertThat(accounts.get("bob")).isEqualTo(new First(100));
			this.owner.advance(Duration.ofSeconds(1));
			accounts.update("bob", (old) -> new First(1));
			assertThat(deploy(Added.class, true).scan().map(Map.Entry::getValue)).containsExactly(new Added(1, 0),
					new Added(1, 0));
		}

		@ParameterizedTest
		@ValueSource(booleans = { true, false })
		void aRenamedFieldStopsTheStartAndChangesNothing(boolean durable) throws Exception {
			KeyedState<First> first = deploy(First.class, durable);
			IntStream.range(0, 30).forEach((i) -> first.update("key " + i, (old) -> new First(100)));
			KeyedState<Renamed> accounts = deploy(Renamed.class, durable);
			assertThatExceptionOfType(StartFailureException.class).isThrownBy(this.owner.runtime::requireNoRenamedField)
				.withMessageContainingAll("'accounts'", "'balance'", "'cents'");
			assertThatExceptionOfType(DataRetrievalFailureException.class)
				.isThrownBy(() -> accounts.update("key 0", (old) -> new Renamed(1)));
			assertThat(deploy(First.class, durable).get("key 0")).isEqualTo(new First(100));
		}

		@Test
		void aFewValuesWithARenamedFieldFailOnlyTheirOwnReads() throws Exception {
			deploy(Renamed.class, true).update("ada", (old) -> new Renamed(100));
			KeyedState<First> accounts = deploy(First.class, true);
			accounts.update("bob", (old) -> new First(1));
			this.owner.runtime.requireNoRenamedField();
			assertThatExceptionOfType(DataRetrievalFailureException.class).isThrownBy(() -> accounts.get("ada"));
		}

		@Test
		void aStoredAnswerIgnoresAnAddedFieldAndRefusesARenamedOne() throws Exception {
			deploy(First.class, true).invokeOnce("ada", "1", "pay", Added.class, (entry) -> new Added(5, 50));
			KeyedState<First> accounts = deploy(First.class, true);
			assertThat(accounts.invokeOnce("ada", "1", "pay", First.class, (entry) -> new First(0)))
				.isEqualTo(new First(5));
			assertThatExceptionOfType(DataRetrievalFailureException.class)
				.isThrownBy(() -> accounts.invokeOnce("ada", "1", "pay", Renamed.class, (entry) -> new Renamed(0)));
		}

		@Test
		void anEmptyOptionalIsAnAnswer() throws Exception {
			KeyedState<First> accounts = deploy(First.class, true);
			for (int attempt = 0; attempt < 2; attempt++) {
				Object answer = accounts.invokeOnce("ada", "1", "find", Optional.class, (entry) -> Optional.empty());
				assertThat(answer).isEqualTo(Optional.empty());
			}
		}

		@ParameterizedTest
		@ValueSource(booleans = { true, false })
		void aFunctionThatChangesAValueWithoutSettingItFails(boolean durable) throws Exception {
			KeyedState<Cart> carts = deploy(Cart.class, durable);
			carts.update("ada", (old) -> new Cart(new ArrayList<>()));
			assertThatIllegalStateException()
				.isThrownBy(() -> carts.invoke("ada", (entry) -> entry.getValue().items().add("tea")))
				.withMessageContainingAll("'accounts'", "setValue");
			assertThat(carts.<Integer>invoke("ada", (entry) -> entry.getValue().items().size())).isZero();
		}

		@Test
		void anUpdateThatBreaksTheOrderOfASortedMapFails() throws Exception {
			KeyedState<Days> days = deploy(Days.class, true);
			days.update("ada", (old) -> new Days(new TreeMap<>(Map.of(7, 1L))));
			assertThatIllegalArgumentException().isThrownBy(() -> days.update("ada", (old) -> {
				old.counts().put(5, 1L);
				return old;
			})).withMessageContaining("SortedMap");
		}

		@Test
		void anOperatorsEditMustBeCompleteAndKeepsAnUnknownField() throws Exception {
			deploy(Added.class, true).update("ada", (old) -> new Added(100, 50));
			KeyedState<First> accounts = deploy(First.class, true);
			assertThatIllegalArgumentException().isThrownBy(() -> edit("{}")).withMessageContaining("value.balance");
			assertThatIllegalArgumentException().isThrownBy(() -> edit("{\"balance\":\"7\"}"))
				.withMessageContaining("number at value.balance");
			edit("{\"balance\":7,\"points\":50}");
			accounts.update("ada", (old) -> new First(old.balance() + 1));
			assertThat(deploy(Added.class, true).get("ada")).isEqualTo(new Added(8, 50));
		}

		@Test
		void anEditWithoutAVersionOverwritesAnyValue() throws Exception {
			KeyedState<First> accounts = deploy(First.class, true);
			accounts.update("ada", (old) -> new First(1));
			CurrentShard.runFor(this.owner.shard, () -> {
				this.owner.runtime.repair("orders", "accounts", "ada", "{\"balance\":7}", null);
				return null;
			});
			assertThat(accounts.get("ada")).isEqualTo(new First(7));
		}

		private void edit(String json) {
			StateRuntime runtime = this.owner.runtime;
			CurrentShard.runFor(this.owner.shard, () -> {
				runtime.repair("orders", "accounts", "ada", json, runtime.view("orders", "accounts", "ada").version());
				return null;
			});
		}

	}

}
