package dev.sm.internal.cache.migration;

import dev.sm.internal.cache.node.PoolNode;

/** Function that calculates a short fingerprint of the placement of a node's keys. */
@FunctionalInterface
public interface Fingerprint {

	/**
	 * Returns the fingerprint.
	 * @param node the node
	 * @param places the places of all keys
	 * @return printable characters without spaces
	 */
	String of(PoolNode node, Layout places);

}
