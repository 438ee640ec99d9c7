package dev.sm.internal.job.machine;

import java.time.Duration;

import dev.sm.job.ShardScheduled.Missed;
import org.jspecify.annotations.Nullable;

/**
 * Settings of a job.
 *
 * @param id the name in the store, which is a valid shard id
 * @param single whether it runs only for the shard that has its id
 * @param concurrency the most runs at once on this instance
 * @param timeout the longest time for a run, or {@code null} for no limit
 * @param retries how often a failed run is repeated
 * @param enabled whether this instance starts scheduled runs; if not, they stay due for
 * the next owner
 */
public record Job(String id, boolean single, Missed missed, int concurrency, @Nullable Duration timeout, int retries,
		boolean enabled) {

	public boolean runsFor(String shardId) {
		return !this.single || this.id.equals(shardId);
	}

}
