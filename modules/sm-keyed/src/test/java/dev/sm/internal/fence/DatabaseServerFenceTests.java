package dev.sm.internal.fence;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.schema.Schema;
import dev.sm.shard.ShardNotHeldException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** A first start and a takeover on database servers with default settings. */
@Tag("full")
class DatabaseServerFenceTests {

	@Nested
	class PostgreSql extends Contract {

		PostgreSql() {
			// PostgreSQL refuses to lock a row that is newer than the snapshot
			super(DatabaseServerFixture.postgreSql(), "public", DataAccessException.class);
		}

	}

	@Nested
	class MariaDb extends Contract {

		MariaDb() {
			super(DatabaseServerFixture.mariaDb(), "cache", ShardNotHeldException.class);
		}

	}

	@Nested
	class MySql extends Contract {

		MySql() {
			super(DatabaseServerFixture.mySql(), "cache", ShardNotHeldException.class);
		}

	}

	abstract static class Contract {

		private final ExecutorService threads = Executors.newFixedThreadPool(8);

		private final HikariDataSource pool = new HikariDataSource();

		private final JdbcTemplate jdbc = new JdbcTemplate(this.pool);

		private final JdbcTransactionManager manager = new JdbcTransactionManager(this.pool);

		private final String schemaName;

		/** What a former owner may get when it commits with an old snapshot. */
		private final Class<?> refusal;

		private JdbcFencedTransactions fenced;

		Contract(DatabaseServerFixture server, String schemaName, Class<?> refusal) {
			this.pool.setJdbcUrl(server.url());
			this.pool.setUsername(server.username());
			this.pool.setPassword(server.password());
			this.schemaName = schemaName;
			this.refusal = refusal;
		}

		@BeforeEach
		void startWithoutEpochs() {
			this.fenced = new JdbcFencedTransactions(List.of(this.manager), null,
					new Schema(this.schemaName + ".TAKEOVER_", true), Duration.ofSeconds(10));
			this.jdbc.execute("delete from takeover_shard_epoch");
		}

		@AfterEach
		void close() {
			this.threads.shutdownNow();
			this.pool.close();
		}

		@Test
		void instancesCanCreateAllTablesConcurrently() throws Exception {
			Schema schema = new Schema(this.schemaName + ".FIRST_", true);
			runConcurrently(8, (number) -> () -> {
				try (Connection connection = this.pool.getConnection()) {
					for (Schema.Script script : Schema.Script.values()) {
						schema.prepare(connection, script);
					}
				}
				return null;
			});
		}

		@Test
		void newShardsDoNotDeadlock() throws Exception {
			runConcurrently(300, (number) -> () -> {
				LosableShard shard = new LosableShard("s" + number, 1);
				if (number % 3 == 0) {
					this.fenced.raise(shard, List::of);
				}
				if (number % 3 == 1) {
					new TransactionTemplate(this.manager).executeWithoutResult((status) -> this.fenced.join(shard));
				}
				return this.fenced.call(shard, () -> this.jdbc.queryForObject("select 1", Integer.class));
			});
			assertThat(this.jdbc.queryForObject("select count(*) from takeover_shard_epoch", Integer.class))
				.isEqualTo(300);
		}

		@Test
		void runCreatesAMissingTable() {
			this.jdbc.execute("drop table takeover_shard_epoch");
			this.fenced.run(new LosableShard("new", 3),
					() -> assertThat(this.jdbc.queryForList("select epoch from takeover_shard_epoch", Long.class))
						.containsExactly(3L));
		}

		@ParameterizedTest
		@ValueSource(ints = { Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_REPEATABLE_READ,
				Connection.TRANSACTION_SERIALIZABLE })
		void snapshotsHideNoEpoch(int isolation) {
			this.jdbc.execute("drop table if exists takeover_written");
			this.jdbc.execute("create table takeover_written (epoch bigint)");
			LosableShard former = new LosableShard("s0", 1);
			this.fenced.raise(former, List::of);
			TransactionTemplate transaction = new TransactionTemplate(this.manager);
			transaction.setIsolationLevel(isolation);
			assertThatThrownBy(() -> transaction.executeWithoutResult((status) -> {
				this.fenced.join(former);
				this.jdbc.queryForList("select * from takeover_written");
				this.jdbc.update("insert into takeover_written values (1)");
				CompletableFuture.runAsync(() -> this.fenced.raise(new LosableShard("s0", 2), List::of), this.threads)
					.join();
			})).isInstanceOfAny(ShardNotHeldException.class, this.refusal);
			assertThat(this.jdbc.queryForList("select * from takeover_written")).isEmpty();
		}

		private void runConcurrently(int count, IntFunction<Callable<Object>> task) throws Exception {
			for (Future<Object> done : this.threads.invokeAll(IntStream.range(0, count).mapToObj(task).toList())) {
				done.get();
			}
		}

	}

}
