package dev.sm.internal.ownership;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * A shard as an application may implement it, which is always or never held. For one with
 * permits, keys or an end, use {@link LosableShard}.
 */
public record TestShard(String service, String id, long epoch, boolean held) implements Shard {

	public static TestShard held(String id) {
		return held(id, 1);
	}

	public static TestShard held(String id, long epoch) {
		return new TestShard("orders", id, epoch, true);
	}

	public static TestShard lost(String id) {
		return new TestShard("orders", id, 1, false);
	}

	@Override
	public @Nullable String task() {
		return null;
	}

}
