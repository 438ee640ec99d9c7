package dev.sm.internal.message.table;

import dev.sm.internal.ownership.ManagedShard;

/**
 * One of a fixed number of shards, over which keys are spread by their hash. The number
 * is part of its identity: shard 3 of 8 has other keys than shard 3 of 16.
 *
 * @param id from 0 to {@code count - 1}
 * @param count the total number of shards
 */
public record FixedShard(int id, int count) {

	/** Returns the shard that a key belongs to if there are {@code count} shards. */
	public static FixedShard of(String key, int count) {
		return new FixedShard(Integer.parseInt(ManagedShard.idFor(key, count)), count);
	}

}
