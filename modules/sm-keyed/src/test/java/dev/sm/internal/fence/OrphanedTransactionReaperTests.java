package dev.sm.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

import javax.sql.DataSource;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.TestShard;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which open transactions a shard's next owner ends. {@link FormerTransactionsTests} does
 * a takeover on real servers.
 */
class OrphanedTransactionReaperTests {

	private static final String APPLICATION = "shop";

	/** The shard that moves, as its former owner has it. */
	private static final Shard MOVED = TestShard.held("moved");

	private static final Shard KEPT = TestShard.held("kept");

	/** Part of the statement that searches for locks on PostgreSQL. */
	private static final String SEARCH = "select pid";

	private final LosableShard received = new LosableShard(MOVED.id(), 2);

	private TestDatabase database;

	private AdvisoryLockDatabase locks;

	private Instance former;

	private Instance next;

	@AfterEach
	void close() throws SQLException {
		this.received.lose();
		this.next.awaitEndOfSearch();
		this.database.close();
	}

	@ParameterizedTest
	@EnumSource(names = { "POSTGRESQL", "MYSQL" })
	void transactionOfTheFormerOwnerIsEndedAndThatOfTheNextOneIsNot(Dialect dialect) throws SQLException {
		start(dialect);
		assertThat(this.next.survives(callFor(this.received),
				() -> assertThat(this.former.survives(callFor(MOVED), this::takeOver)).isFalse()))
			.isTrue();
	}

	@Test
	void transactionThatSeveralShardsShareIsEndedByTheNextOwnerOfAny() throws SQLException {
		start(Dialect.MYSQL);
		assertThat(this.former.survives(sharedBy(KEPT, MOVED), this::takeOver)).isFalse();
	}

	@Test
	void transactionThatSeveralShardsShareLeavesNoMark() throws SQLException {
		start(Dialect.MYSQL);
		List<String> marks = new ArrayList<>();
		sharedBy(KEPT, MOVED, KEPT).accept(() -> marks.addAll(shardMarks()));
		assertThat(marks).hasSize(2);
		assertThat(shardMarks()).doesNotContainAnyElementsOf(marks);
	}

	private List<String> shardMarks() {
		return this.former.fenced.jdbc.queryForList(
				"select name from named_locks where name not like 'sm-of-%' and name not like 'sm-0-%'", String.class);
	}

	private Consumer<Runnable> sharedBy(Shard... shards) {
		return (work) -> this.former.fenced.fence.transactions()
			.inInternalTransaction(List.of(shards), committing(work));
	}

	private static BooleanSupplier committing(Runnable work) {
		return () -> {
			work.run();
			return true;
		};
	}

	@Test
	void transactionOfAnotherServiceWithTheSameShardIdSurvives() throws SQLException {
		start(Dialect.POSTGRESQL);
		assertThat(this.former.survives(callFor(new TestShard("billing", MOVED.id(), 1, true)), this::takeOver))
			.isTrue();
	}

	@Test
	void transactionOfAnotherApplicationSurvives() throws SQLException {
		start(Dialect.POSTGRESQL);
		assertThat(new Instance(this.locks, "other").survives(callFor(MOVED), this::takeOver)).isTrue();
	}

	@Test
	void transactionInAnotherCatalogOrSchemaOfTheServerSurvives() throws SQLException {
		start(Dialect.POSTGRESQL);
		assertThat(withAnotherResultOf("getCatalog").survives(callFor(MOVED), this::takeOver)).isTrue();
		assertThat(withAnotherResultOf("getSchema").survives(callFor(MOVED), this::takeOver)).isTrue();
	}

	@Test
	void readOnlyTransactionSurvives() throws SQLException {
		start(Dialect.POSTGRESQL);
		this.former.fenced.transactions.setReadOnly(true);
		assertThat(this.former.survives(callFor(MOVED), this::joinTheFenceAndTakeOver)).isTrue();
	}

	@Test
	void fencedTransactionOutsideACallIsEnded() throws SQLException {
		start(Dialect.POSTGRESQL);
		assertThat(this.former.survives((work) -> this.former.fenced.fence.run(MOVED, work), this::takeOver)).isFalse();
	}

