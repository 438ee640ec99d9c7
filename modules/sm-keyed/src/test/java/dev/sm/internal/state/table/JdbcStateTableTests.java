package dev.sm.internal.state.table;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.keyed.Limits;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.internal.state.table.StateTable.Change;
import dev.sm.state.KeyedState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** The conditions and locks in the SQL of keyed states, for each database product. */
class JdbcStateTableTests {

	private static final StateKey KEY = new StateKey("orders", "texts", "key");

	private static final StateKey OTHER_KEY = new StateKey("orders", "texts", "other");

	@Nested
	class H2 extends Contract {

		H2() {
			super(Dialect.H2);
		}

		@ParameterizedTest
		@ValueSource(strings = { "version = version + 1", "version = version - 1", "written_at = written_at + 1",
				"written_at = written_at - 1", "entry_value = stringtoutf8('corrected')" })
		void rowThatDiffersInOneColumnIsNeitherUpdatedNorDeleted(String correction) {
			this.database.admin.update("update durable_keyed_state set " + correction);
			assertThat(this.table.replaceAndCommit(KEY, this.stored, row("stale"), this.shard)).isFalse();
			assertThat(this.table.replaceAndCommit(KEY, this.stored, StateRow.ABSENT, this.shard)).isFalse();
		}

		@Test
		void removalLeavesTheSameKeyInOtherStatesAndServices() {
			List<StateKey> neighbours = writeNeighbours();
			assertThat(write(KEY, StateRow.ABSENT)).isTrue();
			assertThat(text(KEY)).isNull();
			assertThat(neighbours).map(this::text).containsOnly("stored");
		}

		@Test
		void scanReadsEachLargeRowOnlyWhenItIsNeeded() {
			List.of(KEY, OTHER_KEY).forEach((key) -> write(key, row("x".repeat(70_000))));
			Iterator<Map.Entry<String, StateRow>> rows = this.table.scan(KEY.service(), KEY.state()).iterator();
			assertThat(this.database.stepsOf(() -> assertThat(rows.next().getValue().json).hasSize(70_000)))
				.containsExactly(Step.READ, Step.READ);
			this.database.admin.update("delete from durable_keyed_state");
			assertThat(rows).isExhausted();
		}

		@Test
		void pagesOfSmallRowsGrow() {
			writeMany(1000, "small");
			assertThat(this.database
				.stepsOf(() -> assertThat(this.table.scan("orders", "many").map(Map.Entry::getKey)).hasSize(1000)
					.doesNotHaveDuplicates()))
				.hasSize(2);
		}

		@Test
		void pagesOfLargerRowsStaySmall() {
			writeMany(450, "x".repeat(20_000));
			assertThat(this.database.stepsOf(() -> assertThat(this.table.scan("orders", "many")).hasSize(450)))
				.hasSize(3);
		}

		private void writeMany(int count, String value) {
			IntStream.range(0, count).forEach((key) -> write(new StateKey("orders", "many", "k" + key), row(value)));
		}

		@Test
		void sampleEndsWhenItHasEnoughBytes() {
			StateRow half = row("x".repeat(Limits.MAX_JSON_BYTES / 2));
			Stream.of("a", "b", "c").forEach((key) -> write(new StateKey("orders", "books", key), half));
			assertThat(this.table.sample("orders", "books", 10).size()).isEqualTo(2);
		}

		@Test
		void storedValueOfAKeyThatIsNowRejectedCanBeReadChangedAndRemoved() {
			KeyedState<Integer> seats = this.owner.durable("seats", Integer.class);
			for (String key : List.of("k".repeat(70_000), "a\ud83d")) {
				write(new StateKey("orders", "seats", key), row("1"));
				assertThat(seats.scan()).hasSize(1);
				assertThat(seats.get(key)).isOne();
				assertThat(seats.update(key, (one) -> one + 1)).isEqualTo(2);
				seats.remove(key);
				assertThat(seats.scan()).isEmpty();
			}
		}

