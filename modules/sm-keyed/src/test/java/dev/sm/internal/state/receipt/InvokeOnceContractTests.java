package dev.sm.internal.state.receipt;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.MySqlSetup;
import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.StateDatabases;
import dev.sm.internal.state.UndeliveredInbox;
import dev.sm.internal.state.table.InMemoryStateTable;
import dev.sm.message.Inbox;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedState;
import dev.sm.state.RequestIdReusedException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.FieldSource;

import org.springframework.dao.DataRetrievalFailureException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** What {@code invokeOnce} promises, on each table. */
class InvokeOnceContractTests {

	/** The answer to a payment that the balance does not cover. */
	static final long REFUSED = -1;

	/** Books an amount for the key "ada", and returns the new balance. */
	static long book(KeyedState<Long> balances, String id, long cents) {
		return balances.invokeOnce("ada", id, "book " + cents, Long.class, (entry) -> add(entry, cents));
	}

	static long add(Map.Entry<String, Long> entry, long cents) {
		long balance = Objects.requireNonNullElse(entry.getValue(), 0L) + cents;
		if (balance < 0) {
			return REFUSED;
		}
		entry.setValue(balance);
		return balance;
	}

	@Nested
	class WithoutADatabase extends Contract {

		private final InMemoryStateTable table = new InMemoryStateTable();

		@Override
		Owner owner(long epoch) {
			return new Owner(null, this.table, epoch, Owner.LARGE_CACHE);
		}

		@Test
		void nextOwnerDoesNotRepeatARequestThatCommitsAfterItsLookup() {
			KeyedState<Long> next = owner(2).durable("balances", Long.class);
			List<Future<Long>> retries = new ArrayList<>();
			this.balances.invokeOnce("ada", "a", "book 5", Long.class, (entry) -> {
				retries.add(OtherThread.startWaiting(() -> book(next, "a", 5)));
				return add(entry, 5);
			});
			assertThat(retries.get(0)).succeedsWithin(OtherThread.TIMEOUT).isEqualTo(5L);
			assertThat(next.get("ada")).isEqualTo(5);
		}

	}

	@Nested
	class H2 extends OnTestDatabase {

		H2() {
			super(new TestDatabase(Dialect.H2, Owner.SCHEMA));
		}

	}

	@Nested
	class H2AsMySql extends OnTestDatabase {

		H2AsMySql() {
			super(new TestDatabase(Dialect.MYSQL, Owner.SCHEMA));
		}

	}

	@Nested
	@Tag("full")
	class PostgreSql extends OnServer {

		PostgreSql() {
			super(StateDatabases.postgreSql());
		}

	}

	@Nested
	@Tag("full")
	class MariaDb extends OnServer {

		MariaDb() {
			super(StateDatabases.mariaDb());
		}

	}

	@Nested
	@Tag("full")
	class MySqlWithoutAutoCommit extends OnServer {

		MySqlWithoutAutoCommit() {
			super(StateDatabases.mySqlWithoutAutoCommit());
		}

	}

	@Nested
	@Tag("nightly")
	@ParameterizedClass
	@EnumSource(MySqlSetup.class)
	class EachDriver extends OnServer {

		EachDriver(MySqlSetup setup) {
			super(StateDatabases.of(setup, ""));
		}

	}

	@Nested
	@Tag("nightly")
	@ParameterizedClass
	@FieldSource("dev.sm.internal.state.StateDatabases#POSTGRESQL_SETTINGS")
	class EachPostgreSqlSetting extends OnServer {

		EachPostgreSqlSetting(String settings) {
			super(StateDatabases.postgreSql(settings));
		}

	}

	abstract static class Contract {

		Owner owner;

		KeyedState<Long> balances;

		abstract Owner owner(long epoch);

		@BeforeEach
		void declare() {
			this.owner = owner(1);
			this.balances = this.owner.durable("balances", Long.class);
		}

		@Test
		void retryGetsTheFirstAnswerAtAnyOwner() {
			assertThat(book(this.balances, "a", 5)).isEqualTo(5);
			assertThat(book(this.balances, "b", 1)).isEqualTo(6);
			assertThat(book(this.balances, "a", 5)).isEqualTo(5);
			KeyedState<Long> next = owner(2).durable("balances", Long.class);
			assertThat(book(next, "a", 5)).isEqualTo(5);
			assertThat(next.get("ada")).isEqualTo(6);
			assertThat(this.owner.runtime.requestCounters().repeated()).isOne();
		}

