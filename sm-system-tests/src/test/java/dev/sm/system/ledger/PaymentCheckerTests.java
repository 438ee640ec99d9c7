package dev.sm.system.ledger;

import java.util.List;
import java.util.Map;
import java.util.UUID;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Payment;
import dev.sm.system.ledger.Wallets.Booking;
import dev.sm.system.ledger.Wallets.Wallet;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Plants each kind of violation in the attempts of one payment. */
class PaymentCheckerTests {

	private static final Booking BOOKED = new Booking(1, true, UUID.randomUUID());

	private static final Booking BOOKED_AGAIN = new Booking(1, true, UUID.randomUUID());

	private static final Booking REFUSED = new Booking(1, false, UUID.randomUUID());

	private static final Outage LOSS = new Outage(10, 20, 30, Fault.LOSSY_FAILOVER);

	@Test
	void retriesWithTheAnswerOfTheCommitPass() {
		assertThat(brokenBy(List.of(BOOKED), attempt(1, null), attempt(2, BOOKED), attempt(3, BOOKED))).isEmpty();
		assertThat(brokenBy(List.of(), attempt(1, REFUSED), attempt(2, REFUSED))).isEmpty();
	}

	@Test
	void aPaymentThatIsBookedTwiceEvenDuringALossyFailover() {
		assertThat(brokenBy(List.of(BOOKED, BOOKED_AGAIN), LOSS, attempt(15, BOOKED))).containsExactly(Guarantee.S8);
	}

	@Test
	void anAnswerThatHasNotCommitted() {
		assertThat(brokenBy(List.of(), attempt(1, BOOKED))).containsExactly(Guarantee.S8);
		assertThat(brokenBy(List.of(BOOKED), attempt(1, BOOKED_AGAIN))).containsExactly(Guarantee.S8);
	}

	@Test
	void aRefusalOfAPaymentThatIsBooked() {
		assertThat(brokenBy(List.of(BOOKED), attempt(1, REFUSED))).containsExactly(Guarantee.S8);
	}

	@Test
	void aRefusalThatIsComputedAgain() {
		assertThat(brokenBy(List.of(), attempt(1, REFUSED), attempt(2, new Booking(1, false, UUID.randomUUID()))))
			.containsExactly(Guarantee.S8);
	}

	@Test
	void onlyAnAnswerDuringALossyFailoverMayBeLost() {
		assertThat(brokenBy(List.of(BOOKED_AGAIN), LOSS, attempt(15, BOOKED), attempt(25, BOOKED_AGAIN))).isEmpty();
		assertThat(brokenBy(List.of(), attempt(5, BOOKED), LOSS, attempt(25, BOOKED))).hasSize(2);
	}

	private static Payment attempt(long begin, Booking answer) {
		return new Payment(begin, begin + 1, "ada", 1, answer);
	}

	private static List<Guarantee> brokenBy(List<Booking> stored, Event... history) {
		return new PaymentChecker(List.of(history), Map.of("ada", new Wallet(stored))).check()
			.stream()
			.map(Violation::guarantee)
			.toList();
	}

}