		@Test
		void valueThatIsTooLargeIsRejected() {
			KeyedState<String> notes = this.owner.durable("notes", String.class);
			assertThatIllegalArgumentException()
				.isThrownBy(() -> notes.update("ada", (none) -> "x".repeat(Limits.MAX_JSON_BYTES - 1)))
				.withMessageContainingAll("'notes'", "16777217 bytes", "16777216");
		}

		@Test
		void cleanupLeavesOtherStatesAndServices() {
			List<StateKey> neighbours = writeNeighbours();
			this.table.deleteExpired(KEY.service(), KEY.state(), this.stored.writtenAtEpochMillis);
			assertThat(this.table.scan(KEY.service(), KEY.state())).isEmpty();
			assertThat(neighbours).map(this::text).containsOnly("stored");
		}

		private List<StateKey> writeNeighbours() {
			List<StateKey> neighbours = List.of(new StateKey("mails", KEY.state(), KEY.key()),
					new StateKey(KEY.service(), "notes", KEY.key()));
			neighbours.forEach((key) -> write(key, this.stored));
			return neighbours;
		}

		@Test
		void cleanupKeepsARowThatIsRenewedMeanwhile() {
			this.database.afterNext(Step.READ, () -> write(KEY, row("renewed")));
			this.table.deleteExpired(KEY.service(), KEY.state(), this.stored.writtenAtEpochMillis);
			assertThat(text(KEY)).isEqualTo("renewed");
		}

		@Test
		void delayedRemovalKeepsANewerValue() {
			this.database.beforeNext(Step.WRITE, () -> write(KEY, row("newer")));
			assertThat(write(KEY, StateRow.ABSENT)).isTrue();
			assertThat(text(KEY)).isEqualTo("newer");
		}

		@Test
		void batchFailsIfTheShardIsTakenOverBetweenItsUpsertAndItsDelete() {
			this.database.afterNext(Step.WRITE, this::takeOver);
			assertThat(this.table.write(List.of(new Change(OTHER_KEY, this.shard, row("in time")),
					new Change(KEY, this.shard, StateRow.ABSENT))))
				.isFalse();
		}

		@Test
		void batchRestoresADeletedEpochRow() {
			deleteEpochs();
			assertThat(write(KEY, row("next"))).isTrue();
			assertThat(text(KEY)).isEqualTo("next");
		}

		@Test
		void deletedEpochRowIsNotRestoredForALostShard() {
			deleteEpochs();
			this.shard.lose();
			assertThat(write(KEY, row("late"))).isFalse();
			assertThat(this.database.admin.queryForList("select epoch from durable_shard_epoch")).isEmpty();
		}

		@Test
		void nothingIsWrittenIfTheShardIsLostWhileItsEpochRowIsRestored() {
			deleteEpochs();
			this.database.afterNext(Step.READ, this.shard::lose);
			assertNotWritten(() -> write(KEY, row("late")));
		}

		@Test
		void secondAttemptOfABatchIsFencedToo() {
			deleteEpochs();
			this.database.afterNext(Step.READ, this::takeOverAfterOneMoreCheck);
			assertThat(write(KEY, row("late"))).isFalse();
		}

		/** Brings the owner's epoch back, and raises it once the owner has read it. */
		private void takeOverAfterOneMoreCheck() {
			this.database.admin.update("insert into durable_shard_epoch values ('orders', '0', 1)");
			this.database.afterNext(Step.READ, this::takeOver);
		}

		@Test
		void removingARowThatIsKnownToBeMissingSucceeds() {
			assertThat(this.table.replace(OTHER_KEY, StateRow.ABSENT, StateRow.ABSENT)).isTrue();
		}

		@Test
		void missingTableIsCreatedAtStartup() {
			this.database.admin.execute("drop table durable_keyed_state");
			assertThat(tableOf(this.owner).read(KEY)).isSameAs(StateRow.ABSENT);
		}

		@Test
		void dirtyMarkerOfTheCurrentOwnerIsNotReportedAsALoss() {
			this.table.markDirty(this.shard);
			assertThat(this.table.markDirty(this.shard)).isFalse();
		}