		@Test
		void reusedIdWithADifferentFingerprintIsRejected() {
			book(this.balances, "a", 5);
			assertThatExceptionOfType(RequestIdReusedException.class).isThrownBy(() -> book(this.balances, "a", 6));
			assertThat(this.balances.get("ada")).isEqualTo(5);
			assertThat(this.owner.runtime.requestCounters().reused()).isOne();
			assertThat(this.owner.runtime.requestCounters().repeated()).isZero();
		}

		@Test
		void answerWithoutAValueChangeIsStoredWhetherOrNotTheKeyHasAValue() {
			assertThat(book(this.balances, "without", -5)).isEqualTo(REFUSED);
			book(this.balances, "a", 1);
			assertThat(book(this.balances, "with", -5)).isEqualTo(REFUSED);
			book(this.balances, "b", 20);
			assertThat(book(this.balances, "without", -5)).isEqualTo(REFUSED);
			assertThat(book(this.balances, "with", -5)).isEqualTo(REFUSED);
		}

		@Test
		void nullIsStoredAsAnAnswer() {
			assertThat(this.balances.<Long>invokeOnce("ada", "a", "", Long.class, (entry) -> null)).isNull();
			assertThat(this.balances.invokeOnce("ada", "a", "", Long.class, (entry) -> 1L)).isNull();
		}

		@Test
		void requestIdCanBeReusedIfTheChangeThrows() {
			assertThatExceptionOfType(ArithmeticException.class)
				.isThrownBy(() -> this.balances.invokeOnce("ada", "a", "book 5", Long.class, (entry) -> {
					entry.setValue(100L);
					throw new ArithmeticException();
				}));
			assertThat(book(this.balances, "a", 5)).isEqualTo(5);
		}

		@Test
		void receiptsAreKeptAfterTheValueIsRemoved() {
			Function<Map.Entry<String, Long>, Long> close = (entry) -> entry.setValue(null);
			book(this.balances, "a", 5);
			assertThat(this.balances.invokeOnce("ada", "b", "close", Long.class, close)).isEqualTo(5);
			assertThat(book(this.balances, "a", 5)).isEqualTo(5);
			assertThat(this.balances.get("ada")).isNull();
			book(this.balances, "c", 2);
			assertThat(this.balances.invokeOnce("ada", "b", "close", Long.class, close)).isEqualTo(5);
			assertThat(this.balances.get("ada")).isEqualTo(2);
		}

		@Test
		void requestIdsAreComparedExactly() {
			assertThat(Stream.of("a", "A", "a ", "ä", "x".repeat(3000), "x".repeat(3001), "ä")
				.map((id) -> book(this.balances, id, 1))).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 4L);
		}

		@Test
		void eachKeyAndEachStateHasItsOwnIds() {
			book(this.balances, "a", 5);
			assertThat(this.balances.invokeOnce("bob", "a", "book 5", Long.class, (entry) -> 7L)).isEqualTo(7);
			assertThat(book(this.owner.durable("points", Long.class), "a", 9)).isEqualTo(9);
		}

		@Test
		void requestIdThatIsTooLongChangesNothing() {
			assertThatIllegalArgumentException().isThrownBy(() -> book(this.balances, "i".repeat(65_537), 1))
				.withMessageContainingAll("request id", "'balances'", "65537 bytes", "65536");
			assertThat(book(this.balances, "i".repeat(65_536), 2)).isEqualTo(2);
		}

		@Test
		void answerThatCannotBeStoredChangesNothing() {
			// JSON adds two quotes to a text.
			String largest = "x".repeat(64 * 1024 - 2);
			assertThatIllegalArgumentException().isThrownBy(() -> addOneAndAnswer(largest + "x", String.class))
				.withMessageContainingAll("'balances'", "65537");
			assertThatIllegalArgumentException().isThrownBy(() -> addOneAndAnswer(Thread::yield, Runnable.class));
			assertThat(this.balances.get("ada")).isNull();
			assertThat(addOneAndAnswer(largest, String.class)).isEqualTo(largest);
			assertThat(addOneAndAnswer("another", String.class)).isEqualTo(largest);
		}

