package dev.sm.internal.fence;

import dev.sm.shard.Shard;

/** A shard that is never lost, so that only the fence can refuse its transactions. */
public record HeldShard(String id, String service, String task, long epoch, boolean held) implements Shard {

	public HeldShard(String id) {
		this("orders", id, 1);
	}

	public HeldShard(String service, String id, long epoch) {
		this(id, service, null, epoch, true);
	}

}
