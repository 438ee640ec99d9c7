package dev.sm.internal.message;

import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.keyed.sql.IndexedStatements;
import dev.sm.internal.message.table.FixedShard;
import dev.sm.internal.message.table.MessageTable;
import dev.sm.internal.message.table.StoredMessage;
import dev.sm.internal.message.table.TableFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What statements read, by the server's own count. Each is first run on a table that was
 * analyzed while empty, and nobody analyzes it after the rows have arrived.
 */
@Tag("full")
class TableCostTests {

	@Nested
	class PostgreSql extends Contract {

		PostgreSql() {
			super(DatabaseServerFixture.postgreSql());
		}

		/** Leaves a page without live rows, so the planner expects none at any size. */
		@Override
		void analyzeEmptyTable() {
			this.fixture.send("gone", "");
			this.jdbc.execute("alter table cost_message set (autovacuum_enabled = false); delete from cost_message");
			this.jdbc.execute("analyze cost_message");
		}

		@Override
		long reads() {
			return this.jdbc.queryForObject("""
					select sum(pg_stat_get_xact_tuples_returned(oid) + pg_stat_get_xact_blocks_fetched(oid))
					from pg_class where relname like 'cost_message%'""", Long.class);
		}

		@ParameterizedTest
		@ValueSource(strings = { "on", "off" })
		void statementIsNeverCompiledAndTheTransactionKeepsItsSettings(String jit) {
			this.jdbc.execute("set jit = " + jit);
			this.table.database().inTransaction(() -> {
				List<String> during = this.jdbc.execute((Connection connection) -> IndexedStatements.query(connection,
						0, "show jit", List.of(), (row, number) -> row.getString(1)));
				assertThat(during).containsExactly("off");
				assertThat(this.jdbc.queryForObject("show jit", String.class)).isEqualTo(jit);
				assertThat(this.jdbc.queryForList(
						"select setting from pg_settings where name in ('enable_seqscan', 'enable_sort')",
						String.class))
					.containsOnly("on");
			});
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

	abstract static class Contract {

		private static final long NOW = 1_000_000;

		/** Inserts 20,000 rows, numbered by n. */
		private static final String LOAD = """
				insert into cost_message (key_hash, seq, timer, shard, due_at, next_at,
				  id, service, inbox, entry_key, shard_count, attempts, payload)
				with recursive c (i) as (select 0 union all select i + 1 from c where i < 199)
				select %s, case when %2$s then -n else n + 9999 end, %2$s, %3$s, %4$s, %4$s, n, 'shop', 'work', '', 8, 0, ''
				from (select 1 + a.i * 100 + b.i n from c a, c b where b.i < 100) numbers""";

		final TableFixture fixture;

		final JdbcTemplate jdbc;

		final MessageTable table;

		Contract(DatabaseServerFixture server) {
			this.fixture = new TableFixture(server, "cost_");
			this.jdbc = this.fixture.jdbc;
			this.table = this.fixture.table;
		}

		void analyzeEmptyTable() {
			this.jdbc.execute("alter table cost_message stats_auto_recalc = 0");
			this.jdbc.execute("analyze table cost_message");
			// rows that the storage engine filters would not be counted
			this.jdbc.execute("set optimizer_switch = 'index_condition_pushdown=off'");
		}

		/** Returns how many rows this session has read. PostgreSQL adds the pages. */
		long reads() {
			return this.jdbc.query("show session status like 'Handler_read%'", (row, number) -> row.getLong(2))
				.stream()
				.reduce(0L, Long::sum);
		}

		@BeforeEach
		void planForAnEmptyTable() {
			analyzeEmptyTable();
			for (int i = 0; i < 15; i++) {
				Stream.of("a", "b", "c").forEach((text) -> this.fixture.send("ada", text));
				poll();
				deliver();
			}
		}

		@AfterEach
		void clear() {
			this.jdbc.execute("truncate table cost_message");
			this.fixture.close();
		}

		// https://github.com/dotnet/orleans/issues/7267
		@Test
		void laterTimersAreNeitherPolledNorCounted() {
			this.jdbc.update(LOAD.formatted("n", true, "mod(n, 8)", 100 * NOW));
			assertThat(readsOf(this::poll)).isLessThan(100);
			assertThat(readsOf(() -> this.table.search().backlog("work", NOW))).isLessThan(100);
		}

		@Test
		void rowsOfOtherShardsAreNotPolled() {
			this.jdbc.update(LOAD.formatted("n", "mod(n, 3) = 0", "1 + 2 * mod(n, 4)", "n"));
			assertThat(readsOf(this::poll)).isLessThan(100);
		}

		// https://github.com/timgit/pg-boss/pull/849
		@Test
		void backlogCostsAPollOnePageAndOtherKeysNothing() {
			Stream.of("a", "b", "c").forEach((text) -> this.fixture.send("ada", text));
			this.jdbc.update(LOAD.formatted("n", false, "mod(n, 8)", "n"));
			assertThat(readsOf(this::poll)).isBetween(500L, 1100L);
			assertThat(readsOf(() -> this.fixture.send("ada", "d"))).isLessThan(50);
			assertThat(readsOf(this::deliver)).isLessThan(150);
		}

		@Test
		void keyWithManyMessagesAndTimersIsReadInSmallParts() {
			this.jdbc.update(LOAD.formatted("'ada'", "mod(n, 2) = 0", 0, "n"));
			assertThat(readsOf(this::deliver)).isLessThan(500);
		}

		@Test
		void largePayloadIsNotReadInAdvance() {
			this.fixture.send("ada", "x".repeat(70_000));
			StoredMessage row = this.fixture.read("ada").get(0);
			assertThat(row.payload()).isNull();
			assertThat(this.table.reader().payload(row).orElseThrow()).hasSize(70_000);
		}

		private void poll() {
			new Poll(this.table, new HashMap<>()).run(List.of("work"),
					(inbox) -> Stream.of(0, 2, 4, 6).map((id) -> new FixedShard(id, 8)).toList(), NOW,
					Duration.ofSeconds(1), false);
		}

		/** Runs the statements that deliver three rows: one alone, and two in a batch. */
		private void deliver() {
			this.table.reader().readAll("work", List.of("ada", "bob"), 10);
			List<StoredMessage> rows = this.fixture.read("ada");
			assertThat(this.table.retries().recordFailure(rows.get(0), "error", NOW)).isTrue();
			assertThat(this.table.remover().remove(rows.get(0))).isTrue();
			assertThat(this.table.remover().removeInListener(rows.subList(1, 3))).isTrue();
		}

		private long readsOf(Runnable statements) {
			AtomicLong reads = new AtomicLong();
			this.table.database().inTransaction(() -> {
				long before = reads();
				statements.run();
				reads.set(reads() - before);
			});
			return reads.get();
		}

	}

}
