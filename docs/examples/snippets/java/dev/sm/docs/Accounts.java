package dev.sm.docs;

import java.util.List;
import java.util.Objects;

import dev.sm.call.ShardKey;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;

// tag::accounts[]
@Service
class Accounts {

	private final KeyedState<Long> balances;

	private final Inbox<Long> journal;

	Accounts(KeyedStates states, Inboxes inboxes, JdbcTemplate jdbc) {
		this.balances = states.durable("balances", Long.class);
		this.journal = inboxes.batched("journal", Long.class, (batch) -> {
			List<Object[]> rows = batch.stream().map((each) -> new Object[] { each.key(), each.message() }).toList();
			jdbc.batchUpdate("insert into journal (account, cents) values (?, ?)", rows);
		});
	}

	boolean book(@ShardKey String id, long cents) {
		return this.balances.invoke(id, (entry) -> { // outside any transaction
			long balance = Math.addExact(Objects.requireNonNullElse(entry.getValue(), 0L), cents);
			if (balance < 0) {
				return false;
			}
			entry.setValue(balance);
			this.journal.send(id, cents); // commits with the value
			return true;
		});
	}

}
// end::accounts[]
