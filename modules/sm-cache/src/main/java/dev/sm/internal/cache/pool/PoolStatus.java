package dev.sm.internal.cache.pool;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import dev.sm.cache.PoolDescription;
import dev.sm.cache.PoolDescription.NodeState;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.replication.Replicas;
import dev.sm.internal.cache.topology.Topology;

/**
 * Describes the state of a pool from what its circuit breakers and replicas already know,
 * without a request to any node.
 */
final class PoolStatus {

	private PoolStatus() {
	}

	static PoolDescription describe(Pool pool) {
		Topology topology = pool.topology();
		Map<String, Double> shares = topology.continuum().shares();
		List<PoolDescription.NodeInfo> nodes = new ArrayList<>();
		FailoverPool failover = pool.dispatcher().failover();
		double unserved = 0;
		for (PoolNode node : topology.nodes()) {
			double share = shares.getOrDefault(node.continuumName(), 0.0);
			NodeState state = state(pool, node);
			boolean up = node.up() && state != NodeState.CIRCUIT_OPEN;
			boolean elsewhere = failover != null && failover.standsInFor(node) && failover.isAvailable();
			nodes.add(new PoolDescription.NodeInfo(node.id(), topology.weight(node), share, up, state));
			unserved += (up || elsewhere) ? 0 : share;
		}
		return new PoolDescription(pool.name(), topology.continuum().spec().algorithm(), nodes,
				(pool.dispatcher().replicas() != null) ? replicasUnserved(pool, nodes) : unserved);
	}

	/**
	 * Returns the share of a replicated pool's keys that cannot be read. Every node has
	 * every key, so it is 0 if enough nodes are up, and otherwise 1.
	 */
	private static double replicasUnserved(Pool pool, List<PoolDescription.NodeInfo> nodes) {
		List<PoolDescription.NodeInfo> holding = nodes.stream().filter((node) -> node.weight() > 0).toList();
		long up = holding.stream().filter(PoolDescription.NodeInfo::up).count();
		return (up < pool.settings().replicas().write().missesNeeded(holding.size())) ? 1 : 0;
	}

	private static NodeState state(Pool pool, PoolNode node) {
		if (node.bulkhead().open()) {
			return NodeState.CIRCUIT_OPEN;
		}
		Replicas replicas = pool.dispatcher().replicas();
		FailoverPool failover = pool.dispatcher().failover();
		if (failover != null) {
			return failover.standsInFor(node) ? NodeState.CATCHING_UP : NodeState.SERVING;
		}
		if (replicas == null || node.settings().weight() == 0) {
			return NodeState.SERVING;
		}
		return switch (replicas.of(node).updateAndGetStage(pool.dispatcher().nowNanos())) {
			case SERVING -> NodeState.SERVING;
			case CATCHING_UP -> NodeState.CATCHING_UP;
			case WARMING -> NodeState.WARMING;
		};
	}

}
