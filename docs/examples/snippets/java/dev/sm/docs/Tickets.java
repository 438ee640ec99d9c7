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

// tag::tickets[]
@Service
class Tickets {

	private final KeyedState<Integer> sold;

	private final Inbox<Sale> sales;

	Tickets(KeyedStates states, Inboxes inboxes, JdbcTemplate jdbc) {
		this.sold = states.durable("sold", Integer.class);
		this.sales = inboxes.batched("sales", Sale.class, (batch) -> {
			List<Object[]> rows = batch.stream()
				.map((sale) -> new Object[] { sale.key(), sale.message().seat(), sale.message().buyer() })
				.toList();
			jdbc.batchUpdate("insert into sale (concert, seat, buyer) values (?, ?, ?)", rows);
		});
	}

	int buy(@ShardKey String concert, String buyer) { // without @Transactional
		return this.sold.invoke(concert, (entry) -> {
			int seat = Objects.requireNonNullElse(entry.getValue(), 0) + 1;
			if (seat > 5000) {
				throw new IllegalStateException("Sold out");
			}
			entry.setValue(seat);
			this.sales.send(concert, new Sale(seat, buyer)); // commits with the value
			return seat;
		});
	}

	record Sale(int seat, String buyer) {
	}

}
// end::tickets[]
