package dev.sm.internal.cache.topology;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import dev.sm.continuum.Continuum;
import dev.sm.internal.cache.node.PoolNode;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a pool, and the continuum that places keys on them. During a migration it
 * has both the old and the new continuum. Apart from its count of operations, a topology
 * never changes; {@link TopologyHistory} replaces it as a whole.
 */
public final class Topology {

	private final Continuum continuum;

	private final List<PoolNode> nodes;

	private final Map<String, Integer> weights;

	private final Map<String, PoolNode> byName;

	private final long migrationId;

	private final @Nullable Continuum target;

	private final Map<String, Integer> targetWeights;

	private final OperationCounter inFlight = new OperationCounter();

	/**
	 * Creates a topology in which each key is on one node.
	 * @param continuum the continuum, which names nodes by their
	 * {@link PoolNode#continuumName()}
	 * @param nodes all nodes, each at its {@link PoolNode#position()}
	 * @param weights the weight of each node by id
	 */
	public Topology(Continuum continuum, List<PoolNode> nodes, Map<String, Integer> weights) {
		this(0, continuum, null, nodes, weights, weights);
	}

	/**
	 * @param continuum the current continuum, or the old one while keys move
	 * @param target the new continuum while keys move, or {@code null}
	 * @param weights the weight of each node by id
	 * @param targetWeights the weight of each node by id after the migration
	 */
	public Topology(long migrationId, Continuum continuum, @Nullable Continuum target, List<PoolNode> nodes,
			Map<String, Integer> weights, Map<String, Integer> targetWeights) {
		this.migrationId = migrationId;
		this.target = target;
		this.targetWeights = new LinkedHashMap<>(targetWeights);
		this.continuum = continuum;
		this.nodes = List.copyOf(nodes);
		this.weights = new LinkedHashMap<>(weights);
		this.byName = new HashMap<>();
		nodes.forEach((node) -> this.byName.put(node.continuumName(), node));
	}

	public Continuum continuum() {
		return this.continuum;
	}

	public List<PoolNode> nodes() {
		return this.nodes;
	}

	public Map<String, Integer> weights() {
		return this.weights;
	}

	public int weight(PoolNode node) {
		return this.weights.getOrDefault(node.id(), 0);
	}

	/** Returns the id of the migration that commands belong to. */
	public long migrationId() {
		return this.migrationId;
	}

	/** Whether keys may be on their old or on their new node. */
	public boolean isMigrating() {
		return this.target != null;
	}

	/** Returns the counter of operations that started under this topology. */
	public OperationCounter inFlight() {
		return this.inFlight;
	}

	/** Returns the nodes that hold keys. During a migration, these are the old nodes. */
	public List<PoolNode> owners() {
		return this.nodes.stream().filter((node) -> weight(node) > 0).toList();
	}

	/** Returns the nodes that hold keys before or after the migration. */
	public List<PoolNode> nodesWithKeys() {
		return this.nodes.stream()
			.filter((node) -> weight(node) > 0 || this.targetWeights.getOrDefault(node.id(), 0) > 0)
			.toList();
	}

	/**
	 * Returns the new node of a key, if the key moves.
	 * @return the node, or {@code null} if the key stays
	 */
	public @Nullable PoolNode destination(byte[] key, PoolNode owner) {
		if (this.target == null) {
			return null;
		}
		PoolNode node = named(this.target.nodeFor(key));
		return (node != owner) ? node : null;
	}

	/** Returns the node of a stored key. During a migration, that is its old node. */
	public PoolNode owner(byte[] key) {
		return named(this.continuum.nodeFor(key));
	}

	public PoolNode named(String continuumName) {
		PoolNode node = this.byName.get(continuumName);
		if (node == null) {
			throw new IllegalStateException(
					"the continuum names a node '" + continuumName + "' that is not configured");
		}
		return node;
	}

}
