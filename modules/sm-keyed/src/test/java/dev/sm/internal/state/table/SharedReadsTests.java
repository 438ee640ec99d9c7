package dev.sm.internal.state.table;

import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.OtherThread;
import dev.sm.internal.concurrent.SharedStatement;
import dev.sm.internal.concurrent.StatementPermits;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.StateDatabases;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.internal.state.table.StateTable.Change;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.CannotGetJdbcConnectionException;

import static org.assertj.core.api.Assertions.assertThat;

/** The queries that the reads of several keys share, on each database. */
class SharedReadsTests {

	private static final StateKey ADA = new StateKey("orders", "texts", "ada");

	private static final StateKey BOB = new StateKey("orders", "texts", "bob");

	@Nested
	class H2AsMySql extends Contract {

		private final TestDatabase database;

		H2AsMySql() throws SQLException {
			TestDatabase database = new TestDatabase(Dialect.MYSQL, Owner.SCHEMA);
			super(database);
			this.database = database;
		}

		@AfterEach
		void close() throws SQLException {
			this.database.close();
		}

		@Test
		void rowsShareOneQueryAndReceiptsAnother() {
			assertThat(this.database.stepsOf(() -> readTogether(ADA, BOB))).containsExactly(Step.READ);
			assertThat(this.database.stepsOf(() -> findTogether(List.of("a"), List.of("b"))))
				.containsExactly(Step.READ);
		}

		@Test
		void serverThatHasBecomeReadOnlyAnswersNoRead() {
			this.database.setReadOnly(true);
			assertAllReadsFail();
		}

		@Test
		void rowsOfABrokenConnectionAreLeftToTheirCallers() {
			this.database.failNext(Step.READ);
			assertThat(readTogether(ADA, BOB)).containsOnlyNulls();
		}

		@Test
		void receiptsOfABrokenConnectionAreFoundSeparately() {
			storeReceipts("a");
			this.database.failNext(Step.READ);
			assertThat(findTogether(List.of("a"), List.of("b"))).map(List::size).containsExactly(1, 0);
		}

		@Test
		void timeoutOfTheSocketFailsAllReadsAtOnce() {
			this.database.beforeNext(Step.READ, () -> {
				throw new SQLException("the connection is broken", "08006", new SocketTimeoutException());
			});
			assertAllReadsFail();
		}

		@Test
		void poolWithoutAConnectionFailsAllReadsAtOnce() {
			this.database.beforeNext(Step.READ, () -> {
				throw new CannotGetJdbcConnectionException("the pool has timed out",
						new SQLException("the connection was refused", "08001"));
			});
			assertAllReadsFail();
		}

		@Test
		void interruptOfTheLeaderFailsNoOtherRead() {
			this.database.beforeNext(Step.READ, () -> {
				Thread.currentThread().interrupt();
				throw new CannotGetJdbcConnectionException("the wait for the pool was interrupted");
			});
			assertThat(readTogether(ADA, BOB)).containsOnlyNulls();
		}

		@Test
		void transactionDoesNotShare() {
			assertThat(this.reads.isAllowed()).isTrue();
			this.owner.transactions.executeWithoutResult((status) -> assertThat(this.reads.isAllowed()).isFalse());
		}

		private void assertAllReadsFail() {
			assertThat(together(Stream.of(ADA, BOB).map((key) -> () -> this.reads.read(key))))
				.allSatisfy((read) -> assertThat(read).failsWithin(OtherThread.TIMEOUT)
					.withThrowableThat()
					.withCauseInstanceOf(DataAccessException.class));
		}

	}

	@Nested
	@Tag("full")
	class PostgreSql extends OnServer {

		PostgreSql() throws SQLException {
			super(StateDatabases.postgreSql());
		}

	}

	@Nested
	@Tag("full")
	class MariaDb extends OnServer {

		MariaDb() throws SQLException {
			super(StateDatabases.mariaDb());
		}

	}

	@Nested
	@Tag("full")
	class MySql extends OnServer {