		@Test
		void writesCommitOnAPoolWithoutAutoCommit() {
			this.database.pool().setAutoCommit(false);
			JdbcStateTable pooled = tableOf(new Owner(this.database.pool(), 1, 0));
			pooled.replaceAndCommit(KEY, this.stored, row("committed"), this.shard);
			pooled.write(List.of(new Change(OTHER_KEY, this.shard, row("committed"))));
			assertThat(List.of(KEY, OTHER_KEY)).map(this::text).containsOnly("committed");
		}

		private void deleteEpochs() {
			this.database.admin.update("delete from durable_shard_epoch");
		}

	}

	@Nested
	class AsPostgreSql extends ServerContract {

		AsPostgreSql() {
			super(Dialect.POSTGRESQL);
		}

	}

	@Nested
	class AsMySql extends ServerContract {

		AsMySql() {
			super(Dialect.MYSQL);
		}

		@Test
		void writeBehindValueIsRejectedIfEscapingCouldMakeItLargerThanAPacket() {
			KeyedState<String> notes = this.owner.writeBehind("notes", String.class);
			assertThatIllegalArgumentException()
				.isThrownBy(() -> notes.update("half", (none) -> "'".repeat(TestDatabase.MAX_PACKET_BYTES / 2)))
				.withMessageContaining("max_allowed_packet");
		}

		@Test
		void durableValueThatExceedsThePacketIsRejectedBeforeItJoinsAGroup() {
			KeyedState<String> notes = this.owner.durable("notes", String.class);
			assertThatIllegalArgumentException()
				.isThrownBy(() -> notes.update("half", (none) -> "x".repeat(TestDatabase.MAX_PACKET_BYTES / 2)))
				.withMessageContainingAll("'notes'", "5006 bytes", "10000");
			assertThat(notes.scan()).isEmpty();
		}

		@Test
		void keyThatExceedsThePacketIsNotLocked() {
			StateKey key = new StateKey("orders", "texts", "k".repeat(TestDatabase.MAX_PACKET_BYTES));
			assertThatIllegalArgumentException().isThrownBy(() -> this.table.lock(key, 1))
				.withMessageContainingAll("A key of state 'texts'", "max_allowed_packet");
		}

		@Test
		void largeValueIsComparedByItsHashSoThatItsSuccessorFitsIntoThePacket() {
			StateRow large = row("x".repeat(TestDatabase.MAX_PACKET_BYTES / 2));
			write(KEY, large);
			StateRow other = new StateRow(large.version, row("y".repeat(large.jsonBytes())).json,
					large.writtenAtEpochMillis);
			List<String> statements = this.database.recordStatements();
			assertThat(this.table.replace(KEY, other, row("small"))).isFalse();
			assertThat(this.table.replace(KEY, other, StateRow.ABSENT)).isFalse();
			assertThat(this.table.replace(KEY, large, row("small"))).isTrue();
			assertThat(statements).hasSize(3).allMatch((sql) -> sql.contains("sha2("));
		}

		@Test
		void receiptsThatDoNotFitIntoOnePacketGetAStatementEach() {
			List<Receipt> receipts = Stream.of("a", "b")
				.map((id) -> new Receipt(id, id, id, new byte[TestDatabase.MAX_PACKET_BYTES / 3], 0))
				.toList();
			assertThat(this.database.stepsOf(() -> this.table.insertReceipts(receipts))).containsExactly(Step.WRITE,
					Step.WRITE);
		}

		@Test
		void writeBehindValuesThatDoNotFitIntoOnePacketGetAStatementEach() {
			KeyedState<String> notes = this.owner.writeBehind("notes", String.class);
			String third = "'".repeat(TestDatabase.MAX_PACKET_BYTES / 3);
			List.of("a", "b").forEach((key) -> notes.update(key, (none) -> third));
			assertThat(this.database.stepsOf(this.owner::runPeriodicTasks)).endsWith(Step.WRITE, Step.WRITE);
			assertThat(notes.scan()).hasSize(2);
		}

	}

	abstract static class ServerContract extends Contract {

		ServerContract(Dialect dialect) {
			super(dialect);
		}

