package dev.sm.system.ledger;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Outcome;
import dev.sm.system.ledger.Event.Repair;
import dev.sm.system.ledger.Notebook.Notes;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Checks the steps in the {@link Workshop} by their ids. The id of a confirmed change
 * ends in exactly one place: in the database, or in the value that a removal has read.
 * The id of a declined one ends nowhere.
 *
 * @param stored the ids in all notebooks, and those of the chores that have committed
 */
record RepairChecker(List<Repair> repairs, List<Outage> outages, List<Integer> stored) {

	private static final String NOTEBOOKS = "select entry_value from sm_keyed_state where state in ('notes', 'drafts') and entry_value is not null";

	static RepairChecker of(List<Event> history, JdbcTemplate jdbc) {
		List<Integer> stored = new ArrayList<>(jdbc.queryForList("select id from chore", Integer.class));
		jdbc.queryForList(NOTEBOOKS, byte[].class)
			.forEach((json) -> stored.addAll(Journal.JSON.readValue(json, Notes.class).ids()));
		return new RepairChecker(history.stream().filter(Repair.class::isInstance).map(Repair.class::cast).toList(),
				history.stream().filter(Outage.class::isInstance).map(Outage.class::cast).toList(), stored);
	}

	List<Violation> check() {
		List<Integer> surely = new ArrayList<>(this.stored);
		Set<Integer> possibly = new HashSet<>(this.stored);
		for (Repair removal : this.repairs) {
			if (removal.step() == Step.REMOVE && removal.outcome() != Outcome.DECLINED) {
				possibly.addAll(removal.seen());
				if (removal.outcome() == Outcome.CONFIRMED && !mayBeLost(removal)) {
					surely.addAll(removal.seen());
				}
			}
		}
		List<Violation> violations = new ArrayList<>();
		for (Repair repair : this.repairs) {
			String problem = problemOf(repair, Collections.frequency(surely, repair.id()),
					possibly.contains(repair.id()));
			if (problem != null) {
				violations.add(new Violation(Guarantee.REPAIR, repair.key(), problem + ": " + repair));
			}
		}
		return violations;
	}

	private @Nullable String problemOf(Repair repair, int places, boolean found) {
		if (places > 1) {
			return "done twice, or back after its removal";
		}
		if (found && isForbidden(repair)) {
			return "done, although refused or cancelled";
		}
		if (mayBeLost(repair)) {
			return null;
		}
		if (repair.step() == Step.CORRECT && repair.outcome() == Outcome.CONFIRMED
				&& !repair.seen().contains(repair.id())) {
			return "not seen after the reload";
		}
		return (!found && isRequired(repair)) ? "lost" : null;
	}

	private boolean isForbidden(Repair repair) {
		return switch (repair.step()) {
			case SET_UNREADABLE -> true;
			case CANCEL -> repair.outcome() == Outcome.CONFIRMED && !mayBeLost(repair);
			default -> repair.outcome() == Outcome.DECLINED;
		};
	}

	private static boolean isRequired(Repair repair) {
		return switch (repair.step()) {
			case APPEND, SET, SET_UNREADABLE, CORRECT, SEND, SEND_FLAKY -> repair.outcome() == Outcome.CONFIRMED;
			case CANCEL -> repair.outcome() == Outcome.DECLINED;
			case REMOVE, SEND_POISON, RETRY, DISCARD -> false;
		};
	}

	/**
	 * Whether the database itself, or a crash before a write-behind, may have undone it.
	 */
	private boolean mayBeLost(Repair repair) {
		boolean writeBehind = repair.key().startsWith(Notebook.WRITE_BEHIND.name());
		long committed = repair.end() + (writeBehind ? Checker.LATE_FLUSH_MILLIS : 0);
		return this.outages.stream().anyMatch((outage) -> {
			boolean lostTail = outage.fault() == Fault.LOSSY_FAILOVER && committed >= outage.begin()
					&& repair.begin() - Checker.MEMORY_MILLIS <= outage.end();
			boolean crashed = writeBehind && outage.fault().mayEndSessions()
					&& repair.end() + Checker.WRITE_BEHIND_MILLIS >= outage.begin()
					&& repair.begin() <= outage.recovered();
			return lostTail || crashed;
		});
	}

}