		MySql() throws SQLException {
			super(StateDatabases.mySqlWithoutAutoCommit());
		}

	}

	abstract static class OnServer extends Contract {

		private final HikariDataSource pool;

		OnServer(HikariDataSource pool) throws SQLException {
			super(pool);
			this.pool = pool;
		}

		@AfterEach
		void close() {
			try (this.pool) {
				StateDatabases.clear(this.pool);
			}
		}

	}

	abstract static class Contract {

		private final StatementPermits permits = new StatementPermits(1, Duration.ofDays(1));

		private final JdbcStateTable table;

		final Owner owner;

		final SharedReads reads;

		Contract(DataSource dataSource) throws SQLException {
			this.owner = new Owner(dataSource, 1, 0);
			this.table = new JdbcStateTable(this.owner.fence, this.owner.monitor, Owner.SCHEMA);
			this.owner.fence.raise(this.owner.shard, List::of);
			try (Connection connection = dataSource.getConnection()) {
				StateSql sql = StateSql.of(Dialect.of(connection), this.table.name(), this.table.epochTableName());
				this.reads = new SharedReads(this.table, sql, this.owner.monitor, this.permits);
			}
		}

		@Test
		void eachKeyGetsItsOwnRow() {
			StateKey otherState = new StateKey("orders", "notes", "ada");
			StateKey otherService = new StateKey("Mail Orders", "texts", "ada");
			StateRow first = store(ADA, "first");
			assertThat(readTogether(ADA, BOB, ADA)).usingRecursiveFieldByFieldElementComparator()
				.containsExactly(first, StateRow.ABSENT, first);
			List<StateRow> others = List.of(store(otherState, "second"), store(otherService, "third"));
			assertThat(readTogether(otherState, otherService)).usingRecursiveFieldByFieldElementComparator()
				.isEqualTo(others);
		}

		@Test
		void largeValueIsLeftToItsCaller() {
			store(ADA, "x".repeat(Sharing.MAX_ROW_BYTES + 1));
			assertThat(readTogether(ADA, BOB)).containsExactly(null, StateRow.ABSENT);
		}

		@Test
		void eachKeyGetsItsOwnReceipts() {
			storeReceipts("a", "b", "c");
			assertThat(findTogether(List.of("a", "missing", "b"), List.of("c"), List.of("absent")))
				.map((receipts) -> receipts.stream().map(Receipt::fingerprintHash).toList())
				.containsExactly(List.of("a", "b"), List.of("c"), List.of());
		}

		final void storeReceipts(String... requests) {
			this.owner.transactions.executeWithoutResult((status) -> this.table.insertReceipts(
					Stream.of(requests).map((id) -> new Receipt(id, ADA.hash(), id, new byte[1], 0)).toList()));
		}

		final List<StateRow> readTogether(StateKey... keys) {
			return results(together(Stream.of(keys).map((key) -> () -> this.reads.read(key))));
		}

		@SafeVarargs
		@SuppressWarnings("varargs")
		final List<List<Receipt>> findTogether(List<String>... requests) {
			return results(together(Stream.of(requests).map((hashes) -> () -> this.reads.receipts(hashes))));
		}

		/** Starts some reads while another statement holds the only permit. */
		final <T> List<Future<T>> together(Stream<Callable<T>> work) {
			return new SharedStatement<Boolean, List<Future<T>>>(this.permits, 0, (rows) -> {
				List<Future<T>> waiting = work.map(OtherThread::startWaiting).toList();
				return (row) -> waiting;
			}).write(true, 0);
		}

		private static <T> List<T> results(List<Future<T>> reads) {
			return reads.stream().map((read) -> assertThat(read).succeedsWithin(OtherThread.TIMEOUT).actual()).toList();
		}

		private StateRow store(StateKey key, String text) {
			StateRow row = new StateRow(StateRow.nextVersion(), text.getBytes(StandardCharsets.UTF_8), text.length());
			this.table.write(List.of(new Change(key, this.owner.shard, row)));
			return row;
		}

	}

}
