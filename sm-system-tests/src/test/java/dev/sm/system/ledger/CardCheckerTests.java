package dev.sm.system.ledger;

import java.util.List;
import java.util.Map;

import dev.sm.system.ledger.Cards.WithPoints.Card;
import dev.sm.system.ledger.Checker.Violation;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Plants each kind of loss in the stored values of one key. */
class CardCheckerTests {

	private static final Card WHOLE = new Card(5, 3, 1, 5);

	@Test
	void aVoucherMayWait() {
		assertThat(brokenBy(WHOLE, WHOLE, 2)).isEmpty();
	}

	@Test
	void lostPointsInEitherState() {
		assertThat(brokenBy(new Card(5, 3, 1, 2), WHOLE, 2)).containsExactly(Guarantee.S10);
		assertThat(brokenBy(WHOLE, new Card(5, 0, 1, 0), 2)).containsExactly(Guarantee.S10);
	}

	@Test
	void lostBonus() {
		assertThat(brokenBy(WHOLE, WHOLE, 1)).containsExactly(Guarantee.S10);
	}

	private static List<Guarantee> brokenBy(Card durable, Card writeBehind, long waitingVouchers) {
		return new CardChecker(Map.of("key", durable), Map.of("key", writeBehind), waitingVouchers).check()
			.stream()
			.map(Violation::guarantee)
			.toList();
	}

}
