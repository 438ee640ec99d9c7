package dev.sm.internal.state.group;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.MySqlSetup;
import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.StateDatabases;
import dev.sm.internal.state.group.KeyWrite.Kind;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.internal.state.table.StateRow;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The statements of groups, on each database. These tests call the writers directly, so
 * no separate retry can hide a fault. Ada's write is the one that is affected.
 */
class GroupWriterContractTests {

	/** Longer than a test waits. */
	private static final int LONG_WAIT_SECONDS = 100;

	private static final String ADA = GroupTestSupport.isRowOf("ada");

	@Nested
	class H2AsMySql extends Contract {

		private final TestDatabase database;

		H2AsMySql() {
			TestDatabase database = new TestDatabase(Dialect.MYSQL, Owner.SCHEMA);
			super(database.pool());
			this.database = database;
		}

		@Override
		void release() throws SQLException {
			this.database.close();
		}

		@Test
		void updatesOfSeveralKeysTakeOneStatement() {
			List<KeyWrite> writes = plainPair(Kind.UPDATE);
			assertThat(this.database.stepsOf(() -> this.writer.write(writes))).containsExactly(Step.WRITE);
		}

		@Test
		void insertsOfMariaDbTakeOneStatementWithAShortLockTimeout() {
			List<KeyWrite> writes = plainPair(Kind.INSERT);
			List<String> statements = this.database.recordStatements();
			assertThat(new MySqlGroupWriter(this.table, true, 1).write(writes)).hasSize(2);
			assertThat(statements).singleElement().asString().contains("innodb_lock_wait_timeout = 1 ");
		}

		/** MariaDB would cut it. {@link EachDriver} shows that on a server. */
		@ParameterizedTest
		@ValueSource(ints = { 1, 70_000 })
		void largeValueGetsTheTypeOfItsColumn(int otherLength) {
			List<String> statements = this.database.recordStatements();
			new MySqlGroupWriter(this.table, true, 1)
				.write(List.of(insert("ada", "x".repeat(70_000)), insert("bob", "x".repeat(otherLength))));
			assertThat(statements).singleElement().asString().contains("entry_value f");
		}

		@Test
		void insertsOfMySqlTakeATransaction() {
			List<KeyWrite> writes = plainPair(Kind.INSERT);
			assertThat(this.database.stepsOf(() -> this.writer.write(writes))).containsExactly(Step.WRITE, Step.COMMIT);
		}

		@Test
		void failureBeforeTheCommitRejectsTheGroup() {
			List<KeyWrite> writes = loadedPair(Kind.UPDATE);
			this.database.beforeNext("receipt", (sql) -> TestDatabase.breakConnection());
			assertRejected(writes);
			assertThat(text("bob")).isEqualTo("stored");
		}

		@Test
		void failedCommitDoesNotRejectTheGroup() {
			List<KeyWrite> writes = loadedPair(Kind.UPDATE);
			this.database.loseAnswerToNext(Step.COMMIT);
			assertThatException().isThrownBy(() -> this.writer.write(writes))
				.isNotInstanceOf(GroupRejectedException.class);
			assertThat(text("bob")).isEqualTo("for bob");
		}

		@Test
		void eachInsertHasATimeoutOfItsOwn() {
			this.writer.write(loadedPair(Kind.INSERT));
			assertThat(this.database.timeoutSecondsOf("entry_key")).hasSize(3).containsOnly(LONG_WAIT_SECONDS);
		}

		/** A pause between its statements would otherwise reject the group. */
		@Test
		void transactionHasNoTimeout() {
			List<KeyWrite> writes = loadedPair(Kind.UPDATE);
			List<Integer> seconds = new ArrayList<>();
			this.database.beforeNext("timer_name", (sql) -> seconds
				.add(this.owner.fence.transactions().current().remainingSeconds(Duration.ofHours(1))));
			this.writer.write(writes);
			assertThat(seconds).containsExactly(3600);
		}

	}

	@Nested
	@Tag("full")
	class PostgreSql extends OnPostgreSql {

		PostgreSql() {
			super(StateDatabases.postgreSql());
		}

		@Test
		void groupWithEachKindOfWriteHasOneTransaction() {
			this.writer.write(Stream.of(Kind.values()).map((kind) -> loaded(kind.name(), this.shard, kind)).toList());
			assertThat(this.jdbc.queryForList(Owner.SCHEMA.named("""
					select xmin::text from sm_keyed_state union select xmin::text from sm_receipt
					union select xmin::text from sm_message"""))).hasSize(1);
		}

