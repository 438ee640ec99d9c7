package dev.sm.internal.handler.fence;

import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/** A shard that a test gives and takes. */
record OwnedShard(String id, long epoch, AtomicBoolean owned) implements Shard {

	OwnedShard(String id, long epoch) {
		this(id, epoch, new AtomicBoolean(true));
	}

	@Override
	public String service() {
		return "orders";
	}

	@Override
	public @Nullable String task() {
		return null;
	}

	@Override
	public boolean held() {
		return this.owned.get();
	}

}
