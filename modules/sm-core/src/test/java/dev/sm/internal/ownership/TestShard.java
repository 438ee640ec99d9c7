package dev.sm.internal.ownership;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * A shard that is always or never held.
 */
public record TestShard(String service, String id, long epoch, boolean held) implements Shard {

	public static TestShard held(String id) {
		return new TestShard("orders", id, 1, true);
	}

	public static TestShard lost(String id) {
		return new TestShard("orders", id, 1, false);
	}

	@Override
	public @Nullable String task() {
		return null;
	}

}
