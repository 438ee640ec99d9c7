package dev.sm.system.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Setback;

/**
 * Checks that no former owner has written one of the {@link Counters}, and that only a
 * failover that loses commits has set one back.
 *
 * @param lateWrites see {@link CounterWrites#late}
 */
record CounterChecker(List<Event> history, List<Map.Entry<String, String>> lateWrites) {

	List<Violation> check() {
		List<Violation> violations = new ArrayList<>();
		this.lateWrites.forEach((write) -> violations
			.add(new Violation(Guarantee.O2, write.getKey(), "a former owner has committed the " + write.getValue())));
		for (Event event : this.history) {
			if (event instanceof Setback setback && !hasSpannedALoss(setback)) {
				violations.add(new Violation(Guarantee.S1, setback.key(), setback.toString()));
			}
		}
		return violations;
	}

	private boolean hasSpannedALoss(Setback setback) {
		return this.history.stream()
			.anyMatch((event) -> event instanceof Outage outage && outage.fault() == Fault.LOSSY_FAILOVER
					&& setback.end() >= outage.begin() && setback.begin() <= outage.end());
	}

}
