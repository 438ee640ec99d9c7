package dev.sm.internal.ownership.planner;

/**
 * Options of the planner.
 *
 * @param tolerance load above the average that a participant may have before shards are
 * moved away, until it is within half of that: 0.1 means 10 percent. There is no
 * tolerance for counts: if all shards of a group have the same weight, each participant
 * gets its even share, rounded down or up, and shards move for load only in exchange for
 * others. A participant without shards of a group always gets the surplus of the others
 * above the even share
 * @param zoneSpread whether shards of a group are first spread evenly over zones
 */
public record PlanOptions(double tolerance, boolean zoneSpread) {

}