		@Test
		void uncommittedRowOfAnotherTransactionRejectsTheGroup() throws SQLException {
			List<KeyWrite> writes = plainPair(Kind.INSERT);
			insertAdaInOtherTransaction();
			assertRejected(writes);
		}

		@ParameterizedTest
		@ValueSource(strings = { "P0001", "AB123" })
		void rowThatATriggerRefusesRejectsTheGroup(String sqlState) {
			List<KeyWrite> writes = plainPair(Kind.UPDATE);
			execute("""
					create function refuse_ada() returns trigger language plpgsql as $$ begin raise sqlstate '%s'; end $$;
					create trigger refuse before update on sm_keyed_state
					for each row when (new.entry_key = 'ada') execute function refuse_ada()"""
				.formatted(sqlState));
			try {
				assertRejected(writes);
			}
			finally {
				execute("drop function refuse_ada cascade");
			}
		}

		@Test
		void nextOwnerWaitsForTheCommit() throws SQLException {
			String unlocked = Owner.SCHEMA.named("select shard from sm_shard_epoch for no key update skip locked");
			assertThat(writeWithPause("after", List.of(plain("ada", this.shard, Kind.UPDATE)),
					() -> assertThat(this.jdbc.queryForList(unlocked, String.class)).containsOnly("2")))
				.hasSize(1);
		}

		/**
		 * The statement would miss the new version of the row, and the timer would fire.
		 */
		@Test
		void removalOfATimerThatIsUpdatedDuringTheStatementIsSkipped() throws SQLException {
			this.mails.schedule("ada", "failing", LATER);
			List<KeyWrite> writes = List
				.of(write("ada", this.shard, Kind.UPDATE, List.of(), () -> this.mails.unschedule("ada")));
			assertThat(writeWithPause("before", writes, () -> execute("update sm_message set attempts = 1"))).isEmpty();
		}

		/**
		 * Runs an action while the statement waits in a trigger before or after its
		 * update.
		 */
		private Set<KeyWrite> writeWithPause(String when, List<KeyWrite> writes, Runnable meanwhile)
				throws SQLException {
			execute("""
					create function hold() returns trigger language plpgsql as $$ begin
					  set local lock_timeout = 0; perform pg_advisory_xact_lock(1); return null; end $$;
					create trigger hold %s update on sm_keyed_state execute function hold()""".formatted(when));
			try {
				inOtherTransaction("select pg_advisory_xact_lock(1)");
				CompletableFuture<Set<KeyWrite>> group = CompletableFuture.supplyAsync(() -> this.writer.write(writes),
						OtherThread::start);
				OtherThread
					.waitUntil(() -> !this.jdbc.queryForList("select from pg_locks where not granted").isEmpty());
				meanwhile.run();
				this.other.rollback();
				return assertThat(group).succeedsWithin(OtherThread.TIMEOUT).actual();
			}
			finally {
				this.other.rollback();
				execute("drop function hold cascade");
			}
		}

		/** The first row of each partition has the same physical address. */
		@ParameterizedTest
		@ValueSource(strings = { "service", "state", "key_hash" })
		void rowWithTheSameAddressInAnotherPartitionIsLeftAlone(String column) {
			execute("""
					alter table sm_keyed_state rename to unpartitioned;
					create table sm_keyed_state (like unpartitioned including all) partition by list (%s);
					create table partition_of_ada partition of sm_keyed_state default;
					create table other_partition partition of sm_keyed_state for values in ('other')"""
				.formatted(column));
			try {
				plain("ada", this.shard, Kind.UPDATE);
				execute("update sm_keyed_state set " + column + " = 'other'; truncate partition_of_ada");
				assertThat(this.writer.write(List.of(plain("ada", this.shard, Kind.UPDATE)))).hasSize(1);
				assertThat(this.jdbc.queryForObject("select entry_value from other_partition", byte[].class)).asString()
					.isEqualTo("stored");
			}
			finally {
				execute("drop table sm_keyed_state; alter table unpartitioned rename to sm_keyed_state");
			}
		}

		@Test
		void messagesAreSkippedUntilAChangedSequenceHasBeenChecked() {
			KeyWrite timerOnly = write("bob", this.shard, Kind.UPDATE, List.of(),
					() -> this.mails.schedule("bob", "timer", LATER));
			List<KeyWrite> writes = List.of(loaded("ada", this.shard, Kind.UPDATE), timerOnly);
			execute("alter table sm_message alter seq restart");
			assertThat(this.writer.write(writes)).containsOnly(timerOnly);
		}

		@Test
		void messageThatWouldOvertakeAnImportedOneRejectsTheGroup() {
			this.mails.send("ada", "imported");
			execute("update sm_message set seq = seq + 1000000000");
			assertRejected(loadedPair(Kind.UPDATE));
		}

	}

