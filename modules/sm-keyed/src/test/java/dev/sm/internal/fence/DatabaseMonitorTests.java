package dev.sm.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.RetiredShards;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/** When a cache of rows may answer, and when it has to forget. */
class DatabaseMonitorTests {

	private static final Duration LEASE = Duration.ofSeconds(2);

	private static final Duration READ_ONLY_CHECK_INTERVAL = Duration.ofSeconds(3);

	private static final String READ_ONLY_STATE = "25006";

	private static final int MYSQL_READ_ONLY_TRANSACTION = 1792;

	@Nested
	class AsMySql extends Contract {

		AsMySql() {
			super(Dialect.MYSQL);
		}

	}

	@Nested
	class AsPostgreSql extends Contract {

		AsPostgreSql() {
			super(Dialect.POSTGRESQL);
		}

		@Test
		void leaseEndsTwoSecondsAfterTheStartOfASlowCheck() {
			advance(DatabaseMonitor.TICK_INTERVAL);
			this.database.afterNext(Step.READ, () -> advance(LEASE.minusNanos(1)));
			this.monitor.tick();
			assertThat(this.lease.isValid()).isTrue();
			advance(Duration.ofNanos(1));
			assertThat(this.lease.isValid()).isFalse();
		}

		@Test
		void failedCheckGivesNoLeaseAndDiscardsNothing() {
			advance(LEASE);
			this.database.failNext(Step.READ);
			this.monitor.tick();
			assertThat(this.lease.isValid()).isFalse();
			assertNextCheckGivesALeaseAndDiscardsNothing();
		}

		@Test
		void readOnlyServerEndsTheLeaseUntilItAcceptsWritesAgain() {
			this.database.setReadOnly(true);
			this.monitor.tick();
			assertThat(this.lease.isValid()).isFalse();
			assertThat(this.monitor.isReadOnly()).isTrue();
			this.database.setReadOnly(false);
			advance(READ_ONLY_CHECK_INTERVAL);
			assertNextCheckGivesALeaseAndDiscardsNothing();
			assertThat(this.monitor.isReadOnly()).isFalse();
		}

		@Test
		void readOnlySessionThatRefusesTheCheckEndsTheLease() {
			this.database.beforeNext(Step.READ, () -> {
				throw new SQLException("read-only", READ_ONLY_STATE);
			});
			this.monitor.tick();
			assertThat(this.lease.isValid()).isFalse();
		}

		@Test
		void writeThatMeetsAReadOnlyServerEndsTheLeaseUntilTheNextCheck() {
			this.monitor.recordFailure(new SQLException("read-only", READ_ONLY_STATE));
			assertThat(this.lease.isValid()).isFalse();
			assertNextCheckGivesALeaseAndDiscardsNothing();
		}

		@Test
		void writeInAReadOnlyTransactionIsNoSignOfAFailover() {
			this.instance.transactions.setReadOnly(true);
			this.instance.transactions.executeWithoutResult(
					(status) -> this.monitor.recordFailure(new SQLException("read-only", READ_ONLY_STATE)));
			this.monitor.recordFailure(new SQLException("read-only", READ_ONLY_STATE, MYSQL_READ_ONLY_TRANSACTION));
			assertThat(this.lease.isValid()).isTrue();
		}

		@Test
		void epochsThatAFailoverHasLostAreBackBeforeCachesForget() {
			this.instance.add(new LosableShard("0", 3));
			new FencedInstance(this.database).add(new LosableShard("1", 4));
			this.instance.add(new LosableShard("2", 9, new RetiredShards(2, 4)));
			List<Long> epochs = new ArrayList<>();
			this.monitor.watch(() -> epochs.addAll(this.instance.epochs()));
			this.database.admin.update("update sm_shard_epoch set epoch = 1");
			this.database.failOver();
			this.monitor.tick();
			assertThat(epochs).containsExactly(5L, 5L, 9L);
		}

