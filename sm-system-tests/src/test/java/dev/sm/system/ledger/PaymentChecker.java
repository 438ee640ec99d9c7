package dev.sm.system.ledger;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Payment;
import dev.sm.system.ledger.Wallets.Booking;
import dev.sm.system.ledger.Wallets.Wallet;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;

/**
 * Checks that each payment has committed at most once, and that all its answers are those
 * of that commit. A failover that loses a booking loses its receipt too. The answers from
 * that time may then differ, but the payment must still not be stored twice.
 *
 * @param wallets the stored values at the end of the run
 */
record PaymentChecker(List<Event> history, Map<String, Wallet> wallets) {

	private static final String WALLETS = "select entry_key, entry_value from sm_keyed_state where state = 'wallets' and entry_value is not null";

	static PaymentChecker of(List<Event> history, JdbcTemplate jdbc) {
		Map<String, Wallet> wallets = new TreeMap<>();
		RowCallbackHandler reader = (row) -> wallets.put(new String(row.getBytes(1), StandardCharsets.UTF_8),
				Journal.JSON.readValue(row.getBytes(2), Wallet.class));
		jdbc.query(WALLETS, reader);
		return new PaymentChecker(Payers.Payee.WALLETS.select(history), wallets);
	}

	List<Violation> check() {
		List<Violation> violations = new ArrayList<>();
		Map<Integer, Booking> committed = new HashMap<>();
		this.wallets.forEach((key, wallet) -> {
			for (Booking booking : wallet.bookings()) {
				if (committed.putIfAbsent(booking.id(), booking) != null) {
					violations.add(new Violation(Guarantee.S8, key, "booked twice: " + booking));
				}
			}
		});
		for (Payment payment : answersThatMustLast()) {
			Booking answer = payment.answer();
			if (!answer.accepted()) {
				// No wallet has a refusal, so its first answer stands for its commit.
				committed.putIfAbsent(payment.id(), answer);
			}
			if (!answer.equals(committed.get(payment.id()))) {
				violations.add(new Violation(Guarantee.S8, payment.wallet(),
						"the commit was " + committed.get(payment.id()) + ", but the answer " + payment));
			}
		}
		return violations;
	}

	private List<Payment> answersThatMustLast() {
		List<Outage> losses = all(Outage.class).stream()
			.filter((outage) -> outage.fault() == Fault.LOSSY_FAILOVER)
			.toList();
		return all(Payment.class).stream()
			.filter((payment) -> payment.answer() != null)
			.filter((payment) -> losses.stream()
				.noneMatch((loss) -> payment.end() >= loss.begin() && payment.begin() <= loss.end()))
			.toList();
	}

	private <E extends Event> List<E> all(Class<E> type) {
		return this.history.stream().filter(type::isInstance).map(type::cast).toList();
	}

}
