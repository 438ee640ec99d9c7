package dev.sm.internal.routing;

import java.util.LinkedHashMap;
import java.util.Map;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumSpec;
import org.jspecify.annotations.Nullable;

/**
 * Mapping of keys to fixed shards. It must not change between versions, because another
 * mapping would send every key elsewhere.
 *
 * @param continuum maps keys to shards, or {@code null} if there are none
 */
record FixedShards(int count, @Nullable Continuum continuum) {

	private static final String ALGORITHM = "jump";

	static FixedShards of(int count) {
		if (count == 0) {
			return new FixedShards(0, null);
		}
		Map<String, Integer> shards = new LinkedHashMap<>();
		for (int shard = 0; shard < count; shard++) {
			shards.put(Integer.toString(shard), 1);
		}
		return new FixedShards(count, Continuum.of(new ContinuumSpec(ALGORITHM, shards, null, null)));
	}

}
