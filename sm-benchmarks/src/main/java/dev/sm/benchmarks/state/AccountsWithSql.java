package dev.sm.benchmarks.state;

import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

import dev.sm.system.launcher.Database.Product;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Accounts in plain tables. Each operation is one statement or one batch, except that
 * MariaDB needs a transaction to write two tables.
 */
final class AccountsWithSql implements Accounts {

	private static final String ADD = "update %s set n = n + 1, text = ? where id = ?";

	private static final RowMapper<Account> ACCOUNT = (row, number) -> new Account(row.getLong("n"),
			row.getString("text"));

	private final JdbcTemplate jdbc;

	private final TransactionTemplate transactions;

	private final boolean postgreSql;

	AccountsWithSql(JdbcTemplate jdbc, TransactionTemplate transactions, Product product) {
		this.jdbc = jdbc;
		this.transactions = transactions;
		this.postgreSql = product == Product.POSTGRESQL;
	}

	void createTables() {
		String text = this.postgreSql ? "text" : "mediumtext";
		for (Dataset data : Dataset.values()) {
			this.jdbc.execute("create table %s (id varchar(100) primary key, n bigint, text %s)"
				.formatted(data.storedName(), text));
		}
		this.jdbc.execute("create table request (account varchar(100), id varchar(100), answer bigint, "
				+ "expires bigint, primary key (account, id))");
		this.jdbc.execute("create index by_expires on request (expires)");
		this.jdbc.execute("create table outbox (seq serial primary key, account varchar(100), text " + text + ")");
		this.jdbc.execute("create table timer (account varchar(100), name varchar(100), due bigint, text " + text
				+ ", primary key (account, name))");
		this.jdbc.execute("create index by_due on timer (due)");
	}

	@Override
	public void add(Dataset data, String key) {
		this.jdbc.update(ADD.formatted(data.storedName()), data.text(), key);
	}

	@Override
	public void addOnce(Dataset data, String key, String requestId) {
		addAndInsert(data, key, "insert into request select id, ?, n, ? from %s", requestId,
				System.currentTimeMillis());
	}

	@Override
	public void addAndSend(Dataset data, String key) {
		addAndInsert(data, key, "insert into outbox (account, text) select id, text from %s");
	}

	@Override
	public void addAndSchedule(Dataset data, String key, String timer) {
		addAndInsert(data, key, "insert into timer select id, ?, ?, source.text from %s" + replacingTimer(), timer,
				DUE.toEpochMilli());
	}

	/** The insert selects from the updated row, which takes the place of its %s. */
	private void addAndInsert(Dataset data, String key, String insert, Object... values) {
		if (this.postgreSql) {
			this.jdbc.update(
					"with source as (" + ADD.formatted(data.storedName()) + " returning *) "
							+ insert.formatted("source"),
					Stream.concat(Stream.of(data.text(), key), Stream.of(values)).toArray());
			return;
		}
		this.transactions.executeWithoutResult((status) -> {
			add(data, key);
			this.jdbc.update(insert.formatted(data.storedName() + " source where id = ?"),
					Stream.concat(Stream.of(values), Stream.of(key)).toArray());
		});
	}

	@Override
	public void create(Dataset data, String key) {
		String update = this.postgreSql ? "on conflict (id) do update set" : "on duplicate key update";
		this.jdbc.update("insert into %1$s values (?, 1, ?) %2$s n = %1$s.n + 1".formatted(data.storedName(), update),
				key, data.text());
	}

	@Override
	public void remove(Dataset data, String key) {
		this.jdbc.update("delete from " + data.storedName() + " where id = ?", key);
	}

	@Override
	public long read(Dataset data, String key) {
		return this.jdbc.queryForObject("select n, text from " + data.storedName() + " where id = ?", ACCOUNT, key).n();
	}

	/** PostgreSQL's driver fetches rows in portions only inside a transaction. */
	@Override
	public long scan(Dataset data) {
		JdbcTemplate cursor = new JdbcTemplate(Objects.requireNonNull(this.jdbc.getDataSource()));
		cursor.setFetchSize(2000);
		return this.transactions.execute((status) -> {
			try (Stream<Account> accounts = cursor.queryForStream("select * from " + data.storedName(), ACCOUNT)) {
				return accounts.mapToLong(Account::n).sum();
			}
		});
	}

	@Override
	public void sendAll(List<String> keys) {
		batch("insert into outbox (account, text) values (?, ?)", keys, (key) -> new Object[] { key, MESSAGE.text() });
	}

	@Override
	public void scheduleAll(List<String> keys) {
		batch("insert into timer values (?, '', ?, ?)" + replacingTimer(), keys,
				(key) -> new Object[] { key, DUE.toEpochMilli(), MESSAGE.text() });
	}

	@Override
	public void unscheduleAll(List<String> keys) {
		batch("delete from timer where account = ? and name = ''", keys, (key) -> new Object[] { key });
	}

	private String replacingTimer() {
		return this.postgreSql ? " on conflict (account, name) do update set due = excluded.due"
				: " on duplicate key update due = values(due)";
	}

	private void batch(String statement, List<String> keys, Function<String, Object[]> parameters) {
		this.transactions
			.executeWithoutResult((status) -> this.jdbc.batchUpdate(statement, keys.stream().map(parameters).toList()));
	}

}
