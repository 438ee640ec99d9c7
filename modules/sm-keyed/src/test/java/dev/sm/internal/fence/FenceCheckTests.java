package dev.sm.internal.fence;

import java.sql.SQLException;
import java.util.List;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.TrackedShard;
import dev.sm.shard.ShardNotHeldException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** When a transaction asks the fence, and what happens if that fails. */
class FenceCheckTests {

	private static final Runnable MUST_NOT_RUN = () -> {
		throw new AssertionError("the work has begun");
	};

	private final TestDatabase database = new TestDatabase(Dialect.POSTGRESQL, FencedInstance.SCHEMA);

	private final FencedInstance instance = new FencedInstance(this.database);

	private final JdbcFencedTransactions fence = this.instance.fence;

	private final LosableShard shard = new LosableShard("7", 1);

	private final LosableShard next = new LosableShard("7", 2);

	@AfterEach
	void close() throws SQLException {
		this.database.close();
	}

	@Test
	void workDoesNotBeginForAShardThatIsLost() {
		this.shard.lose();
		assertNotHeld(() -> this.fence.run(this.shard, MUST_NOT_RUN));
		assertNotHeld(() -> this.instance.joinAndRun(this.shard, MUST_NOT_RUN));
	}

	@Test
	void epochIsCheckedBeforeTheWorkIfTheDataSourceMayRoute() {
		this.instance.add(this.shard);
		this.instance.add(this.next);
		assertNotHeld(() -> this.fence.run(this.shard, MUST_NOT_RUN));
		assertNotHeld(() -> this.instance.joinAndRun(this.shard, MUST_NOT_RUN));
	}

	@Test
	void fenceCostsOneReadOnAPlainPool() {
		FencedInstance pooled = new FencedInstance(this.database.pool());
		pooled.add(this.shard);
		assertThat(this.database.stepsOf(() -> pooled.fence.run(this.shard, pooled::write))).containsExactly(Step.READ,
				Step.COMMIT);
		assertThat(this.database.stepsOf(() -> pooled.joinAndRun(this.shard, pooled::write))).containsExactly(Step.READ,
				Step.COMMIT);
	}

	@Test
	void commitIsCheckedEvenIfTheCallerSwallowsAFailedJoin() {
		this.instance.add(this.next);
		this.database.failNext(Step.READ);
		assertNotHeld(() -> this.instance.transactions.executeWithoutResult((status) -> {
			assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.fence.join(this.shard));
			this.instance.write();
		}));
	}

	@Test
	void everyShardOfATransactionIsChecked() {
		assertNotHeld(() -> this.fence.run(new LosableShard("6", 1), () -> {
			this.fence.run(this.shard, this.instance::write);
			OtherThread.run(() -> this.instance.add(this.next));
		}));
	}

	@Test
	void transactionRollsBackIfTheEpochCannotBeRead() {
		assertThatExceptionOfType(DataAccessResourceFailureException.class)
			.isThrownBy(() -> writeAndThen(() -> this.database.failNext(Step.READ)));
		assertThat(this.instance.written()).isZero();
	}

	@Test
	void transactionRollsBackIfItTimesOutDuringTheCheck() {
		assertThatIllegalStateException()
			.isThrownBy(() -> writeAndThen(() -> this.database.beforeNext(Step.READ, () -> {
				throw new TransactionTimedOutException("too late");
			})));
		assertThat(this.instance.written()).isZero();
	}

	@Test
	void sqlErrorAfterTheShardIsLostIsReportedAsShardNotHeld() {
		TrackedShard ofACall = new TrackedShard(this.shard);
		this.database.beforeNext(Step.READ, () -> {
			this.shard.lose();
			TestDatabase.breakConnection();
		});
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> this.fence.run(ofACall, MUST_NOT_RUN))
			.withNoCause()
			.withStackTraceContaining("the connection is broken");
		assertThat(ofACall.hasSeenLoss()).isTrue();
	}

	@Test
	void epochIsNotLockedIfTheShardIsKnownToBeLost() {
		assertNotHeld(() -> writeAndThen(() -> {
			this.shard.lose();
			this.database.beforeNext(Step.READ, MUST_NOT_RUN::run);
		}));
	}

	@Test
	void internalTransactionOfAFormerOwnerRollsBack() {
		this.instance.add(this.shard);
		this.instance.add(this.next);
		assertNotHeld(() -> inInternalTransaction(this.instance::write));
	}

	@Test
	void internalTransactionChecksThePrimaryEpochTableEvenInATenantSchema() {
		this.instance.add(this.shard);
		this.database.admin.execute("create schema tenant");
		this.database.admin.execute("create table tenant.sm_shard_epoch as select * from sm_shard_epoch");
		this.instance.add(this.next);
		assertNotHeld(() -> inInternalTransaction(() -> this.instance.jdbc.execute("set schema tenant")));
	}

	@Test
	void joinFencesTheOpenTransactionOfEachDatabase() throws SQLException {
		try (TestDatabase archive = new TestDatabase(Dialect.H2, FencedInstance.SCHEMA)) {
			JdbcTransactionManager outer = new JdbcTransactionManager(this.database);
			JdbcTransactionManager inner = new JdbcTransactionManager(archive);
			JdbcFencedTransactions both = new JdbcFencedTransactions(List.of(outer, inner), outer,
					FencedInstance.SCHEMA, OtherThread.TIMEOUT);
			assertNotHeld(() -> new TransactionTemplate(outer).executeWithoutResult((first) -> {
				assertNotHeld(() -> new TransactionTemplate(inner).executeWithoutResult((second) -> {
					both.join(this.shard);
					this.shard.lose();
				}));
				this.instance.write();
			}));
		}
	}

	@Test
	void workRequiresAnExistingTransactionIfNoManagerIsPrimary() {
		JdbcTransactionManager first = new JdbcTransactionManager(this.database);
		JdbcTransactionManager second = new JdbcTransactionManager(this.database.pool());
		JdbcFencedTransactions undecided = new JdbcFencedTransactions(List.of(first, second), null,
				FencedInstance.SCHEMA, OtherThread.TIMEOUT);
		assertThatIllegalStateException().isThrownBy(() -> undecided.run(this.shard, MUST_NOT_RUN))
			.withMessageContaining("@Primary");
		String result = new TransactionTemplate(first).execute((status) -> undecided.call(this.shard, () -> "done"));
		assertThat(result).isEqualTo("done");
	}

	private void writeAndThen(Runnable beforeTheCheck) {
		this.fence.run(this.shard, () -> {
			this.instance.write();
			beforeTheCheck.run();
		});
	}

	private void assertNotHeld(Runnable transaction) {
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(transaction::run);
		assertThat(this.instance.written()).isZero();
	}

	private void inInternalTransaction(Runnable work) {
		this.fence.inInternalTransaction(this.shard, () -> {
			work.run();
			return true;
		});
	}

}
