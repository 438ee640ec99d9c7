package dev.sm.internal.fence;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.fixture.PgBouncer;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.schema.Schema;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

/** A takeover from an owner whose transactions stay open, on database servers. */
@Tag("full")
class FormerTransactionsTests {

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final List<HikariDataSource> pools = new ArrayList<>();

	private final String application = UUID.randomUUID().toString();

	private final String table = "counter_" + this.application.substring(0, 8);

	private final CompletableFuture<Boolean> resume = new CompletableFuture<>();

	@AfterEach
	void close() {
		this.resume.complete(true);
		this.threads.shutdownNow();
		this.pools.forEach(HikariDataSource::close);
	}

	private static void runFor(String shard, Runnable work) {
		CurrentShard.runFor(TestShard.held(shard), () -> {
			work.run();
			return null;
		});
	}

	private static void runJob(String shard, Runnable work) {
		CurrentShard.runJob(TestShard.held(shard), () -> {
			work.run();
			return null;
		});
	}

	abstract class Contract {

		private final DatabaseServerFixture server;

		private final Instance former;

		private final Instance next;

		Contract(DatabaseServerFixture server) {
			this.server = server;
			this.former = new Instance(server, server.url());
			this.next = new Instance(server, server.url());
			this.next.createRows();
		}

		@Test
		void aCallOfTheFormerOwnerIsEnded() throws Exception {
			Future<?> call = this.former.hang(0, (work) -> runFor("moved", work));
			takeOver("moved", () -> this.next.add(0));
			assertRolledBack(call);
		}

		@Test
		void aFencedTransactionOfTheFormerOwnerIsEnded() throws Exception {
			Future<?> fenced = this.former.hang(0, (work) -> this.former.fence().run(TestShard.held("moved"), work));
			takeOver("moved", () -> this.next.add(0));
			assertRolledBack(fenced);
		}

		@Test
		void aJobThatBlocksTheNextOwnerIsEnded() throws Exception {
			Future<?> job = this.former.hang(0, (work) -> runJob("moved", work));
			takeOver("moved", () -> runJob("moved", () -> this.next.add(0)));
			assertRolledBack(job);
		}

		@Test
		void aJobThatBlocksNobodyMayFinish() throws Exception {
			Future<?> job = this.former.hang(0, (work) -> runJob("moved", work));
			// Ending another job takes as long as a blocked owner waits, so the first one
			// has outlived that time.
			assertSurvivesTakeover("moved", job, (work) -> runJob("later", work));
		}

		@Test
		void aTransactionForAShardThatStaysMayFinish() throws Exception {
			// This must leave no mark on the connection, which the next transaction uses.
			runFor("moved", () -> this.former.add(1));
			assertSurvivesTakeover("moved", this.former.hang(0, (work) -> runFor("kept", work)));
		}

		@Test
		void aTransactionOfTheNextOwnerMayFinish() throws Exception {
			assertSurvivesTakeover("moved", this.next.hang(0, (work) -> runFor("moved", work)));
		}

		@Test
		void aTransactionOfAnotherApplicationMayFinish() throws Exception {
			Instance other = new Instance(this.server, this.server.url(), "other");
			assertSurvivesTakeover("moved", other.hang(0, (work) -> runFor("moved", work)));
		}

		private void takeOver(String shard, Runnable firstWork) throws Exception {
			this.next.listeners.shardReceived(TestShard.held(shard));
			FormerTransactionsTests.this.threads.submit(firstWork).get(30, TimeUnit.SECONDS);
		}

		private void assertRolledBack(Future<?> transaction) {
			FormerTransactionsTests.this.resume.complete(true);
			assertThatException().isThrownBy(transaction::get);
			assertThat(this.next.count(0)).as("only the next owner's update").isOne();
		}

		private void assertSurvivesTakeover(String shard, Future<?> transaction) throws Exception {
			assertSurvivesTakeover(shard, transaction, (work) -> runFor("later", work));
		}