	@Nested
	@Tag("nightly")
	@ParameterizedClass
	@FieldSource("dev.sm.internal.state.StateDatabases#POSTGRESQL_SETTINGS")
	class EachPostgreSqlSetting extends OnPostgreSql {

		EachPostgreSqlSetting(String settings) {
			super(StateDatabases.postgreSql(settings));
		}

	}

	@Nested
	@Tag("full")
	class MariaDb extends OnMySql {

		MariaDb() {
			super(StateDatabases.mariaDb());
		}

	}

	@Nested
	@Tag("full")
	class MySql extends OnMySql {

		MySql() {
			super(StateDatabases.mySqlWithoutAutoCommit());
		}

	}

	@Nested
	@Tag("nightly")
	@ParameterizedClass
	@EnumSource(MySqlSetup.class)
	class EachDriver extends OnMySql {

		EachDriver(MySqlSetup setup) {
			super(StateDatabases.of(setup, ""));
		}

	}

	abstract static class OnPostgreSql extends OnServer {

		OnPostgreSql(HikariDataSource pool) {
			super(pool);
		}

		@Override
		void assertSkipped(Set<KeyWrite> written, List<KeyWrite> pair) {
			assertThat(written).containsOnly(pair.getLast());
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void writeWhoseTimerIsLockedIsSkipped(boolean removes) throws SQLException {
			this.mails.schedule("ada", "old", LATER);
			inOtherTransaction("select from sm_message for update");
			List<KeyWrite> writes = List.of(
					write("ada", this.shard, Kind.UPDATE, List.of(),
							removes ? () -> this.mails.unschedule("ada")
									: () -> this.mails.schedule("ada", "new", LATER)),
					loaded("bob", this.otherShard, Kind.UPDATE));
			assertSkipped(this.writer.write(writes), writes);
			assertThat(messages()).containsExactlyInAnyOrder("old", "timer of bob", "bob");
		}

	}

	abstract static class OnMySql extends OnServer {

		OnMySql(HikariDataSource pool) {
			super(pool);
		}

		@Test
		void lockedTimerRejectsTheGroup() throws SQLException {
			this.mails.schedule("ada", "old", LATER);
			List<KeyWrite> writes = loadedPair(Kind.UPDATE);
			inOtherTransaction("select 1 from sm_message for update");
			this.writer = GroupWriter.of(this.table, 1);
			assertRejected(writes);
			assertThat(messages()).containsExactly("old");
		}

		@Test
		void uncommittedRowOfAnotherTransactionRejectsTheGroup() throws SQLException {
			List<KeyWrite> writes = plainPair(Kind.INSERT);
			insertAdaInOtherTransaction();
			this.writer = GroupWriter.of(this.table, 1);
			assertRejected(writes);
		}

		@Test
		void rowThatAConstraintRefusesRejectsTheGroup() {
			List<KeyWrite> writes = plainPair(Kind.UPDATE);
			execute("alter table sm_keyed_state add constraint refusal check (entry_value <> 'for ada')");
			try {
				assertRejected(writes);
			}
			finally {
				execute("alter table sm_keyed_state drop constraint refusal");
			}
		}

	}

	abstract static class OnServer extends Contract {

		OnServer(HikariDataSource pool) {
			super(pool);
		}

		@Override
		final void release() {
			try (this.pool) {
				execute("delete from sm_message");
				StateDatabases.clear(this.pool);
			}
		}

		@Test
		void unchangedValueIsCheckedAndKept() {
			Write carried = loaded("ada", this.shard, Kind.UPDATE).write;
			List<KeyWrite> writes = List
				.of(new KeyWrite(keyOf("ada"), this.shard, new Write(STORED, STORED, carried.outbox(), List.of())));
			assertThat(this.writer.write(writes)).hasSize(1);
			assertStored(writes.getFirst());
			execute("update sm_keyed_state set version = 6");
			assertThat(this.writer.write(writes)).isEmpty();
		}

		@ParameterizedTest
		@CsvSource({ "60, 1000", "2, 10000" })
		void groupKeepsEachByteOfItsValues(int count, int repeats) {
			List<KeyWrite> writes = IntStream.range(0, count)
				.mapToObj((number) -> insert("ü" + number, "'\\\"{,}😀\0".repeat(repeats) + number))
				.toList();
			assertThat(this.writer.write(writes)).hasSameSizeAs(writes);
			writes.forEach(this::assertStored);
			assertThat(this.table.scan("orders", "texts")).allMatch((entry) -> entry.getKey().startsWith("ü"));
		}

