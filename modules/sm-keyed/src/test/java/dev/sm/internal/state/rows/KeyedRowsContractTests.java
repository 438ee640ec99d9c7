package dev.sm.internal.state.rows;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.MySqlSetup;
import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.TransactionListeners;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.start.StartFailureException;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.StateDatabases;
import dev.sm.internal.state.key.KeyLocks;
import dev.sm.state.KeyedRows;
import dev.sm.state.RequestIdReusedException;
import jakarta.persistence.Version;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.FieldSource;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.DataRetrievalFailureException;
import org.springframework.dao.EmptyResultDataAccessException;
import org.springframework.dao.TransientDataAccessException;
import org.springframework.jdbc.support.JdbcTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** What {@link KeyedRows} promises, on each database. */
class KeyedRowsContractTests {

	private static final UUID ID = UUID.fromString("8e03978e-40d5-43e8-bc93-6894a57f9324");

	@Nested
	class H2 extends Contract {

		H2() {
			super(StateDatabases.h2(), "uuid", "timestamp",
					"select count(blocker_id) from information_schema.sessions");
		}

	}

	@Nested
	@Tag("full")
	class PostgreSql extends OnServer {

		PostgreSql() {
			super(StateDatabases.postgreSql(), "uuid", "timestamp", "select count(*) from pg_locks where not granted");
		}

		@Test
		void deferredConstraintFailsOnlyTheResponsibleCaller() {
			sql("alter table hot_account add unique (credits, name) deferrable initially deferred");
			sql("update hot_account set name = 'ada', credits = 7 where id = 2");
			List<Object> results = outcomes(concurrently(() -> add(1), () -> set(7)));
			assertThat(results.get(0)).isEqualTo(1L);
			assertThat(results.get(1)).isInstanceOf(DataIntegrityViolationException.class);
		}

		@Test
		void deferredTriggerWithItsOwnErrorCodeFailsOnlyTheResponsibleCaller() {
			sql("create function hot_refuse() returns trigger language plpgsql as $$ begin raise sqlstate 'AB123'; end $$");
			afterTheTest("drop function hot_refuse cascade");
			sql("create constraint trigger refuse after update on hot_account initially deferred "
					+ "for each row when (new.credits = 7) execute function hot_refuse()");
			List<Object> results = outcomes(concurrently(() -> add(1), () -> set(7)));
			assertThat(results.get(0)).isEqualTo(1L);
			assertThat(results.get(1)).isInstanceOf(DataAccessException.class);
			assertThat(credits(1)).isOne();
		}

		private Balance set(long credits) {
			return this.balances.update("1", (old) -> new Balance(credits));
		}

		@Test
		void updateThatATriggerSkipsIsNotConfirmed() {
			sql("create function hot_skip() returns trigger language plpgsql as 'begin return null; end'");
			afterTheTest("drop function hot_skip cascade");
			sql("create trigger skip before update on hot_account for each row execute function hot_skip()");
			assertThatExceptionOfType(DataIntegrityViolationException.class).isThrownBy(() -> book("a", 5));
			assertThat(query("select count(*) from durable_receipt", Long.class)).isZero();
		}

		@Test
		void enumTypeAndTimeWithZoneAreWritten() {
			sql("create type hot_plan as enum ('FREE', 'PAID')");
			afterTheTest("drop type hot_plan");
			createTable("hot_own", "id int primary key, plan hot_plan, seen_at timestamptz");
			sql("insert into hot_own (id) values (1)");
			assertIsReadAsWritten(this.owner.rows("hot_own", "id", Visit.class), "1",
					new Visit(Plan.PAID, Instant.ofEpochSecond(1_800_000_000)));
		}

		@Test
		void partialIndexDoesNotMakeAKeyUnique() {
			sql("create unique index on hot_account (name) where credits > 0");
			assertMistake("hot_account", "name", Balance.class, "'name' is not unique");
		}