		private void assertSurvivesTakeover(String shard, Future<?> transaction, Consumer<Runnable> laterWork)
				throws Exception {
			this.next.listeners.shardReceived(TestShard.held(shard));
			// Once the next owner has ended work of a shard that it received later, it
			// has also searched for the transactions of the first shard.
			this.former.hang(1, laterWork);
			takeOver("later", () -> runJob("later", () -> this.next.add(1)));
			FormerTransactionsTests.this.resume.complete(true);
			transaction.get();
			assertThat(this.next.count(0)).isOne();
		}

	}

	@Nested
	class PostgreSql extends Contract {

		PostgreSql() {
			super(DatabaseServerFixture.postgreSql());
		}

	}

	@Nested
	class MariaDb extends Contract {

		MariaDb() {
			super(DatabaseServerFixture.mariaDb());
		}

	}

	@Nested
	class MySql extends Contract {

		MySql() {
			super(DatabaseServerFixture.mySql());
		}

	}

	@Nested
	class BehindPgBouncer {

		@RegisterExtension
		static final PgBouncer bouncer = new PgBouncer();

		@Test
		void theNextOwnerEndsATransaction() throws Exception {
			Instance former = new Instance(DatabaseServerFixture.postgreSql(), bouncer.url() + "?prepareThreshold=0");
			Instance next = new Instance(DatabaseServerFixture.postgreSql(), bouncer.url() + "?prepareThreshold=0");
			next.createRows();
			former.hang(0, (work) -> runFor("call", work));
			next.listeners.shardReceived(TestShard.held("call"));
			assertThat(FormerTransactionsTests.this.threads.submit(() -> next.add(0)).get(30, TimeUnit.SECONDS))
				.isOne();
		}

	}

	private final class Instance {

		private final TransactionListeners listeners;

		private final String table = FormerTransactionsTests.this.table;

		private final JdbcTemplate jdbc;

		private final TransactionTemplate transactions;

		Instance(DatabaseServerFixture server, String url) {
			this(server, url, "shop");
		}

		Instance(DatabaseServerFixture server, String url, String name) {
			this.listeners = new TransactionListeners(name + FormerTransactionsTests.this.application);
			HikariDataSource pool = new HikariDataSource();
			FormerTransactionsTests.this.pools.add(pool);
			pool.setJdbcUrl(url);
			pool.setUsername(server.username());
			pool.setPassword(server.password());
			pool.setMinimumIdle(0);
			JdbcTransactionManager manager = new JdbcTransactionManager(pool);
			this.jdbc = new JdbcTemplate(pool);
			this.transactions = new TransactionTemplate(manager);
			this.listeners.listenTo(manager);
			// the first shard makes it look at the database, and marks begin after that
			this.listeners.shardReceived(TestShard.held("first"));
			await().atMost(Duration.ofSeconds(30))
				.until(() -> manager.getTransactionExecutionListeners()
					.stream()
					.anyMatch((listener) -> listener instanceof OrphanedTransactionReaper
							&& ReflectionTestUtils.getField(listener, "marking") != null));
		}

		JdbcFencedTransactions fence() {
			return new JdbcFencedTransactions(List.of(this.transactions.getTransactionManager()), null,
					new Schema(this.table + "_", true), Duration.ofSeconds(30));
		}

		void createRows() {
			this.jdbc.execute("create table " + this.table + " (id int primary key, n int)");
			this.jdbc.execute("insert into " + this.table + " values (0, 0), (1, 0)");
		}

		int add(int row) {
			return this.transactions
				.execute((status) -> this.jdbc.update("update " + this.table + " set n = n + 1 where id = " + row));
		}

		int count(int row) {
			return this.jdbc.queryForObject("select n from " + this.table + " where id = " + row, Integer.class);
		}

		/** Returns when a transaction has locked the row. It commits at the resume. */
		Future<?> hang(int row, Consumer<Runnable> scope) throws InterruptedException {
			CountDownLatch locked = new CountDownLatch(1);
			Future<?> result = FormerTransactionsTests.this.threads
				.submit(() -> scope.accept(() -> this.transactions.executeWithoutResult((status) -> {
					add(row);
					locked.countDown();
					FormerTransactionsTests.this.resume.join();
				})));
			assertThat(locked.await(30, TimeUnit.SECONDS)).isTrue();
			return result;
		}

	}

}