		final void insertAdaInOtherTransaction() throws SQLException {
			inOtherTransaction("insert into sm_keyed_state (service, state, key_hash, entry_key, version) "
					+ "values ('orders', 'texts', '" + keyOf("ada").hash() + "', 'ada', 1)");
		}

	}

	abstract static class Contract extends GroupTestSupport {

		final HikariDataSource pool;

		GroupWriter writer;

		/** Has a transaction in which a test holds locks, if the test needs one. */
		Connection other;

		Contract(HikariDataSource pool) {
			super(pool);
			this.pool = pool;
			this.writer = GroupWriter.of(this.table, LONG_WAIT_SECONDS);
		}

		@AfterEach
		void close() throws SQLException {
			if (this.other != null) {
				this.other.close();
			}
			release();
		}

		abstract void release() throws SQLException;

		@ParameterizedTest
		@EnumSource(names = { "INSERT", "UPDATE", "DELETE" })
		void eachRowGetsItsOwnVersionValueAndTime(Kind kind) {
			List<KeyWrite> writes = plainPair(kind);
			assertThat(this.writer.write(writes)).containsExactlyInAnyOrderElementsOf(writes);
			writes.forEach(this::assertStored);
		}

		@Test
		void groupStoresEachKindOfWriteWithAllThatItCarries() {
			List<KeyWrite> writes = Stream.of(Kind.values())
				.map((kind) -> loaded(kind.name(), this.shard, kind))
				.toList();
			assertThat(this.writer.write(writes)).containsExactlyInAnyOrderElementsOf(writes);
			writes.forEach(this::assertStored);
			assertThat(receipts()).containsExactlyInAnyOrder("INSERT", "UPDATE", "DELETE", "NO_ROW");
			assertThat(messages()).hasSize(8).containsAll(receipts()).contains("timer of NO_ROW");
		}

		@Test
		void messagesKeepTheirOrderAndTimersTheirLastValue() {
			List.of("removed", "replaced", "kept").forEach((name) -> this.mails.schedule("ada", name, name, LATER));
			List<String> numbers = IntStream.range(0, 30).mapToObj(Integer::toString).toList();
			KeyWrite ada = write("ada", this.shard, Kind.UPDATE, List.of(), () -> {
				numbers.forEach((number) -> this.mails.send("ada", number));
				this.mails.unschedule("ada", "removed");
				this.mails.unschedule("ada", "never set");
				this.mails.unschedule("ada", "replaced");
				this.mails.schedule("ada", "replaced", "new", LATER);
				this.mails.schedule("ada", "brief", "brief", LATER);
				this.mails.unschedule("ada", "brief");
			});
			assertThat(this.writer.write(List.of(ada, loaded("bob", this.shard, Kind.INSERT)))).hasSize(2);
			assertThat(messages()).hasSize(34).containsSequence(numbers).contains("new", "kept", "bob", "timer of bob");
		}

		/** A manual correction may give a row any version. */
		@Test
		void rowWithAHigherVersionThanTheNewOneIsOverwritten() {
			List<KeyWrite> writes = new ArrayList<>(plainPair(Kind.UPDATE));
			Write ada = writes.getFirst().write;
			StateRow corrected = new StateRow(ada.after().version + 1000, STORED.json, STORED.writtenAtEpochMillis);
			execute("update sm_keyed_state set version = " + corrected.version + " where " + ADA);
			writes.set(0,
					new KeyWrite(keyOf("ada"), this.shard, new Write(corrected, ada.after(), ada.outbox(), List.of())));
			assertThat(this.writer.write(writes)).hasSize(2);
			writes.forEach(this::assertStored);
		}

		@ParameterizedTest
		@ValueSource(strings = { "version = version + 1", "entry_value = entry_key", "written_at = written_at + 1",
				"service = 'mails'", "state = 'notes'", "key_hash = 'other'" })
		void rowThatDiffersInOneColumnIsNeitherUpdatedNorDeleted(String correction) {
			for (Kind kind : List.of(Kind.UPDATE, Kind.DELETE)) {
				execute("delete from sm_keyed_state");
				List<KeyWrite> writes = plainPair(kind);
				execute("update sm_keyed_state set " + correction + " where " + ADA);
				assertSkipped(this.writer.write(writes), writes);
				assertThat(this.jdbc.queryForList(Owner.SCHEMA.named("select 1 from sm_keyed_state where version < 7")))
					.isNotEmpty();
			}
		}