		@Test
		void delayedBatchDoesNotOverwriteANewerValue() {
			StateRow delayed = row("delayed");
			StateRow newer = row("newer");
			write(KEY, newer);
			assertThat(write(KEY, delayed)).isTrue();
			assertThat(this.table.read(KEY)).usingRecursiveComparison().isEqualTo(newer);
		}

		@Test
		void batchOverwritesTheRowOfAJvmWhoseVersionsAreHigher() {
			this.database.admin.update("update durable_keyed_state set version = ?", Long.MAX_VALUE);
			write(KEY, row("next"));
			assertThat(text(KEY)).isEqualTo("next");
		}

	}

	abstract static class Contract {

		private final AtomicLong millis = new AtomicLong();

		/** The row that the key has when a test begins. */
		final StateRow stored = row("stored");

		final TestDatabase database;

		final Owner owner;

		final LosableShard shard;

		final JdbcStateTable table;

		Contract(Dialect dialect) {
			this.database = new TestDatabase(dialect, Owner.SCHEMA);
			this.owner = new Owner(this.database, 1, 0);
			this.shard = this.owner.shard;
			this.table = tableOf(this.owner);
			this.owner.fence.raise(this.shard, List::of);
			write(KEY, this.stored);
		}

		@AfterEach
		void close() throws SQLException {
			this.database.close();
		}

		@Test
		void formerOwnerNeitherInsertsNorUpdatesNorDeletes() {
			takeOver();
			assertNotWritten(() -> this.table.replaceAndCommit(OTHER_KEY, StateRow.ABSENT, row("late"), this.shard));
			assertNotWritten(() -> this.table.replaceAndCommit(KEY, this.stored, row("late"), this.shard));
			assertNotWritten(() -> this.table.replaceAndCommit(KEY, this.stored, StateRow.ABSENT, this.shard));
		}

		@Test
		void batchOfAFormerOwnerChangesNothing() {
			takeOver();
			// The former epoch remains in the rows of another shard and another service.
			this.owner.fence.raise(TestShard.held("1"), List::of);
			this.owner.fence.raise(new TestShard("mails", "0", 1, true), List::of);
			assertThat(write(KEY, row("late"))).isFalse();
			assertThat(write(KEY, StateRow.ABSENT)).isFalse();
			assertThat(text(KEY)).isEqualTo("stored");
		}

		@Test
		void updateWaitsForATakeoverThatIsUnderWayAndThenFails() {
			this.database.beforeNext(Step.COMMIT, () -> this.database.startBlocked(() -> assertNotWritten(
					() -> this.table.replaceAndCommit(KEY, this.stored, row("late"), this.shard))));
			takeOver();
			this.database.finishBlocked();
		}

		@Test
		void lockMakesADelayedUpdateWaitAndFail() {
			this.owner.transactions.executeWithoutResult((status) -> {
				assertThat(this.table.lock(KEY, 1).json).isEqualTo(this.stored.json);
				this.database
					.startBlocked(() -> assertThat(this.table.replace(KEY, this.stored, row("delayed"))).isFalse());
			});
			this.database.finishBlocked();
		}

		final void takeOver() {
			this.owner.fence.raise(new LosableShard("0", 2), List::of);
		}

		final void assertNotWritten(BooleanSupplier write) {
			assertThat(write.getAsBoolean()).isFalse();
			assertThat(text(KEY)).isEqualTo("stored");
		}

		final boolean write(StateKey key, StateRow row) {
			return this.table.write(List.of(new Change(key, this.shard, row)));
		}

		final String text(StateKey key) {
			byte[] value = this.table.read(key).json;
			return (value != null) ? new String(value, StandardCharsets.UTF_8) : null;
		}

		/** Returns a row whose version and time are later than those of all before. */
		final StateRow row(String text) {
			return new StateRow(StateRow.nextVersion(), text.getBytes(StandardCharsets.UTF_8),
					this.millis.incrementAndGet());
		}

		static JdbcStateTable tableOf(Owner owner) {
			return new JdbcStateTable(owner.fence, owner.monitor, Owner.SCHEMA);
		}

	}

}
