package dev.sm.docs;

import java.util.Objects;

import dev.sm.call.ShardKey;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;

import org.springframework.stereotype.Service;

// tag::wallets[]
@Service
class Wallets {

	private final KeyedState<Long> balances;

	Wallets(KeyedStates states) {
		this.balances = states.durable("balances", Long.class);
	}

	Booking book(@ShardKey(idempotent = true) String wallet, String requestId, long cents) {
		String fingerprint = "book " + cents;
		return this.balances.invokeOnce(wallet, requestId, fingerprint, Booking.class, (entry) -> {
			long before = Objects.requireNonNullElse(entry.getValue(), 0L);
			long after = Math.addExact(before, cents);
			if (after < 0) {
				return new Booking(false, before); // a refusal is an answer too
			}
			entry.setValue(after);
			return new Booking(true, after);
		});
	}

	record Booking(boolean accepted, long balance) {
	}

}
// end::wallets[]
