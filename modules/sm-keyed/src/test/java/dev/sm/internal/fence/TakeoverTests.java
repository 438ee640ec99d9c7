package dev.sm.internal.fence;

import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.TestShard;
import dev.sm.shard.ShardNotHeldException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A shard changes its owner during a fenced transaction, with the SQL for each database
 * product. The former owner was paused, and still believes that it holds the shard.
 */
class TakeoverTests {

	@Nested
	class H2 extends Contract {

		H2() {
			super(Dialect.H2);
		}

	}

	@Nested
	class AsPostgreSql extends ServerContract {

		AsPostgreSql() {
			super(Dialect.POSTGRESQL);
		}

		@Test
		void joinDoesNotKeepTheEpochRowLocked() {
			this.instance.joinAndRun(this.next,
					() -> this.database.admin.queryForList("select epoch from sm_shard_epoch for update nowait"));
		}

	}

	@Nested
	class AsMySql extends ServerContract {

		AsMySql() {
			super(Dialect.MYSQL);
		}

	}

	abstract static class ServerContract extends Contract {

		ServerContract(Dialect dialect) {
			super(dialect);
		}

		/** A write would lock the row against the other transactions of the shard. */
		@Test
		void epochIsNotWrittenAgainIfItIsAlreadyRaised() {
			FencedInstance mayRoute = new FencedInstance(this.database);
			assertThat(this.database.stepsOf(() -> mayRoute.fence.run(this.former, mayRoute::write)))
				.doesNotContain(Step.WRITE);
			assertThat(this.database.stepsOf(() -> mayRoute.joinAndRun(this.former, mayRoute::write)))
				.containsExactly(Step.READ, Step.READ, Step.COMMIT);
		}

	}

	abstract static class Contract {

		final LosableShard former = new LosableShard("7", 1);

		final LosableShard next = new LosableShard("7", 2);

		final TestDatabase database;

		final FencedInstance instance;

		Contract(Dialect dialect) {
			this.database = new TestDatabase(dialect, FencedInstance.SCHEMA);
			this.instance = new FencedInstance(this.database.pool());
			this.instance.add(this.former);
		}

		@AfterEach
		void close() throws SQLException {
			this.database.close();
		}

		@Test
		void formerOwnerCannotCommitOnceTheNextOneHasBegun() {
			AtomicBoolean givenUp = new AtomicBoolean();
			this.former.whenFencedOff(() -> givenUp.set(true));
			assertThatExceptionOfType(ShardNotHeldException.class)
				.isThrownBy(() -> this.instance.fence.run(this.former, () -> {
					this.instance.write();
					OtherThread.run(() -> this.instance.add(this.next));
				}));
			assertThat(this.instance.written()).isZero();
			assertThat(givenUp).isTrue();
		}

		@Test
		void takeoverWaitsForACommitThatHasPassedTheFence() {
			assertWaitsForTheFormerOwnersCommit(() -> this.instance.add(this.next));
		}

		@Test
		void firstWorkOfTheNextOwnerSeesTheLastCommitOfTheFormerOne() {
			assertWaitsForTheFormerOwnersCommit(
					() -> this.instance.fence.run(this.next, () -> assertThat(this.instance.written()).isOne()));
		}

		@Test
		void firstJoinOfTheNextOwnerSeesTheLastCommitOfTheFormerOne() {
			assertWaitsForTheFormerOwnersCommit(
					() -> this.instance.joinAndRun(this.next, () -> assertThat(this.instance.written()).isOne()));
		}

		private void assertWaitsForTheFormerOwnersCommit(Runnable takeover) {
			this.database.beforeNext(Step.COMMIT, () -> this.database.startBlocked(takeover));
			this.instance.fence.run(this.former, this.instance::write);
			this.database.finishBlocked();
			assertThat(this.instance.epochs()).containsExactly(this.next.epoch());
		}

		@Test
		void ownerThatLosesItsShardWhileItLocksTheEpochRollsBack() {
			this.database.afterNext(Step.READ, this.former::lose);
			assertThatExceptionOfType(ShardNotHeldException.class)
				.isThrownBy(() -> this.instance.fence.run(this.former, this.instance::write));
			assertThat(this.instance.written()).isZero();
		}

		@Test
		void addingAShardWithAStaleEpochDoesNotLowerTheStoredEpoch() {
			this.instance.add(new LosableShard("7", 3));
			this.instance.add(this.next);
			assertThat(this.instance.epochs()).containsExactly(3L);
		}

		@Test
		void commitRestoresADeletedEpochRow() {
			this.database.admin.update("delete from sm_shard_epoch");
			this.instance.fence.run(this.former, this.instance::write);
			assertThat(this.instance.epochs()).containsExactly(this.former.epoch());
		}

		@Test
		void transactionRollsBackIfANewOwnerTakesOverWhileADeletedEpochIsRestored() {
			this.database.admin.update("delete from sm_shard_epoch");
			this.database.beforeNext(Step.WRITE, () -> OtherThread.run(() -> this.instance.add(this.next)));
			assertThatExceptionOfType(ShardNotHeldException.class)
				.isThrownBy(() -> this.instance.fence.run(this.former, this.instance::write));
		}

		@Test
		void takeoverOfAnotherShardOrServiceDoesNotPreventACommit() {
			this.instance.add(new LosableShard("6", 2));
			this.instance.add(new TestShard("mails", "7", 2, true));
			this.instance.fence.run(this.former, this.instance::write);
			assertThat(this.instance.written()).isOne();
		}

	}

}
