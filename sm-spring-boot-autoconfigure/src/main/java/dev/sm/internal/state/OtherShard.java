package dev.sm.internal.state;

import dev.sm.internal.ownership.CountedShard;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Shard whose state an instance looks at without owning it.
 *
 * @param epoch the epoch of the owned shard for which it does that
 * @param former whether it is a shard of the time before the number of shards changed
 */
record OtherShard(String service, String id, long epoch, int count, int generation,
		boolean former) implements CountedShard {

	static boolean isFormer(Shard shard) {
		return shard instanceof OtherShard other && other.former;
	}

	@Override
	public int formerCount() {
		return 0;
	}

	@Override
	public @Nullable String task() {
		return null;
	}

	@Override
	public boolean held() {
		return false;
	}

}
