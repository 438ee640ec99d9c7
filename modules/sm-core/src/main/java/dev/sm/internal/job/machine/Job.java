package dev.sm.internal.job.machine;

import java.time.Duration;

import dev.sm.job.ShardScheduled.Missed;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a job, from its annotation.
 *
 * @param id the job's name in the store, which is also a valid shard id
 * @param single whether the job runs once among all instances instead of once for each
 * shard. It then runs for a shard of its own, whose id is the job's id
 * @param missed what happens to a run that was missed or aborted
 * @param concurrency how many runs may execute concurrently on this instance
 * @param timeout the longest time for a run, or {@code null} for no limit
 * @param retries how often a failed run is repeated
 * @param enabled whether this instance starts scheduled runs; if not, they stay due for
 * the shard's next owner
 */
public record Job(String id, boolean single, Missed missed, int concurrency, @Nullable Duration timeout, int retries,
		boolean enabled) {

	public boolean runsFor(String shardId) {
		return !this.single || this.id.equals(shardId);
	}

}
