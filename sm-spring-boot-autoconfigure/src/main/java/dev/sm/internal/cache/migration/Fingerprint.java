package dev.sm.internal.cache.migration;

import dev.sm.internal.cache.node.PoolNode;

/** Function that calculates a short fingerprint of the placement of a node's keys. */
@FunctionalInterface
public interface Fingerprint {

	String of(PoolNode node, Layout places);

}
