package dev.sm.benchmarks.state;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;

import dev.sm.benchmarks.state.Accounts.Dataset;
import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.system.launcher.Database.Product;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.jdbc.core.JdbcTemplate;

/**
 * The tables of one kind of {@link Accounts}. They are filled and counted on a connection
 * of their own, so neither sm nor the proxy sees that.
 */
abstract class AccountTables {

	final JdbcTemplate jdbc;

	private AccountTables(JdbcTemplate jdbc) {
		this.jdbc = jdbc;
	}

	/** Stores accounts with the number 1. */
	abstract void insert(Dataset data, List<String> keys);

	abstract Totals totals(Dataset data);

	abstract void deleteAccounts(Dataset data);

	/** Deletes all request ids, messages and timers. */
	abstract void deleteOthers();

	final long count(String query) {
		return Objects.requireNonNull(this.jdbc.queryForObject(query, Long.class));
	}

	/**
	 * What the tables hold, or what one operation adds to them.
	 *
	 * @param sum the sum of the numbers of all accounts
	 */
	record Totals(long sum, long requestIds, long messages, long timers) {

		Totals plus(long operations, Totals each) {
			return new Totals(this.sum + operations * each.sum, this.requestIds + operations * each.requestIds,
					this.messages + operations * each.messages, this.timers + operations * each.timers);
		}

	}

	/** The tables of {@link AccountsWithSm}. */
	static final class OfSm extends AccountTables {

		private final Product product;

		OfSm(JdbcTemplate jdbc, Product product) {
			super(jdbc);
			this.product = product;
		}

		@Override
		void insert(Dataset data, List<String> keys) {
			byte[] json = JsonMapper.shared().writeValueAsBytes(data.account(1));
			this.jdbc.batchUpdate("""
					insert into sm_keyed_state (service, state, key_hash, entry_key, entry_value, version, written_at)
					values (?, ?, ?, ?, ?, 1, 1)""",
					keys.stream()
						.map((key) -> new Object[] { OperationBenchmark.SERVICE, data.storedName(), RowHash.of(key),
								key.getBytes(StandardCharsets.UTF_8), json })
						.toList());
		}

		@Override
		Totals totals(Dataset data) {
			// The JSON begins with the number, and the text has no digits.
			long sum = this.jdbc
				.queryForList("select substring(entry_value from 1 for 30) from sm_keyed_state where state = ?",
						byte[].class, data.storedName())
				.stream()
				.mapToLong((json) -> Long.parseLong(new String(json, StandardCharsets.UTF_8).replaceAll("\\D", "")))
				.sum();
			return new Totals(sum, count("select count(*) from sm_receipt"),
					count("select count(*) from sm_message where not timer"),
					count("select count(*) from sm_message where timer"));
		}

		@Override
		void deleteAccounts(Dataset data) {
			this.jdbc.update("delete from sm_keyed_state where service = ? and state = ?", OperationBenchmark.SERVICE,
					data.storedName());
		}

		@Override
		void deleteOthers() {
			this.jdbc.execute("truncate sm_receipt");
			// MariaDB's truncate would restart the numbers that order the messages.
			this.jdbc.execute((this.product == Product.POSTGRESQL) ? "truncate sm_message" : "delete from sm_message");
		}

	}

	/** The tables of {@link AccountsWithSql}. */
	static final class OfPeer extends AccountTables {

		OfPeer(JdbcTemplate jdbc) {
			super(jdbc);
		}

		@Override
		void insert(Dataset data, List<String> keys) {
			this.jdbc.batchUpdate("insert into " + data.storedName() + " values (?, 1, ?)",
					keys.stream().map((key) -> new Object[] { key, data.text() }).toList());
		}

		@Override
		Totals totals(Dataset data) {
			return new Totals(count("select coalesce(sum(n), 0) from " + data.storedName()),
					count("select count(*) from request"), count("select count(*) from outbox"),
					count("select count(*) from timer"));
		}

		@Override
		void deleteAccounts(Dataset data) {
			this.jdbc.execute("delete from " + data.storedName());
		}

		@Override
		void deleteOthers() {
			List.of("request", "outbox", "timer").forEach((table) -> this.jdbc.execute("truncate " + table));
		}

	}

}
