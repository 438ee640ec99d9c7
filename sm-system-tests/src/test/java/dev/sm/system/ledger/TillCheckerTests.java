package dev.sm.system.ledger;

import java.util.List;
import java.util.Map;
import java.util.UUID;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Payment;
import dev.sm.system.ledger.Tills.Line;
import dev.sm.system.ledger.Tills.Till;
import dev.sm.system.ledger.Wallets.Booking;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Plants each kind of violation in the writes of one till. */
class TillCheckerTests {

	private static final Booking BOOKED = new Booking(1, true, UUID.randomUUID());

	private static final Booking BOOKED_AGAIN = new Booking(1, true, UUID.randomUUID());

	private static final Line GRANT = new Line(1, 10, null);

	private static final Line PAYMENT = new Line(2, 5, BOOKED);

	private static final Outage LOSS = new Outage(10, 20, 30, Fault.LOSSY_FAILOVER);

	@Test
	void writesThatFollowEachOtherPass() {
		assertThat(brokenBy(new Till(15, 2), List.of(GRANT, PAYMENT), attempt(1, null), attempt(2, BOOKED))).isEmpty();
	}

	@Test
	void aPaymentIntoAWalletDoesNotCount() {
		assertThat(brokenBy(new Till(0, 0), List.of(), new Payment(1, 2, "wallet0", 1, BOOKED))).isEmpty();
	}

	@Test
	void anUpdateOfAStaleValueEvenDuringALossyFailover() {
		assertThat(brokenBy(new Till(5, 1), List.of(GRANT, new Line(1, 5, BOOKED)), LOSS, attempt(15, BOOKED)))
			.containsExactly(Guarantee.S9, Guarantee.S9);
	}

	@Test
	void aRowThatLacksAWrite() {
		assertThat(brokenBy(new Till(10, 1), List.of(GRANT, PAYMENT))).containsExactly(Guarantee.S9);
		assertThat(brokenBy(new Till(5, 2), List.of(GRANT, PAYMENT))).containsExactly(Guarantee.S9);
	}

	@Test
	void anUpdateOfAValueThatHasNotCommitted() {
		assertThat(brokenBy(new Till(15, 2), List.of(PAYMENT))).containsExactly(Guarantee.S9, Guarantee.S9);
	}

	@Test
	void aPaymentThatIsBookedTwice() {
		assertThat(brokenBy(new Till(20, 3), List.of(GRANT, PAYMENT, new Line(3, 5, BOOKED_AGAIN))))
			.containsExactly(Guarantee.S8);
	}

	@Test
	void onlyAnAnswerDuringALossyFailoverMayLackItsCommit() {
		assertThat(brokenBy(new Till(10, 1), List.of(GRANT), LOSS, attempt(15, BOOKED))).isEmpty();
		assertThat(brokenBy(new Till(10, 1), List.of(GRANT), LOSS, attempt(25, BOOKED))).containsExactly(Guarantee.S8);
	}

	private static Payment attempt(long begin, Booking answer) {
		return new Payment(begin, begin + 1, "till0", 1, answer);
	}

	private static List<Guarantee> brokenBy(Till stored, List<Line> lines, Event... history) {
		return new TillChecker(List.of(history), Map.of("till0", stored), Map.of("till0", lines)).check()
			.stream()
			.map(Violation::guarantee)
			.toList();
	}

}