		@Test
		void storedAnswerThatCannotBeReadDoesNotRunTheChangeAgain() {
			addOneAndAnswer("text", String.class);
			assertThatExceptionOfType(DataRetrievalFailureException.class)
				.isThrownBy(() -> addOneAndAnswer(1L, Long.class));
			assertThat(this.balances.get("ada")).isOne();
		}

		private <R> R addOneAndAnswer(R answer, Class<R> type) {
			return this.balances.invokeOnce("ada", "a", "book 1", type, (entry) -> {
				add(entry, 1);
				return answer;
			});
		}

		@Test
		void blankIdAndMissingFingerprintAreRejected() {
			assertThatIllegalArgumentException().isThrownBy(() -> book(this.balances, " ", 5))
				.withMessageContaining("'balances' must not be blank");
			assertThatIllegalArgumentException()
				.isThrownBy(() -> this.balances.invokeOnce("ada", "a", null, Long.class, (entry) -> add(entry, 5)))
				.withMessageContaining("'balances' must not be null");
			assertThat(this.balances.get("ada")).isNull();
		}

		@Test
		void retryIsRejectedInsideATransactionOfAnyDatabase() {
			book(this.balances, "a", 5);
			TransactionTemplate other = new TransactionTemplate(
					new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
			assertThatIllegalStateException().isThrownBy(() -> other.execute((status) -> book(this.balances, "a", 5)))
				.withMessageContaining("inside a transaction");
		}

		@Test
		void retryIsRejectedInsideAnotherChange() {
			book(this.balances, "a", 5);
			assertThatIllegalStateException()
				.isThrownBy(() -> this.balances.update("bob", (none) -> book(this.balances, "a", 5)))
				.withMessageContaining("another change");
		}

		@Test
		void retryIsRejectedOutsideTheShardOfItsKey() {
			book(this.balances, "a", 5);
			assertThatIllegalStateException()
				.isThrownBy(() -> book(this.owner.states.durable("balances", Long.class), "a", 5));
		}

		@Test
		void invokeOnceIsRejectedOnAWriteBehindState() {
			assertThatIllegalStateException()
				.isThrownBy(() -> book(this.owner.writeBehind("likes", Long.class), "a", 5))
				.withMessageContaining("Declare the state as durable");
		}

		@Test
		void formerOwnerStoresNoReceipt() {
			this.balances.get("ada");
			KeyedState<Long> next = owner(2).durable("balances", Long.class);
			book(next, "a", 5);
			assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> book(this.balances, "b", -9));
			assertThat(book(next, "c", 9)).isEqualTo(14);
			assertThat(book(next, "b", -9)).isEqualTo(5);
		}

