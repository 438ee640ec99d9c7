package dev.sm.internal.state.table;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.internal.fence.EpochTable;
import dev.sm.internal.fence.OtherThread;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.StateDatabases;
import dev.sm.internal.state.key.StateKey;
import dev.sm.state.KeyedState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** The statement that the updates of several keys share, on a real PostgreSQL. */
@Tag("full")
class RowUpdateTests {

	private static final String STATES = Owner.SCHEMA.named("sm_keyed_state");

	private static final String EPOCHS = Owner.SCHEMA.named("sm_shard_epoch");

	private final HikariDataSource pool = StateDatabases.postgreSql();

	private final JdbcTemplate jdbc = new JdbcTemplate(this.pool);

	private final Owner owner = new Owner(this.pool, 1, Owner.LARGE_CACHE);

	/**
	 * Both rows begin with the same version, value and time, and are in different shards.
	 */
	private final RowUpdate ada = update("ada", "1");

	private final RowUpdate bob = update("bob", "2");

	private JdbcStateTable table;

	/** Has a transaction, in which a test can hold locks. */
	private Connection other;

	@BeforeEach
	void storeRows() throws SQLException {
		this.table = new JdbcStateTable(this.owner.fence, this.owner.monitor, Owner.SCHEMA);
		execute("insert into sm_shard_epoch values ('orders', '1', 7), ('orders', '2', 7)");
		insert(STATES, this.ada.key());
		insert(STATES, this.bob.key());
		this.other = this.pool.getConnection();
		this.other.setAutoCommit(false);
	}

	@AfterEach
	void close() throws SQLException {
		this.other.close();
		execute("drop function if exists refuse_ada cascade; drop table if exists partitioned");
		StateDatabases.clear(this.pool);
		this.pool.close();
	}

	@Test
	void eachRowGetsItsOwnVersionValueAndTime() {
		assertThat(writeBoth()).containsOnly(this.ada, this.bob);
		assertThat(this.table.read(this.ada.key())).usingRecursiveComparison().isEqualTo(this.ada.next());
		assertThat(this.table.read(this.bob.key())).usingRecursiveComparison().isEqualTo(this.bob.next());
	}

	@ParameterizedTest
	@ValueSource(strings = { "version = version + 1", "entry_value = 'corrected'", "written_at = written_at + 1",
			"service = 'mails'", "state = 'notes'", "key_hash = 'other'" })
	void rowThatDiffersInOneColumnIsNeitherWrittenNorLocked(String correction) throws SQLException {
		execute("update sm_keyed_state set " + correction + " where entry_key = 'ada'");
		assertThat(RowUpdate.writeAll(this.other, RowUpdate.statement(STATES, EPOCHS), List.of(this.ada))).isEmpty();
		execute("select from sm_keyed_state for update nowait");
		this.other.rollback();
		assertOnlyBobIsWritten();
	}

	@ParameterizedTest
	@ValueSource(strings = { "epoch = 8", "service = 'mails'", "shard = '3'" })
	void rowWhoseShardLacksTheOwnersEpochIsSkipped(String change) {
		execute("update sm_shard_epoch set " + change + " where shard = '1'");
		assertOnlyBobIsWritten();
	}

	@Test
	void rowWhoseShardIsBeingTakenOverIsSkipped() throws SQLException {
		executeInOtherTransaction("update sm_shard_epoch set epoch = 8 where shard = '1'");
		assertOnlyBobIsWritten();
	}

	@Test
	void nextOwnerWaitsForTheCommit() throws SQLException {
		RowUpdate.writeAll(this.other, RowUpdate.statement(STATES, EPOCHS), List.of(this.ada));
		assertThat(
				this.jdbc.queryForList("select shard from " + EPOCHS + " for no key update skip locked", String.class))
			.containsOnly("2");
	}

	@Test
	void lockedRowIsSkipped() throws SQLException {
		executeInOtherTransaction("select from sm_keyed_state where entry_key = 'ada' for share");
		assertOnlyBobIsWritten();
	}

	@Test
	void rowThatATriggerRefusesLeavesAllUpdatesToTheirCallers() {
		execute("""
				create function refuse_ada() returns trigger language plpgsql as $$ begin raise exception 'frozen'; end $$;
				create trigger refuse before update on sm_keyed_state
				for each row when (new.entry_key = 'ada') execute function refuse_ada()""");
		assertThat(writeBoth()).isEmpty();
		assertThat(this.table.read(this.bob.key()).json).asString().isEqualTo("stored");
	}

