package dev.sm.internal.fence;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.RetiredShards;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.dao.DataAccessException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The epochs that an owner stores before it adds its shards. */
class PrimaryDatabaseTests {

	private final TestDatabase database = new TestDatabase(Dialect.H2, FencedInstance.SCHEMA);

	private final FencedInstance instance = new FencedInstance(this.database);

	private final JdbcFencedTransactions fence = this.instance.fence;

	@AfterEach
	void close() throws SQLException {
		this.database.close();
	}

	@Test
	void epochsAreRaisedIndividuallyIfTheBatchFails() {
		Shard first = new LosableShard("1", 5);
		Shard second = new LosableShard("2", 6);
		this.database.failNext(Step.WRITE);
		this.fence.raise(first, () -> List.of(first, second));
		assertThat(this.fence.isRaisedInPrimary(first)).isTrue();
		assertThat(this.fence.isRaisedInPrimary(second)).isFalse();
		this.instance.add(second);
		assertThat(this.instance.epochs()).containsExactly(5L, 6L);
	}

	@Test
	void epochIsRaisedIfAnotherTransactionInsertsItsRowConcurrently() {
		this.database.afterNext(Step.WRITE, () -> OtherThread.run(() -> this.instance.add(new LosableShard("7", 4))));
		assertThat(this.fence.call(new LosableShard("7", 5), this.instance::epochs)).containsExactly(5L);
	}

	@Test
	void addingAShardFailsIfItsEpochCannotBeInserted() {
		this.database.admin.execute("alter table sm_shard_epoch add check epoch < 0");
		assertThatExceptionOfType(DataAccessException.class)
			.isThrownBy(() -> this.instance.add(new LosableShard("7", 5)));
	}

	@Test
	void epochIsStoredBeforeTheWorkEvenIfItsTableWasMissing() {
		this.database.admin.execute("drop table sm_shard_epoch");
		assertThat(this.fence.call(new LosableShard("7", 5), this.instance::epochs)).containsExactly(5L);
	}

	@Test
	void changingTheShardCountRaisesTheEpochsOfAllRetiredShards() {
		this.instance.add(new LosableShard("0", 3));
		this.instance.add(new LosableShard("1", 4));
		this.instance.add(new LosableShard("2", 9, new RetiredShards(2, 4)));
		assertThat(this.instance.epochs()).containsExactly(5L, 5L, 9L);
	}

	@Test
	void epochDoesNotCountAsRaisedUntilTheRetiredShardsAreFenced() {
		Shard resharded = new LosableShard("2", 9, new RetiredShards(2, 4));
		this.fence.raise(new LosableShard("0", 3), () -> List.of(resharded));
		assertThat(this.fence.isRaisedInPrimary(resharded)).isFalse();
	}

	@Test
	void sweepKeepsTheEpochOfAHeldShardThatIsMissingFromAStaleList() {
		this.instance.add(new LosableShard("new", 5));
		sweepAllBut("old");
		assertThat(this.instance.epochs()).containsExactly(5L);
	}

	@Test
	void sweepKeepsAnEpochThatIsRaisedConcurrently() {
		this.fence.run(new LosableShard("back", 5), this.instance::write);
		this.database.afterNext(Step.READ, () -> this.database.admin.update("update sm_shard_epoch set epoch = 6"));
		sweepAllBut("old");
		assertThat(this.instance.epochs()).containsExactly(6L);
	}

	private void sweepAllBut(String id) {
		this.fence.sweep("orders", (service) -> Optional.of(Stream.of(id)));
	}

}
