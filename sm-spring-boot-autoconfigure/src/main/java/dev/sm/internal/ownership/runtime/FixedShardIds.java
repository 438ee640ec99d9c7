package dev.sm.internal.ownership.runtime;

import dev.sm.internal.ownership.document.ShardCount;

/**
 * Set of the ids of a service's fixed shards, {@code "0"} to {@code count - 1}.
 */
record FixedShardIds(int count) {

	boolean contains(String shardId) {
		return ShardCount.isFixed(shardId, this.count);
	}

}
