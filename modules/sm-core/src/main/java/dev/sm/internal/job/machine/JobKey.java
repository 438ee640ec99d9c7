package dev.sm.internal.job.machine;

/**
 * Identifies one job for one shard.
 *
 * @param job the id of the job
 * @param shard the id of the shard; in a command, empty for all shards
 */
public record JobKey(String job, String shard) {

	public static JobKey allShards(String job) {
		return new JobKey(job, "");
	}

	boolean isAllShards() {
		return this.shard.isEmpty();
	}

}
