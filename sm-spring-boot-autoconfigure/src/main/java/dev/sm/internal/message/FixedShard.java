package dev.sm.internal.message;

import dev.sm.internal.ownership.ManagedShard;

/**
 * A shard under one number of shards. Under another, the same keys belong elsewhere.
 *
 * @param id from 0 to one below the count
 */
record FixedShard(int id, int count) {

	static FixedShard of(String key, int count) {
		return new FixedShard(Integer.parseInt(ManagedShard.idFor(key, count)), count);
	}

}
