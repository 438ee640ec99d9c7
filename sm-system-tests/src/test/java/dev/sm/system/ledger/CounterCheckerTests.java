package dev.sm.system.ledger;

import java.util.List;
import java.util.Map;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Setback;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Plants each kind of violation in the history of one counter. */
class CounterCheckerTests {

	private static final Outage LOSS = new Outage(10, 20, 30, Fault.LOSSY_FAILOVER);

	@Test
	void writeOfAFormerOwner() {
		assertThat(brokenBy(List.of(Map.entry("key", "{}")))).containsExactly(Guarantee.O2);
	}

	@Test
	void onlyALossyFailoverMaySetACounterBack() {
		assertThat(brokenBy(List.of(), LOSS, new Setback(15, 40, "key", 5, 4))).isEmpty();
		assertThat(brokenBy(List.of(), LOSS, new Setback(25, 40, "key", 5, 4))).containsExactly(Guarantee.S1);
	}

	private static List<Guarantee> brokenBy(List<Map.Entry<String, String>> lateWrites, Event... history) {
		return new CounterChecker(List.of(history), lateWrites).check().stream().map(Violation::guarantee).toList();
	}

}
