package dev.sm.internal.ownership.planner;

/**
 * Set of shards in one group that the same participants may own, and that are placed
 * together.
 *
 * @param group the load of the group's shards so far
 * @param counted whether all shards of the group have the same weight, so that counts are
 * balanced
 * @param eligible the numbers of the participants that may own these shards, ascending.
 * They are neither draining nor excluded, and have a positive weight, the required tags,
 * and room
 */
record Cohort(GroupLoad group, boolean counted, int[] shards, int[] eligible) {

	/** Whether the shards have equal weights and no measured loads. */
	boolean isByCountOnly(Model model) {
		return this.counted && !model.hasLoads();
	}

}
