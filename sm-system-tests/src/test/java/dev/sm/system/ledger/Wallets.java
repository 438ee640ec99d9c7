package dev.sm.system.ledger;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

import dev.sm.call.ShardKey;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;

import org.springframework.context.annotation.Import;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Takes the payments of the {@link Payers}. Its change is not idempotent, so only the
 * request id keeps a retry from being booked again.
 */
@Import(Wallets.Api.class)
class Wallets {

	private final KeyedState<Wallet> wallets;

	Wallets(KeyedStates states) {
		this.wallets = states.durable("wallets", Wallet.class);
	}

	Booking pay(@ShardKey(idempotent = true) String wallet, int id) {
		return this.wallets.invokeOnce(wallet, Integer.toString(id), "pay", Booking.class, (entry) -> book(entry, id));
	}

	/** Refuses some payments at random. A refusal stores a receipt, but no value. */
	private static Booking book(Map.Entry<String, Wallet> entry, int id) {
		Booking booking = Booking.random(id);
		if (booking.accepted()) {
			Stream<Booking> earlier = (entry.getValue() != null) ? entry.getValue().bookings().stream()
					: Stream.empty();
			entry.setValue(new Wallet(Stream.concat(earlier, Stream.of(booking)).toList()));
		}
		return booking;
	}

	@RestController
	record Api(Wallets wallets) {

		/** A failure has an empty body, so that the log gets no stack trace for each. */
		@PostMapping("/wallets/{wallet}/{id}")
		Booking pay(@PathVariable String wallet, @PathVariable int id) {
			try {
				return this.wallets.pay(wallet, id);
			}
			catch (RuntimeException ex) {
				return null;
			}
		}

	}

	/** The accepted bookings, in the order of their commits. */
	record Wallet(List<Booking> bookings) {
	}

	/**
	 * The answer to a payment.
	 *
	 * @param number is random, so that each run of the change gives another answer
	 */
	record Booking(int id, boolean accepted, UUID number) {

		static Booking random(int id) {
			return new Booking(id, ThreadLocalRandom.current().nextInt(5) > 0, UUID.randomUUID());
		}

	}

}