	@Test
	void internalTransactionIsEnded() throws SQLException {
		start(Dialect.POSTGRESQL);
		Consumer<Runnable> internal = (work) -> this.former.fenced.fence.inInternalTransaction(MOVED, committing(work));
		assertThat(this.former.survives(internal, this::takeOver)).isFalse();
	}

	@ParameterizedTest
	@EnumSource(names = { "POSTGRESQL", "MYSQL" })
	void sessionThatHasGoneOnToAnotherShardSinceTheSearchSurvives(Dialect dialect) throws SQLException {
		start(dialect);
		AtomicBoolean found = new AtomicBoolean();
		AtomicBoolean reused = new AtomicBoolean();
		this.database.beforeNext(killOn(dialect), (sql) -> {
			found.set(true);
			OtherThread.waitUntil(reused::get);
		});
		this.former.survives(callFor(MOVED), () -> {
			this.next.receive(this.received);
			this.next.searchUntil(found::get);
		});
		assertThat(this.former.survives(callFor(KEPT), () -> {
			reused.set(true);
			this.next.awaitEndOfSearch();
		})).isTrue();
	}

	@Test
	void instanceThatLosesTheShardDuringItsSearchEndsNothing() throws SQLException {
		start(Dialect.POSTGRESQL);
		this.database.beforeNext(SEARCH, (sql) -> this.received.lose());
		assertThat(this.former.survives(callFor(MOVED), this::takeOver)).isTrue();
	}

	@Test
	void searchIsRepeatedAfterItsConnectionHasBroken() throws SQLException {
		start(Dialect.POSTGRESQL);
		this.database.beforeNext(SEARCH, (sql) -> this.next.lastConnection.close());
		assertThat(this.former.survives(callFor(MOVED), this::takeOver)).isFalse();
	}

	@Test
	void searchIsRepeatedAfterTheKillOfASessionThatWasGone() throws SQLException {
		start(Dialect.MYSQL);
		this.database.beforeNext(killOn(Dialect.MYSQL), (sql) -> {
			throw new SQLException("Unknown thread id", "HY000", 1094);
		});
		assertThat(this.former.survives(callFor(MOVED), this::takeOver)).isFalse();
	}

	@Test
	void searchIsGivenUpIfTheDatabaseForbidsTheKill() throws SQLException {
		start(Dialect.POSTGRESQL);
		this.database.beforeNext(killOn(Dialect.POSTGRESQL), (sql) -> {
			throw new SQLException("permission denied", "42501");
		});
		assertThat(this.former.survives(callFor(MOVED), this::takeOver)).isTrue();
	}

	@Test
	void jobThatHasJoinedTheFenceGetsNoGracePeriod() throws SQLException {
		start(Dialect.POSTGRESQL);
		assertThat(this.former.survives(jobFor(MOVED), this::joinTheFenceAndTakeOver)).isFalse();
	}

	/** The three jobs share one test, because work counts as slow after a real second. */
	@Test
	void jobIsEndedOnlyIfTheAddOrATransactionOfItsShardIsSlow() throws SQLException {
		start(Dialect.POSTGRESQL);
		Shard slowAdd = new LosableShard("orders", "slow add", 2).addedWhen(new CompletableFuture<>());
		Shard slowCall = TestShard.held("slow call");
		assertThat(this.former.survives(jobFor(MOVED), () -> {
			// a transaction that has ended must not count as a slow one later
			this.next.survives(callFor(this.received), this.next.fenced::write);
			int blocksAdd = leaveJobOpen(slowAdd);
			int blocksCall = leaveJobOpen(slowCall);
			this.next.receive(this.received);
			this.next.listeners.shardReceived(slowAdd);
			this.next.listeners.shardReceived(slowCall);
			this.next.survives(callFor(slowCall),
					() -> this.next.searchUntil(() -> !isOpen(blocksAdd) && !isOpen(blocksCall)));
		})).isTrue();
	}

	private void start(Dialect dialect) throws SQLException {
		this.database = new TestDatabase(dialect, FencedInstance.SCHEMA);
		this.locks = new AdvisoryLockDatabase(this.database);
		this.former = new Instance(new SingleConnectionDataSource(this.locks.getConnection(), true), APPLICATION);
		this.next = new Instance(this.locks, APPLICATION);
		// Two instances may draw the same random number, and then spare each other.
		if (this.locks.countInstanceNumbers() == 1) {
			this.next = new Instance(this.locks, APPLICATION);
		}
	}

