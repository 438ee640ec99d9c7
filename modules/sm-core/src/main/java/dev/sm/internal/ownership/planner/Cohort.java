package dev.sm.internal.ownership.planner;

/**
 * Set of shards in one group that the same participants may own, and that are placed
 * together.
 */
final class Cohort {

	/** The load of the group's shards so far. */
	private final GroupLoad group;

	/**
	 * Whether all shards of the group have the same weight, so that counts are balanced.
	 */
	private final boolean counted;

	private final int[] shards;

	/**
	 * The numbers of the participants that may own these shards, ascending. They are
	 * neither draining nor excluded, and have a positive weight, the required tags, and
	 * room.
	 */
	private final int[] eligible;

	Cohort(GroupLoad group, boolean counted, int[] shards, int[] eligible) {
		this.group = group;
		this.counted = counted;
		this.shards = shards;
		this.eligible = eligible;
	}

	GroupLoad group() {
		return this.group;
	}

	boolean counted() {
		return this.counted;
	}

	int[] shards() {
		return this.shards;
	}

	int[] eligible() {
		return this.eligible;
	}

	/** Whether the shards have equal weights and no measured loads. */
	boolean isByCountOnly(Model model) {
		return this.counted && !model.hasLoads();
	}

}
