package dev.sm.continuum;

import java.nio.charset.StandardCharsets;
import java.util.Map;

import dev.sm.continuum.Ring.Search;

/**
 * Algorithm compatible with dynamic-sharding: a hash ring with 500 points per node,
 * whatever its weight. Each point is the murmur3 hash of a number followed by the node's
 * name. If nodes share a point, the one that was added last gets it.
 */
final class DynamicShardingAlgorithm {

	private static final int POINTS = 500;

	private DynamicShardingAlgorithm() {
	}

	static Continuum create(ContinuumSpec spec) {
		RingNodes nodes = RingNodes.of(spec);
		CompatibleHash hash = CompatibleHash.of(spec,
				Map.of(CompatibleHash.MURMUR3_32.name(), CompatibleHash.MURMUR3_32), CompatibleHash.MURMUR3_32);
		Ring ring = new Ring(true);
		for (int node = 0; node < nodes.count(); node++) {
			for (int i = 0; i < POINTS; i++) {
				byte[] label = (i + nodes.names()[node]).getBytes(StandardCharsets.UTF_8);
				ring.put(hash.function().hash(label, 0, label.length), node);
			}
		}
		return SegmentContinuum.ring(spec, nodes.names(), hash, ring.segments(Search.AFTER));
	}

}