		@Test
		void recoveryThatFailsEndsTheLeaseAndIsRepeated() {
			this.instance.add(new LosableShard("0", 1));
			this.database.failOver();
			this.database.failNext(Step.COMMIT);
			this.monitor.tick();
			assertThat(this.lease.isValid()).isFalse();
			this.monitor.tick();
			assertThat(this.discards).hasValue(1);
		}

		@Test
		void poolLeavesADemotedPrimary() {
			DatabaseMonitor pooled = monitorOf(new FencedInstance(this.database.pool()));
			DatabaseLease lease = pooled.watch(this.discards::incrementAndGet);
			this.database.failOver();
			pooled.tick();
			advance(READ_ONLY_CHECK_INTERVAL);
			pooled.tick();
			assertThat(lease.isValid()).isTrue();
		}

		@Test
		void connectionsToTheOldPrimaryAreEvictedEvenIfTheCheckUsesTheNewPrimary() throws SQLException {
			DatabaseMonitor pooled = monitorOf(new FencedInstance(this.database.pool()));
			pooled.watch(this.discards::incrementAndGet);
			try (Connection toTheFormerServer = this.database.pool().getConnection()) {
				this.database.failOver();
				pooled.tick();
				assertThat(pooled.isSameServer(toTheFormerServer)).isFalse();
			}
			try (Connection next = this.database.pool().getConnection()) {
				assertThat(pooled.isSameServer(next)).isTrue();
			}
		}

		@Test
		void rowFromBeforeAFailoverIsSuspectBeforeAndAfterTheNextCheck() throws SQLException {
			long readAt = System.nanoTime();
			this.monitor.tick();
			assertThat(mayHaveChangedSince(readAt)).isFalse();
			this.database.failOver();
			assertThat(mayHaveChangedSince(readAt)).isTrue();
			this.monitor.tick();
			assertThat(mayHaveChangedSince(readAt)).isTrue();
			assertThat(mayHaveChangedSince(System.nanoTime())).isFalse();
		}

		private boolean mayHaveChangedSince(long nanos) throws SQLException {
			try (Connection connection = this.database.getConnection()) {
				return this.monitor.mayHaveChangedSince(nanos, connection);
			}
		}

		private void assertNextCheckGivesALeaseAndDiscardsNothing() {
			this.monitor.tick();
			assertThat(this.lease.isValid()).isTrue();
			assertThat(this.discards).hasValue(0);
		}

	}

	abstract static class Contract {

		private final AtomicLong nanos = new AtomicLong();

		final AtomicInteger discards = new AtomicInteger();

		final TestDatabase database;

		final FencedInstance instance;

		final DatabaseMonitor monitor;

		final DatabaseLease lease;

		Contract(Dialect dialect) {
			this.database = new TestDatabase(dialect, FencedInstance.SCHEMA);
			this.instance = new FencedInstance(this.database);
			this.monitor = monitorOf(this.instance);
			this.lease = this.monitor.watch(this.discards::incrementAndGet);
		}

		@AfterEach
		void close() throws SQLException {
			this.database.close();
		}

		@Test
		void failoverEmptiesTheCachesOnce() {
			this.database.failOver();
			this.monitor.tick();
			this.monitor.tick();
			assertThat(this.discards).hasValue(1);
			assertThat(this.lease.isValid()).isTrue();
		}

		@ParameterizedTest
		@ValueSource(strings = { "sm_shard_epoch", "sm_keyed_state" })
		void restoreOfATableEmptiesTheCaches(String table) {
			this.database.recreate(table);
			this.monitor.tick();
			assertThat(this.discards).hasValue(1);
		}

		final DatabaseMonitor monitorOf(FencedInstance instance) {
			return new DatabaseMonitor(instance.fence, FencedInstance.SCHEMA, this.nanos::get);
		}

		final void advance(Duration time) {
			this.nanos.addAndGet(time.toNanos());
		}

	}

}
