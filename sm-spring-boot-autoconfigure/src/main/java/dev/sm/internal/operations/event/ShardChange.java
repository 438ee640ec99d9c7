package dev.sm.internal.operations.event;

import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardState;
import org.jspecify.annotations.Nullable;

/**
 * Change of a shard, with its state before and after. Immutable.
 *
 * @param before the state before, or {@code null} if the shard is new
 */
record ShardChange(@Nullable ShardInfo before, ShardInfo after) {

	/** Whether its owner serves the shard, which it also does until it has dropped it. */
	static boolean isServed(ShardInfo shard) {
		return shard.owner() != null && (shard.state() == ShardState.HELD || shard.state() == ShardState.DROPPING);
	}

}
