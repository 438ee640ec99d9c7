package dev.sm.system.ledger;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Event.Attempt;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Outcome;
import dev.sm.system.ledger.Event.Probe;
import dev.sm.system.ledger.Event.Repair;
import dev.sm.system.ledger.Event.Use;

/** Checks that nothing is harmed without cause. */
final class HarmChecker {

	private final List<Event> history;

	private final List<Violation> violations = new ArrayList<>();

	/**
	 * @param history all events, in the order of their begin
	 */
	HarmChecker(List<Event> history) {
		this.history = history;
	}

	List<Violation> check() {
		all(Probe.class).forEach(this::checkProbe);
		checkAttempts();
		checkCloses();
		return this.violations;
	}

	private void checkProbe(Probe probe) {
		if (!probe.served()) {
			Guarantee broken = (probe.fault() == Fault.LONG_WORK) ? Guarantee.O9 : Guarantee.BULKHEAD;
			report(broken, probe.shard(), "held up by unrelated work: " + probe);
		}
	}

	private void checkAttempts() {
		Map<String, Integer> runs = new HashMap<>();
		for (Attempt attempt : all(Attempt.class).toList()) {
			int run = runs.merge(attempt.id(), 1, Integer::sum);
			if (attempt.number() > run) {
				report(Guarantee.ATTEMPT, attempt.key(), "run " + run + " of the listener was " + attempt);
			}
		}
	}

	/**
	 * The lasting {@link Sessions} are never idle, and their keys have no transactions or
	 * repairs. That leaves three reasons for a close: the end of the ownership, another
	 * database, and a reload.
	 */
	private void checkCloses() {
		Map<UUID, Use> lastActions = new HashMap<>();
		for (Use use : all(Use.class).filter(Use::lasting).toList()) {
			if (use.ownership() != null) {
				lastActions.put(use.object(), use);
			}
			else if (lastActions.containsKey(use.object())) {
				checkClose(lastActions.get(use.object()), use);
			}
		}
	}

	private void checkClose(Use lastAction, Use close) {
		// sm has given the object up between these two, and may have learnt the reason
		// late
		if (memoryOutdated(lastAction.begin() - Checker.MEMORY_MILLIS, close.begin())) {
			return;
		}
		List<Fault> faults = outages(close.begin(), close.begin()).map(Outage::fault).toList();
		boolean shardStayed = all(Use.class).anyMatch((later) -> later.lasting() && later.key().equals(close.key())
				&& later.begin() > close.begin() && lastAction.ownership().equals(later.ownership()));
		if (shardStayed) {
			report(Guarantee.CLOSE, close.key(), "closed during " + faults + ", though its shard stayed: " + close);
		}
		else if (!faults.stream().allMatch(Fault::mayMoveShards)) {
			report(Guarantee.CLOSE, close.key(), "its shard was lost during " + faults + ": " + close);
		}
	}

	private boolean memoryOutdated(long from, long to) {
		boolean reloaded = all(Repair.class)
			.filter((repair) -> repair.step() == Step.CORRECT && repair.outcome() != Outcome.DECLINED)
			.anyMatch((repair) -> repair.begin() <= to && repair.end() >= from);
		return reloaded || outages(from, to).anyMatch((outage) -> outage.fault().replacesDatabase());
	}

	private Stream<Outage> outages(long from, long to) {
		return all(Outage.class).filter((outage) -> outage.begin() <= to && outage.recovered() >= from);
	}

	private <E extends Event> Stream<E> all(Class<E> type) {
		return this.history.stream().filter(type::isInstance).map(type::cast);
	}

	private void report(Guarantee guarantee, String key, String detail) {
		this.violations.add(new Violation(guarantee, key, detail));
	}

}
