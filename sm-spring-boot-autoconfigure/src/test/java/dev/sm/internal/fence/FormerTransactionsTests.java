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
import dev.sm.internal.jdbc.PgBouncer;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.schema.Schema;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

	@ParameterizedTest
	@ValueSource(strings = { "postgresql", "mariadb", "mysql" })
	void theNextOwnerEndsOnlyWhatIsInItsWay(String product) throws Exception {
		DatabaseServerFixture server = switch (product) {
			case "postgresql" -> DatabaseServerFixture.postgreSql();
			case "mariadb" -> DatabaseServerFixture.mariaDb();
			default -> DatabaseServerFixture.mySql();
		};
		Instance former = new Instance(server, server.url());
		Instance next = new Instance(server, server.url());
		next.createRows();
		// leaves no mark on the connection, which the next transaction uses
		CurrentShard.runFor(new TestShard("call"), () -> former.add(0));
		Future<?> kept = former.hang(0, (work) -> runFor("kept", work));
		Future<?> call = former.hang(1, (work) -> runFor("call", work));
		Future<?> fenced = former.hang(2, (work) -> former.fence().run(new TestShard("fenced"), work));
		Future<?> longRun = former.hang(3, (work) -> runJob("long run", work));
		Future<?> deadRun = former.hang(4, (work) -> runJob("dead run", work));
		Future<?> own = next.hang(5, (work) -> runFor("call", work));
		Future<?> foreign = new Instance(server, server.url(), "other").hang(6, (work) -> runFor("call", work));
		List.of("long run", "dead run", "call", "fenced")
			.forEach((id) -> next.listeners.shardReceived(new TestShard(id)));
		this.threads.submit(() -> next.add(1) + next.add(2)).get(30, TimeUnit.SECONDS);
		this.threads.submit(() -> runJob("dead run", () -> next.add(4))).get(30, TimeUnit.SECONDS);
		this.resume.complete(true);
		for (Future<?> survivor : List.of(kept, longRun, own, foreign)) {
			survivor.get();
		}
		List.of(call, fenced, deadRun).forEach((ended) -> assertThatException().isThrownBy(ended::get));
		assertThat(next.jdbc.queryForList("select n from " + this.table + " order by id", Integer.class))
			.containsExactly(2, 1, 1, 1, 1, 1, 1);
	}

	private static void runFor(String shard, Runnable work) {
		CurrentShard.runFor(new TestShard(shard), () -> {
			work.run();
			return null;
		});
	}

	private static void runJob(String shard, Runnable work) {
		CurrentShard.runJob(new TestShard(shard), () -> {
			work.run();
			return null;
		});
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
			next.listeners.shardReceived(new TestShard("call"));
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
			this.listeners = new TransactionListeners(name + FormerTransactionsTests.this.application, Duration.ZERO);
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
			this.listeners.shardReceived(new TestShard("first"));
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
			this.jdbc.execute(
					"insert into " + this.table + " values (0, 0), (1, 0), (2, 0), (3, 0), (4, 0), (5, 0), (6, 0)");
		}

		int add(int row) {
			return this.transactions
				.execute((status) -> this.jdbc.update("update " + this.table + " set n = n + 1 where id = " + row));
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

	record TestShard(String id, String service, String task, long epoch, boolean held) implements Shard {

		TestShard(String id) {
			this(id, "orders", null, 1, true);
		}

	}

}
