package dev.sm.docs;

import java.time.Clock;
import java.time.Duration;

import dev.sm.call.ShardKey;
import dev.sm.docs.Credits.Balance;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedRows;
import dev.sm.state.KeyedStates;

import org.springframework.stereotype.Service;

@Service
class Reservations {

	private final KeyedRows<Balance> balances;

	private final Inbox<Hold> timeouts;

	private final Clock clock;

	Reservations(KeyedStates states, Inboxes inboxes, Clock clock) {
		this.balances = states.rows("account", "id", Balance.class);
		this.timeouts = inboxes.atLeastOnce("timeouts", Hold.class, (due) -> expire(due.key(), due.message()));
		this.clock = clock;
	}

	boolean reserve(@ShardKey(idempotent = true) String account, String id, long amount) {
		return this.balances.invokeOnce(account, "reserve " + id, "reserve " + amount, Boolean.class, (row) -> {
			if (row.getValue().credits() < amount) {
				return false;
			}
			row.setValue(new Balance(row.getValue().credits() - amount));
			this.timeouts.schedule(account, id, new Hold(id, amount), this.clock.instant().plus(Duration.ofMinutes(15)));
			return true;
		});
	}

	/** Returns false if the reservation has expired. */
	boolean capture(@ShardKey(idempotent = true) String account, String id) {
		return this.balances.invokeOnce(account, "settle " + id, "settle", Boolean.class, (row) -> {
			this.timeouts.unschedule(account, id);
			return true;
		});
	}

	private void expire(String account, Hold hold) {
		this.balances.invokeOnce(account, "settle " + hold.id(), "settle", Boolean.class, (row) -> {
			row.setValue(new Balance(row.getValue().credits() + hold.amount()));
			return false;
		});
	}

	record Hold(String id, long amount) {
	}

}