	/** The first row of each partition has the same physical address. */
	@ParameterizedTest
	@ValueSource(strings = { "service", "state", "key_hash" })
	void rowWithTheSameAddressInAnotherPartitionIsLeftAlone(String column) {
		execute("""
				create table partitioned (like sm_keyed_state) partition by list (%s);
				create table partition_of_ada partition of partitioned default;
				create table other_partition partition of partitioned for values in ('other')""".formatted(column));
		insert("partitioned", this.ada.key());
		execute("update partitioned set " + column + " = 'other'; truncate partition_of_ada");
		insert("partitioned", this.ada.key());
		assertThat(write("partitioned", List.of(this.ada))).containsOnly(this.ada);
		assertThat(this.jdbc.queryForObject("select entry_value from other_partition", byte[].class)).asString()
			.isEqualTo("stored");
	}

	@Test
	void updatesOfAStateShareCommitsAndALockedOrCorrectedRowAffectsOnlyItsOwn() throws SQLException {
		KeyedState<Integer> counts = this.owner.durable("counts", Integer.class);
		// The permits were counted for ten connections. The test's own locks need more.
		this.pool.setMaximumPoolSize(15);
		IntStream.range(0, 60).forEach((key) -> counts.update("k" + key, (none) -> 0));
		execute("update sm_keyed_state set entry_value = '7' where entry_key = 'k10'");
		executeInOtherTransaction("select from sm_keyed_state where entry_key like 'k_' for update");
		// Eight updates wait for their rows, and so keep all permits for single writes.
		List<CompletableFuture<Void>> blocked = new ArrayList<>(increment(counts, 0, 8));
		OtherThread.waitUntil(
				() -> this.jdbc.queryForObject("select count(*) from pg_locks where not granted", Integer.class) == 8);
		List<CompletableFuture<Void>> others = increment(counts, 8, 60);
		blocked.addAll(others.subList(0, 2));
		assertThat(others.get(2)).failsWithin(OtherThread.TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(OptimisticLockingFailureException.class);
		others.subList(3, others.size()).forEach((update) -> assertThat(update).succeedsWithin(OtherThread.TIMEOUT));
		String commits = "select distinct xmin::text from " + STATES + " where entry_value = '1'";
		assertThat(this.jdbc.queryForList(commits)).hasSizeBetween(1, 48);
		this.other.rollback();
		blocked.forEach((update) -> assertThat(update).succeedsWithin(OtherThread.TIMEOUT));
		assertThat(counts.scan().filter((entry) -> entry.getValue() == 1)).hasSize(59);
	}

	private static List<CompletableFuture<Void>> increment(KeyedState<Integer> counts, int from, int to) {
		return IntStream.range(from, to)
			.mapToObj((key) -> OtherThread.start(() -> counts.update("k" + key, (count) -> count + 1)))
			.toList();
	}

	private void assertOnlyBobIsWritten() {
		assertThat(writeBoth()).containsOnly(this.bob);
		assertThat(this.jdbc.queryForList(
				"select convert_from(entry_key, 'UTF8') from " + STATES + " where written_at > 100", String.class))
			.containsOnly("bob");
	}

	private Set<RowUpdate> writeBoth() {
		return write(STATES, List.of(this.ada, this.bob));
	}

	/** Fails if the statement waits for a lock. */
	private Set<RowUpdate> write(String stateTable, List<RowUpdate> updates) {
		return this.jdbc.execute((Connection connection) -> {
			Statements.execute(connection, 0, "set lock_timeout = '2s'", List.of());
			return RowUpdate.writeAll(connection, RowUpdate.statement(stateTable, EPOCHS), updates);
		});
	}

	private void insert(String stateTable, StateKey key) {
		this.jdbc.update(
				"insert into " + stateTable + " (service, state, key_hash, entry_key, version, entry_value, written_at)"
						+ " values (?, ?, ?, ?, 5, 'stored', 10)",
				key.service(), key.state(), key.hash(), bytes(key.key()));
	}

	private void execute(String sql) {
		this.jdbc.execute(Owner.SCHEMA.named(sql));
	}

	private void executeInOtherTransaction(String sql) throws SQLException {
		try (Statement statement = this.other.createStatement()) {
			statement.execute(Owner.SCHEMA.named(sql));
		}
	}

	private static RowUpdate update(String key, String shard) {
		return new RowUpdate(new StateKey("orders", "texts", key), new StateRow(5, bytes("stored"), 10),
				new StateRow(StateRow.nextVersion(), bytes("for " + key), 100 + Integer.parseInt(shard)),
				new EpochTable.Row("orders", shard, 7));
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

}