		@Test
		void rowThatRefersToALockedRowCanBeInserted() {
			createTable("hot_line", "account bigint references hot_account");
			this.balances.invoke("1", (row) -> {
				OtherThread.run(() -> sql("insert into hot_line values (1)"));
				return add(row, 1);
			});
			assertThat(query("select count(*) from hot_line", Long.class)).isOne();
		}

	}

	@Nested
	@Tag("full")
	class PostgreSqlAtSerializable extends Contract {

		PostgreSqlAtSerializable() {
			super(serializable(StateDatabases.postgreSql()), "uuid", "timestamp",
					"select count(*) from pg_locks where not granted");
		}

	}

	@Nested
	@Tag("full")
	class MariaDb extends OnMySql {

		MariaDb() {
			super(StateDatabases.mariaDb(), "uuid");
		}

	}

	@Nested
	@Tag("full")
	class MySqlWithoutAutoCommit extends OnMySql {

		MySqlWithoutAutoCommit() {
			super(StateDatabases.mySqlWithoutAutoCommit(), "char(36)");
		}

	}

	@Nested
	@Tag("nightly")
	@ParameterizedClass
	@EnumSource(MySqlSetup.class)
	class EachDriver extends OnMySql {

		EachDriver(MySqlSetup setup) {
			super(StateDatabases.of(setup, ""), "char(36)");
		}

	}

	@Nested
	@Tag("nightly")
	@ParameterizedClass
	@FieldSource("dev.sm.internal.state.StateDatabases#POSTGRESQL_SETTINGS")
	class EachPostgreSqlSetting extends OnServer {

		EachPostgreSqlSetting(String settings) {
			super(StateDatabases.postgreSql(settings), "uuid", "timestamp",
					"select count(*) from pg_locks where not granted");
		}

	}

	private static HikariDataSource serializable(HikariDataSource pool) {
		pool.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
		return pool;
	}

	abstract static class OnMySql extends OnServer {

		OnMySql(HikariDataSource pool, String uuidType) {
			super(pool, uuidType, "datetime", "select count(*) from information_schema.processlist "
					+ "where info like '%hot_account%for update' and id <> connection_id()");
		}

	}

	abstract static class OnServer extends Contract {

		OnServer(HikariDataSource pool, String uuidType, String timeType, String countWaiting) {
			super(pool, uuidType, timeType, countWaiting);
		}