		@Test
		void receiptIsDeletedOnlyAfterItsRetention() {
			book(this.balances, "a", 5);
			this.owner.advance(Owner.RETENTION.minusMillis(1));
			book(this.balances, "b", 1);
			this.owner.runPeriodicTasks();
			this.owner.advance(Duration.ofMillis(1));
			assertThat(book(this.balances, "a", 5)).as("before the next cleanup").isEqualTo(5);
			this.owner.runPeriodicTasks();
			assertThat(book(this.balances, "a", 5)).isEqualTo(11);
			assertThat(book(this.balances, "b", 1)).isEqualTo(6);
		}

	}

	abstract static class DatabaseContract extends Contract {

		final HikariDataSource pool;

		final JdbcTemplate jdbc;

		DatabaseContract(HikariDataSource pool) {
			pool.setMaximumPoolSize(4);
			this.pool = pool;
			this.jdbc = new JdbcTemplate(pool);
		}

		@Override
		Owner owner(long epoch) {
			return new Owner(this.pool, epoch, Owner.LARGE_CACHE);
		}

		/**
		 * Books as an earlier attempt whose commit arrives late. It shares only the
		 * tables with the owner, so neither the request's lock nor the cache knows of it.
		 */
		private void commitLate(String id, long cents) {
			OtherThread.run(() -> book(owner(1).durable("balances", Long.class), id, cents));
		}

		@Test
		void primaryKeyStopsADuplicateThatHasPassedTheLookup() {
			book(this.balances, "a", 1);
			// The late attempt changes no value, so only its receipt is in the way.
			assertThat(this.balances.invokeOnce("ada", "b", "book -5", Long.class, (entry) -> {
				OtherThread.run(() -> owner(1).durable("balances", Long.class)
					.invokeOnce("ada", "b", "book -5", Long.class, (same) -> REFUSED));
				return add(entry, 100);
			})).isEqualTo(REFUSED);
			assertThat(this.balances.get("ada")).isOne();
		}

		@Test
		void retryGetsTheStoredAnswerIfItsChangeThrowsAfterAnEarlierAttemptCommits() {
			book(this.balances, "a", 5);
			assertThat(this.balances.<Long>invokeOnce("ada", "b", "book -5", Long.class, (entry) -> {
				commitLate("b", -5);
				throw new IllegalStateException("not enough money");
			})).isZero();
		}

		@Test
		void receiptThatIsFoundLateMustHaveTheSameFingerprint() {
			assertThatExceptionOfType(RequestIdReusedException.class)
				.isThrownBy(() -> this.balances.invokeOnce("ada", "a", "book 6", Long.class, (entry) -> {
					commitLate("a", 5);
					return add(entry, 6);
				}));
			assertThat(this.balances.get("ada")).isEqualTo(5);
		}

		@Test
		void readAfterAStoredAnswerDoesNotGetTheOlderCachedValue() {
			book(this.balances, "a", 5);
			commitLate("b", 1);
			assertThat(book(this.balances, "b", 1)).isEqualTo(6);
			assertThat(this.balances.get("ada")).isEqualTo(6);
		}

		@Test
		void updateOfAStaleValueStoresNoReceipt() {
			book(this.balances, "a", 5);
			commitLate("b", 1);
			assertThatExceptionOfType(OptimisticLockingFailureException.class)
				.isThrownBy(() -> book(this.balances, "c", 2));
			assertThat(book(this.balances, "c", 2)).isEqualTo(8);
		}

		@Test
		void messageOfARequestIsSentOnce() {
			Inbox<String> mails = UndeliveredInbox.of(this.owner);
			for (int attempt = 0; attempt < 2; attempt++) {
				this.balances.invokeOnce("ada", "a", "book 5", Long.class, (entry) -> {
					mails.send("ada", "booked");
					return add(entry, 5);
				});
			}
			assertThat(mails.status("ada").waiting()).isOne();
		}

		@Test
		void cleanupDeletesMoreThanOnePage() {
			inTransaction(() -> IntStream.range(0, 450).forEach((number) -> insertReceipt("expired-" + number, 0)));
			this.owner.runPeriodicTasks();
			assertThat(storedRequests()).isEmpty();
		}

		/** A cleanup that waited for an update while it holds locks could deadlock. */
		@Test
		void cleanupDoesNotWaitForAnUncommittedReceipt() {
			inTransaction(() -> Stream.of("a", "c", "d", "e").forEach((hash) -> insertReceipt(hash, 0)));
			inTransaction(() -> {
				insertReceipt("b", Long.MAX_VALUE);
				OtherThread.run(this.owner::runPeriodicTasks);
			});
			assertThat(storedRequests()).containsExactly("b");
		}

		void inTransaction(Runnable work) {
			this.owner.transactions.executeWithoutResult((status) -> work.run());
		}

		private void insertReceipt(String requestHash, long expiresAtMillis) {
			this.jdbc.update("insert into durable_receipt values (?, '', '', ?, ?)", requestHash, new byte[1],
					expiresAtMillis);
		}

		private List<String> storedRequests() {
			return this.jdbc.queryForList("select request_hash from durable_receipt", String.class);
		}

	}

	abstract static class OnTestDatabase extends DatabaseContract {

		private final TestDatabase database;

		OnTestDatabase(TestDatabase database) {
			super(database.pool());
			this.database = database;
		}

		@AfterEach
		void close() throws SQLException {
			this.database.close();
		}

	}

	abstract static class OnServer extends DatabaseContract {

		OnServer(HikariDataSource pool) {
			super(pool);
		}

		@AfterEach
		void close() {
			try (this.pool) {
				inTransaction(() -> this.jdbc.execute("delete from durable_message"));
				StateDatabases.clear(this.pool);
			}
		}

	}

}