		@Test
		void skippedWriteLeavesNothingThatItCarries() {
			this.mails.schedule("ada", "kept", "kept", LATER);
			List<KeyWrite> writes = List.of(write("ada", this.shard, Kind.UPDATE, List.of("ada"), () -> {
				this.mails.send("ada", "ada");
				this.mails.schedule("ada", "timer of ada", LATER);
				this.mails.unschedule("ada", "kept");
			}), loaded("bob", this.otherShard, Kind.INSERT));
			execute("update sm_keyed_state set version = 6");
			Set<KeyWrite> written = this.writer.write(writes);
			assertSkipped(written, writes);
			assertThat(text("bob")).isEqualTo(written.isEmpty() ? null : "for bob");
			assertThat(receipts()).hasSameSizeAs(written).doesNotContain("ada");
			assertThat(messages()).hasSize(1 + 2 * written.size()).contains("kept");
		}

		@Test
		void insertDoesNotOverwriteARowThatHasAppeared() {
			List<KeyWrite> writes = loadedPair(Kind.INSERT);
			plain("ada", this.shard, Kind.UPDATE);
			try {
				assertSkipped(this.writer.write(writes), writes);
			}
			catch (GroupRejectedException ex) {
				assertThat(text("bob")).isNull();
			}
			assertThat(text("ada")).isEqualTo("stored");
			assertThat(receipts()).doesNotContain("ada");
		}

		@ParameterizedTest
		@EnumSource
		void formerOwnerWritesNothing(Kind kind) {
			List<KeyWrite> writes = loadedPair(kind);
			// The former epoch remains in the rows of another shard and another service.
			execute("insert into sm_shard_epoch values ('mails', '1', 7)");
			execute("update sm_shard_epoch set epoch = 8 where service = 'orders' and shard = '1'");
			assertSkipped(this.writer.write(writes), writes);
			assertThat(this.table.read(keyOf("ada")).json).isEqualTo(writes.getFirst().write.before().json);
			assertThat(messages()).doesNotContain("ada");
		}

		@ParameterizedTest
		@EnumSource(names = { "INSERT", "UPDATE", "DELETE" })
		void writeWhoseShardIsBeingTakenOverIsSkipped(Kind kind) throws SQLException {
			List<KeyWrite> writes = plainPair(kind);
			inOtherTransaction("update sm_shard_epoch set epoch = 8 where service = 'orders' and shard = '1'");
			assertSkipped(writeWithoutWaiting(writes), writes);
		}

		@ParameterizedTest
		@EnumSource(names = { "UPDATE", "DELETE" })
		void lockedRowIsSkipped(Kind kind) throws SQLException {
			List<KeyWrite> writes = plainPair(kind);
			inOtherTransaction("select 1 from sm_keyed_state where " + ADA + " for update");
			assertSkipped(writeWithoutWaiting(writes), writes);
		}

		@Test
		void duplicateRequestRejectsTheGroup() {
			List<Receipt> earlier = loaded("ada", this.shard, Kind.NO_ROW).write.receipts();
			this.owner.transactions.executeWithoutResult((status) -> this.table.insertReceipts(earlier));
			assertRejected(loadedPair(Kind.UPDATE));
			assertThat(List.of("ada", "bob")).map(this::text).containsOnly("stored");
			assertThat(messages()).isEmpty();
		}

		/** Checks that Ada's write was skipped. Except on PostgreSQL, so is Bob's. */
		void assertSkipped(Set<KeyWrite> written, List<KeyWrite> pair) {
			assertThat(written).isEmpty();
		}

		final void assertRejected(List<KeyWrite> writes) {
			OtherThread.run(() -> assertThatExceptionOfType(GroupRejectedException.class)
				.isThrownBy(() -> this.writer.write(writes)));
		}

		final void assertStored(KeyWrite member) {
			assertThat(this.table.read(member.key)).usingRecursiveComparison().isEqualTo(member.write.after());
		}

		private Set<KeyWrite> writeWithoutWaiting(List<KeyWrite> writes) {
			List<KeyWrite> written = new ArrayList<>();
			OtherThread.run(() -> written.addAll(this.writer.write(writes)));
			return Set.copyOf(written);
		}

		final List<KeyWrite> plainPair(Kind kind) {
			return List.of(plain("ada", this.shard, kind), plain("bob", this.otherShard, kind));
		}

		final List<KeyWrite> loadedPair(Kind kind) {
			return List.of(loaded("ada", this.shard, kind), loaded("bob", this.otherShard, kind));
		}

		final void inOtherTransaction(String sql) throws SQLException {
			this.other = this.pool.getConnection();
			this.other.setAutoCommit(false);
			try (Statement statement = this.other.createStatement()) {
				statement.execute(Owner.SCHEMA.named(sql));
			}
		}

	}

}