		@Test
		void nextOwnerEndsTheTransactionOfAFrozenGroup() {
			String application = UUID.randomUUID().toString();
			TransactionListeners former = new TransactionListeners(application);
			former.listenTo(this.manager);
			former.shardReceived(this.owner.shard);
			TransactionListeners next = new TransactionListeners(application);
			next.listenTo(new JdbcTransactionManager(this.pool));
			LosableShard taken = new LosableShard("0", 2);
			// An instance marks its transactions only once it has tried that in the
			// background.
			OtherThread.waitUntil(() -> this.owner.transactions
				.execute((status) -> this.owner.fence.transactions().current().markForLock(taken, true) != null));
			assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.balances.invoke("1", (row) -> {
				next.shardReceived(taken);
				OtherThread.run(() -> sql("update hot_account set credits = 5 where id = 1"));
				return add(row, 1);
			}));
			assertThat(credits(1)).isEqualTo(5);
		}

	}

	abstract static class Contract extends RowsTestSupport {

		private final String uuidType;

		private final String timeType;

		private final String countWaiting;

		/**
		 * @param countWaiting counts the statements that wait for a lock
		 */
		Contract(HikariDataSource pool, String uuidType, String timeType, String countWaiting) {
			super(pool);
			this.uuidType = uuidType;
			this.timeType = timeType;
			this.countWaiting = countWaiting;
		}

		private void awaitLockWait(Future<?> caller) {
			OtherThread.waitUntil(() -> caller.isDone() || query(this.countWaiting, Long.class) > 0);
		}

		@Test
		void updateWritesOnlyItsRowAndItsColumns() {
			assertThat(add(5)).isEqualTo(5);
			assertThat(query("select concat(name, credits) from hot_account where id = 1", String.class))
				.isEqualTo("ada5");
			assertThat(credits(2)).isZero();
		}

		@Test
		void updateWaitsForAnotherWriterAndSeesItsValue() {
			add(1);
			List<Future<?>> callers = new ArrayList<>();
			inTransaction(() -> {
				sql("update hot_account set credits = credits + 100 where id = 1");
				callers.add(OtherThread.start(() -> add(1)));
				awaitLockWait(callers.get(0));
				callers.add(startInGroup(() -> add(1)));
				OtherThread.run(() -> book(this.balances, "2", "other row", 1));
			});
			assertThat(outcome(callers.get(1))).isEqualTo(103L);
			assertThat(credits(1)).isEqualTo(103);
			assertThat(this.groups).containsExactly(1, 1, 2);
		}

		@Test
		void callersOfARowThatStaysLockedGetAnError() {
			KeyedRows<Balance> impatient = balances(owner(Duration.ofSeconds(1)));
			inTransaction(() -> {
				sql("update hot_account set name = 'held' where id = 1");
				assertThat(outcome(OtherThread.start(() -> book(impatient, "1", "a", 1))))
					.isInstanceOf(TransientDataAccessException.class);
			});
			assertThat(credits(1)).isZero();
		}

		@Test
		void duplicateOnAnotherInstanceWaitsForTheLockAndGetsTheAnswer() {
			KeyedRows<Balance> other = balances(owner(KeyLocks.TIMEOUT));
			CompletableFuture<Long> duplicate = new CompletableFuture<>();
			this.balances.invokeOnce("1", "a", "book 5", Long.class, (row) -> {
				awaitLockWait(
						duplicate.completeAsync(() -> book(other, "1", "a", 5), (task) -> new Thread(task).start()));
				return add(row, 5);
			});
			assertThat(outcome(duplicate)).isEqualTo(5L);
			assertThat(credits(1)).isEqualTo(5);
		}

		@Test
		void callersShareOneTransactionAndEachSeesTheValueOfTheOneBefore() {
			book("earlier", 1);
			assertThat(outcomes(concurrently(() -> add(2), () -> book("a", 10), () -> book("earlier", 1),
					() -> book("a", 10), () -> book("b", 100))))
				.containsExactly(3L, 13L, 1L, 13L, 113L);
			assertThat(this.groups).containsExactly(1, 5);
			assertThat(List.of(book("a", 10), book("b", 100), credits(1))).containsExactly(13L, 113L, 113L);
			assertThat(this.owner.runtime.requestCounters().repeated()).isEqualTo(4);
		}

		@Test
		void rejectedWriteFailsOnlyTheResponsibleCaller() {
			List<Object> results = outcomes(
					concurrently(() -> sendAndAdd(1), () -> sendAndAdd(5000), () -> book("a", 1)));
			assertThat(results.get(1)).isInstanceOf(DataAccessException.class);
			assertThat(List.of(results.get(0), results.get(2))).containsExactlyInAnyOrder(1L, 2L);
			assertThat(credits(1)).isEqualTo(2);
			assertThat(storedMessages()).isOne();
			assertThat(this.groups).containsExactly(3, 1, 1, 1);
		}

		private long sendAndAdd(long credits) {
			return this.balances.invoke("1", (row) -> {
				this.mails.send("1", "added");
				return add(row, credits);
			});
		}

		@Test
		void answerIsStoredWithoutAWriteAndOutlivesItsRow() {
			assertThat(this.balances.invokeOnce("1", "a", "look", String.class, (row) -> "refused"))
				.isEqualTo("refused");
			sql("delete from hot_account where id = 1");
			assertThat(this.balances.invokeOnce("1", "a", "look", String.class, (row) -> "again")).isEqualTo("refused");
			assertThatExceptionOfType(RequestIdReusedException.class).isThrownBy(() -> book("a", 1));
			assertThatExceptionOfType(EmptyResultDataAccessException.class).isThrownBy(() -> book("b", 1));
			assertThat(book(this.balances, "2", "a", 7)).isEqualTo(7);
		}

		@Test
		void keyThatIsNoNumberFindsNoRowAndIsNotQuoted() {
			for (String key : List.of("1secret", "1.0", "", "9".repeat(30))) {
				assertThatExceptionOfType(EmptyResultDataAccessException.class)
					.isThrownBy(() -> book(this.balances, key, "a", 1))
					.satisfies((error) -> assertThat(error).hasNoCause().hasMessageNotContaining("secret"));
			}
			assertThat(credits(1)).isZero();
		}

		@Test
		void spellingsOfAKeyShareTheirRequestIds() {
			assertSpellingsShareIds("bigint", 42L, "42", " 042");
			assertSpellingsShareIds("decimal(30)", new BigDecimal("1" + "0".repeat(25)), "1" + "0".repeat(25),
					"+1" + "0".repeat(25));
			assertSpellingsShareIds("char(10)", "ada", "ada", "ada");
			assertSpellingsShareIds("varchar(10)", "it's", "it's", "it's");
		}

		/** The second spelling must not book again, and the first not after a delete. */
		final void assertSpellingsShareIds(String type, Object stored, String first, String second) {
			String table = "hot_key_" + type.replaceAll("\\W", "");
			createTable(table, "id " + type + " primary key, credits bigint");
			sql("insert into " + table + " values (?, 0)", stored);
			KeyedRows<Balance> rows = this.owner.rows(table, "id", Balance.class);
			assertThat(List.of(book(rows, second, "a", 5), book(rows, first, "a", 5))).as(type).containsOnly(5L);
			sql("delete from " + table);
			assertThat(book(rows, first, "a", 5)).as(type).isEqualTo(5);
		}

		@Test
		void uuidIsAKeyInEitherCase() {
			boolean postgreSql = this.pool.getJdbcUrl().contains("postgresql");
			String upperCase = "8E03978E-40D5-43E8-BC93-6894A57F9324";
			assertSpellingsShareIds(this.uuidType, postgreSql ? ID : ID.toString(), ID.toString(), upperCase);
			if (!postgreSql) {
				assertSpellingsShareIds("binary(16)",
						ByteBuffer.allocate(16)
							.putLong(ID.getMostSignificantBits())
							.putLong(ID.getLeastSignificantBits())
							.array(),
						ID.toString(), upperCase);
				// These databases compare texts without their case.
				assertSpellingsShareIds("varchar(20)", "ada", "ada", "ADA");
				createTable("hot_binary", "id int primary key, token binary(16)");
				sql("insert into hot_binary (id) values (1)");
				assertIsReadAsWritten(this.owner.rows("hot_binary", "id", Token.class), "1", new Token(ID));
			}
		}

		@Test
		void eachTypeIsReadAsItWasWritten() {
			createTable("hot_types", """
					id int primary key, small smallint, huge decimal(30), price decimal(10, 2), ratio double precision,
					note varchar(100), active boolean, plan varchar(10), former_plan smallint, token %1$s, born date,
					opens time, local_at %2$s, seen_at %2$s, offset_at %2$s, zoned_at %2$s""".formatted(this.uuidType,
					this.timeType));
			sql("insert into hot_types (id) values (1)");
			KeyedRows<Types> rows = this.owner.rows("hot_types", "id", Types.class);
			Types empty = rows.invoke("1", (row) -> row.getValue());
			OffsetDateTime time = OffsetDateTime.of(2027, 7, 1, 12, 30, 5, 0, ZoneOffset.UTC);
			assertIsReadAsWritten(rows, "1",
					new Types((short) 7, BigInteger.TEN.pow(25), new BigDecimal("1.50"), 0.1, "'); -- ü", true,
							Plan.PAID, Plan.PAID, ID, time.toLocalDate(), time.toLocalTime(), time.toLocalDateTime(),
							time.toInstant(), time, time.toZonedDateTime()));
			assertThat(query("select concat(plan, former_plan) from hot_types", String.class)).isEqualTo("PAID1");
			assertIsReadAsWritten(rows, "1", empty);
		}

		final <V> void assertIsReadAsWritten(KeyedRows<V> rows, String key, V value) {
			rows.invokeOnce(key, UUID.randomUUID().toString(), "set", Boolean.class,
					(row) -> row.setValue(value) != null);
			assertThat(rows.update(key, UnaryOperator.identity())).isEqualTo(value);
		}

		@Test
		void pointInTimeIsStoredInUtcIfAnEntityHasTheTable() {
			createTable("hot_visit", "id int primary key, plan varchar(10), seen_at " + this.timeType);
			sql("insert into hot_visit (id) values (1)");
			KeyedRows<Visit> rows = this.owner.rows("hot_visit", "id", Visit.class);
			this.owner.runtime.rows().checkAll(DeclaredRows::recordEntity);
			assertIsReadAsWritten(rows, "1", new Visit(Plan.FREE, Instant.parse("2027-07-01T12:00:00Z")));
			assertThat(query("select seen_at from hot_visit", LocalDateTime.class)).isEqualTo("2027-07-01T12:00:00");
		}

		@Test
		void rowThatItsRecordCannotHoldIsReportedWithItsTable() {
			sql("update hot_account set credits = null");
			assertThatExceptionOfType(DataRetrievalFailureException.class).isThrownBy(() -> add(1))
				.withMessageContaining("'hot_account'");
		}

		@Test
		void nextChangeOfAGroupGetsTheNumberAsTheDatabaseRoundsIt() {
			createTable("hot_price", "id int primary key, price decimal(10, 2)");
			sql("insert into hot_price values (1, 0)");
			KeyedRows<Price> rows = this.owner.rows("hot_price", "id", Price.class);
			UnaryOperator<Price> addFee = (old) -> new Price(old.price().add(new BigDecimal("0.005")));
			outcomes(concurrently(() -> rows.update("1", addFee), () -> rows.update("1", addFee)));
			assertThat(query("select price from hot_price", BigDecimal.class)).isEqualTo("0.02");
		}

		@Test
		void eachChangeRaisesTheVersionWhateverItHasSet() {
			createTable("hot_versioned", "id int primary key, credits bigint, version int");
			sql("insert into hot_versioned values (1, 0, null)");
			KeyedRows<Versioned> rows = this.owner.rows("hot_versioned", "id", Versioned.class);
			assertThat(outcomes(concurrently(() -> rows.update("1", (old) -> new Versioned(1, 5, 77)),
					() -> rows.invoke("1", (row) -> row.getValue()),
					() -> rows.update("1", (old) -> new Versioned(1, 0, 0)))))
				.containsExactly(new Versioned(1, 5, 1), new Versioned(1, 5, 1), new Versioned(1, 0, 2));
			assertThatIllegalArgumentException().isThrownBy(() -> rows.update("1", (old) -> new Versioned(9, 1, 0)))
				.withMessageContaining("key");
			DeclaredRows<?> declared = (DeclaredRows<?>) this.owner.states.rows("hot_versioned", "id", Versioned.class);
			assertThat(List.of("VERSION", "credits")).map(declared::raisesVersion).containsExactly(true, false);
			assertThat(query("select version from hot_versioned where id = 1", Integer.class)).isEqualTo(2);
		}

		@Test
		void updateInATransactionCommitsAndRollsBackWithIt() {
			this.owner.transactions.executeWithoutResult((status) -> {
				assertThat(List.of(sendAndAdd(5), add(1))).containsExactly(5L, 6L);
				assertThatIllegalStateException().isThrownBy(() -> book("a", 1));
				status.setRollbackOnly();
			});
			assertThat(List.of(credits(1), storedMessages())).containsOnly(0L);
			inTransaction(() -> sendAndAdd(1));
			assertThat(List.of(credits(1), storedMessages())).containsOnly(1L);
			assertThat(this.groups).isEmpty();
		}

		@Test
		void timersAreSetAndRemovedInTheOrderOfTheChanges() {
			Instant due = Instant.now().plus(Duration.ofDays(1));
			List.of("removed", "set again", "kept").forEach((timer) -> this.mails.schedule("1", timer, "old", due));
			outcomes(concurrently(() -> inChange(() -> this.mails.unschedule("1", "removed")),
					() -> inChange(() -> this.mails.unschedule("1", "set again")),
					() -> inChange(() -> this.mails.schedule("1", "set again", "new", due)),
					() -> inChange(() -> this.mails.schedule("1", "brief", "new", due)),
					() -> inChange(() -> this.mails.unschedule("1", "brief")),
					() -> inChange(() -> this.mails.unschedule("1", "never set")), () -> inChange(() -> {
						this.mails.unschedule("1", "kept");
						throw new UnsupportedOperationException();
					})));
			assertThat(storedMessages()).isEqualTo(2);
			assertThat(this.mails.cancel("1", "set again")).isTrue();
			this.mails.unschedule("1", "kept");
			assertThat(storedMessages()).isZero();
		}

		private boolean inChange(Runnable work) {
			return this.balances.invokeOnce("1", UUID.randomUUID().toString(), "", Boolean.class, (row) -> {
				work.run();
				return true;
			});
		}

		@Test
		void namesMayBeReservedWordsInAnyCaseAndWithTheirSchema() throws Exception {
			String quote;
			String schema;
			try (Connection connection = this.pool.getConnection()) {
				quote = connection.getMetaData().getIdentifierQuoteString();
				schema = (connection.getSchema() != null) ? connection.getSchema() : connection.getCatalog();
			}
			createTable("hot_words", "id int primary key, " + quote + "limit" + quote + " int");
			sql("insert into hot_words values (1, 0)");
			assertIsReadAsWritten(this.owner.rows(schema + ".hot_words ", "ID", Limit.class), "1", new Limit(5));
		}

		@Test
		void tableThatDoesNotFitIsNamed() {
			createTable("hot_odd", "a int, b int, credits decimal(10, 2), ratio float not null unique, unique (a, b)");
			assertMistake("hot_missing", "id", Balance.class, "'hot_missing' cannot", "does not exist");
			assertMistake("hot_account", "number", Balance.class, "no column 'number'");
			assertMistake("hot_account", "id", Visit.class, "no column 'plan'");
			assertMistake("hot_account", "name", Balance.class, "is not unique");
			assertMistake("hot_odd", "a", Balance.class, "is not unique");
			assertMistake("hot_odd", "ratio", Balance.class, "has the type");
			sql("create unique index hot_odd_b on hot_odd (b)");
			assertMistake("hot_odd", "b", Balance.class, "'credits' would lose the decimal places");
			assertMistake("hot_account", "id", Names.class, "'name' has the type java.util.List");
			assertMistake("hot_account", "id", TextVersion.class, "'name' is a version");
		}

		final void assertMistake(String table, String keyColumn, Class<?> type, String... texts) {
			Owner starting = owner(KeyLocks.TIMEOUT);
			starting.states.rows(table, keyColumn, type);
			assertThatExceptionOfType(StartFailureException.class)
				.isThrownBy(() -> starting.runtime.rows().checkAll(DeclaredRows::checkTable))
				.withMessageContainingAll(texts);
			assertThatExceptionOfType(StartFailureException.class).as("a declaration after the startup")
				.isThrownBy(() -> starting.states.rows(table, keyColumn, type));
		}

	}

	enum Plan {

		FREE, PAID

	}

	record Types(Short small, BigInteger huge, BigDecimal price, Double ratio, String note, Boolean active, Plan plan,
			Plan formerPlan, UUID token, LocalDate born, LocalTime opens, LocalDateTime localAt, Instant seenAt,
			OffsetDateTime offsetAt, ZonedDateTime zonedAt) {
	}

	record Visit(Plan plan, Instant seenAt) {
	}

	record Token(UUID token) {
	}

	record Price(BigDecimal price) {
	}

	record Limit(int limit) {
	}

	record Names(List<String> name) {
	}

	record TextVersion(@Version String name) {
	}

	record Versioned(int id, long credits, @Version Integer version) {
	}

}
