package dev.sm.internal.cache.replication;

import dev.sm.internal.cache.node.PoolNode;

/**
 * Route that serves the keys of a node that is down, and repairs the node when it is
 * back. A pool has at most one: its replicas, or a failover pool.
 */
public interface Redundancy extends Route {

	/** Starts to remove the keys of writes that were missed before the last restart. */
	void start();

	/** Called when a node's circuit breaker has opened. */
	void onNodeDown(PoolNode node);

	/** Called when a node's circuit breaker has closed again. */
	void onNodeRecovered(PoolNode node);

}
