package dev.sm.docs;

import java.util.List;

import dev.sm.call.ShardKey;
import dev.sm.docs.Credits.Balance;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedRows;
import dev.sm.state.KeyedStates;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;

@Service
class Charges {

	// tag::journal[]
	private final JdbcTemplate jdbc;

	private final KeyedRows<Balance> balances;

	private final Inbox<Charge> journal;

	Charges(KeyedStates states, Inboxes inboxes, JdbcTemplate jdbc) {
		this.jdbc = jdbc;
		this.balances = states.rows("account", "id", Balance.class);
		this.journal = inboxes.batched("journal", Charge.class, (batch) -> {
			List<Object[]> rows = batch.stream().map((each) -> each.message().toColumns()).toList();
			jdbc.batchUpdate("insert into charge (account, request, amount, accepted) values (?, ?, ?, ?)", rows);
		});
	}

	boolean charge(@ShardKey(idempotent = true) long account, String request, long amount) {
		return this.balances.invokeOnce(String.valueOf(account), request, "charge " + amount, Boolean.class, (row) -> {
			boolean accepted = row.getValue().credits() >= amount;
			if (accepted) {
				row.setValue(new Balance(row.getValue().credits() - amount));
			}
			this.journal.send(row.getKey(), new Charge(account, request, amount, accepted));
			return accepted;
		});
	}

	record Charge(long account, String request, long amount, boolean accepted) {

		Object[] toColumns() {
			return new Object[] { this.account, this.request, this.amount, this.accepted };
		}

	}
	// end::journal[]

	// tag::stored[]
	boolean chargeUnlessStored(@ShardKey(idempotent = true) long account, String request, long amount) {
		String sql = "select accepted from charge where account = ? and request = ?";
		List<Boolean> stored = this.jdbc.query(sql, (row, number) -> row.getBoolean(1), account, request);
		return stored.isEmpty() ? charge(account, request, amount) : stored.get(0);
	}
	// end::stored[]

}
