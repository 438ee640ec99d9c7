package dev.sm.internal.fence;

import dev.sm.shard.Shard;

/** A shard that is never lost, so that only the fence can refuse its transactions. */
record HeldShard(String id, String service, String task, long epoch, boolean held) implements Shard {

	HeldShard(String id) {
		this(id, "orders", null, 1, true);
	}

}
