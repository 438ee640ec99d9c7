package dev.sm.cache;

import java.util.List;

/**
 * Description of a pool: its nodes with their state, weights and shares. Immutable.
 *
 * @param name the name of the pool
 * @param algorithm the name of the algorithm that maps keys to nodes
 * @param nodes its nodes
 * @param unserved the share of the keys that is currently unavailable: 0 to 1
 */
public record PoolDescription(String name, String algorithm, List<NodeInfo> nodes, double unserved) {

	public PoolDescription {
		nodes = List.copyOf(nodes);
	}

	/**
	 * Description of a node.
	 *
	 * @param name its id
	 * @param weight its weight
	 * @param share its share of all possible keys: 0 to 1
	 * @param up whether it responded to the last operation or probe
	 * @param state the node's state
	 */
	public record NodeInfo(String name, int weight, double share, boolean up, NodeState state) {

	}

	/** State of a node. */
	public enum NodeState {

		/** The node serves reads and writes. */
		SERVING,

		/**
		 * The node has failed too often, so sm only pings it until it recovers.
		 */
		CIRCUIT_OPEN,

		/**
		 * The node has missed writes, and sm removes their outdated keys before it reads
		 * from the node again. In a replicated pool, the node receives writes; in a pool
		 * with a failover pool, it does not.
		 */
		CATCHING_UP,

		/** The node receives writes, and is filled before it serves reads again. */
		WARMING

	}

}
