package dev.sm.internal.ownership.planner;

/**
 * Options of the planner.
 *
 * @param tolerance load above the average that a participant may have before shards are
 * moved away, until it is within half of that: 0.1 means 10 percent; 0 to 10. There is no
 * tolerance for counts: if all shards of a group have the same weight, each participant
 * gets its even share, rounded down or up, and shards move for load only in exchange for
 * others. A participant without shards of a group always gets the surplus of the others
 * above the even share
 * @param zoneSpread whether shards of a group are first spread evenly over zones
 */
public record PlanOptions(double tolerance, boolean zoneSpread) {

	public PlanOptions {
		if (!(tolerance >= 0 && tolerance <= 10)) {
			throw new IllegalArgumentException("'tolerance' must be between 0 and 10 (was " + tolerance + ")");
		}
	}

	/** Returns the defaults: a tolerance of 10 percent, and a spread over zones. */
	public static PlanOptions defaults() {
		return new PlanOptions(0.1, true);
	}

}