	/** Returns a part of the statement that ends a session. */
	private static String killOn(Dialect dialect) {
		return (dialect == Dialect.MYSQL) ? "kill " : "pg_terminate_backend";
	}

	private Instance withAnotherResultOf(String getter) throws SQLException {
		Connection connection = this.locks.getConnection();
		Connection elsewhere = TestDatabase.proxy(Connection.class,
				(proxy, method, arguments) -> method.getName().equals(getter) ? "staging"
						: TestDatabase.invoke(connection, method, arguments));
		return new Instance(new SingleConnectionDataSource(elsewhere, true), APPLICATION);
	}

	private void takeOver() {
		this.next.receive(this.received);
		this.next.awaitEndOfSearch();
	}

	private void joinTheFenceAndTakeOver() {
		this.former.fenced.fence.join(MOVED);
		takeOver();
	}

	/** Lets a thread of the former owner die in a transaction. Returns its session. */
	private int leaveJobOpen(Shard shard) {
		this.former.setTargetDataSource(this.locks);
		CompletableFuture<Integer> session = new CompletableFuture<>();
		OtherThread.run(() -> CurrentShard.runJob(shard, () -> {
			this.former.fenced.transactions.getTransactionManager().getTransaction(null);
			return session.complete(this.former.session());
		}));
		return session.join();
	}

	private boolean isOpen(int session) {
		return this.database.admin.queryForList("select session_id from information_schema.sessions", Integer.class)
			.contains(session);
	}

	private static Consumer<Runnable> callFor(Shard shard) {
		return (work) -> CurrentShard.runFor(shard, () -> {
			work.run();
			return null;
		});
	}

	private static Consumer<Runnable> jobFor(Shard shard) {
		return (work) -> CurrentShard.runJob(shard, () -> {
			work.run();
			return null;
		});
	}

	/** An instance is its own data source, so that it sees which thread searches. */
	private final class Instance extends DelegatingDataSource {

		private final TransactionListeners listeners;

		private final FencedInstance fenced;

		private volatile CompletableFuture<Thread> searcher = new CompletableFuture<>();

		private volatile Connection lastConnection;

		Instance(DataSource target, String application) {
			super(target);
			JdbcTransactionManager manager = new JdbcTransactionManager(this);
			this.listeners = new TransactionListeners(application);
			this.listeners.listenTo(manager);
			this.fenced = new FencedInstance(manager);
			// transactions are marked only after the first search
			receive(TestShard.held("first"));
			awaitEndOfSearch();
		}

		@Override
		public Connection getConnection() throws SQLException {
			this.searcher.complete(Thread.currentThread());
			Connection connection = super.getConnection();
			this.lastConnection = connection;
			return connection;
		}

		void receive(Shard shard) {
			this.searcher = new CompletableFuture<>();
			this.listeners.shardReceived(shard);
			assertThat(this.searcher).succeedsWithin(OtherThread.TIMEOUT);
		}

		void awaitEndOfSearch() {
			searchUntil(() -> !this.searcher.join().isAlive());
		}

		/** Cuts the pauses between searches short. */
		void searchUntil(Callable<Boolean> condition) {
			OtherThread.waitUntil(() -> {
				LockSupport.unpark(this.searcher.join());
				return condition.call();
			});
		}

		/** Keeps a transaction open during an action, and returns whether it commits. */
		boolean survives(Consumer<Runnable> scope, Runnable meanwhile) {
			AtomicBoolean ended = new AtomicBoolean();
			try {
				scope.accept(() -> this.fenced.transactions.executeWithoutResult((status) -> {
					int session = session();
					meanwhile.run();
					ended.set(!isOpen(session));
				}));
				return true;
			}
			catch (RuntimeException ex) {
				if (!ended.get()) {
					throw ex;
				}
				return false;
			}
		}

		int session() {
			return this.fenced.jdbc.queryForObject("select session_id()", Integer.class);
		}

	}

}
