package dev.sm.internal.cache.node;

import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.cache.PoolSettings;

/**
 * Current settings and nodes of a pool. A reloaded configuration may add nodes. A node
 * that is no longer configured remains, without keys, until the next restart.
 * Thread-safe.
 */
public final class ConfiguredNodes {

	private volatile State state;

	public ConfiguredNodes(PoolSettings settings, List<PoolNode> nodes) {
		this.state = new State(settings, List.copyOf(nodes));
	}

	public PoolSettings settings() {
		return this.state.settings();
	}

	public List<PoolNode> nodes() {
		return this.state.nodes();
	}

	/**
	 * Returns the settings and nodes as one snapshot. Two separate reads could have a
	 * refresh between them.
	 */
	public State state() {
		return this.state;
	}

	public void change(PoolSettings settings, List<PoolNode> added) {
		List<PoolNode> nodes = new ArrayList<>(this.state.nodes());
		nodes.addAll(added);
		this.state = new State(settings, List.copyOf(nodes));
	}

	/**
	 * Snapshot of a pool's settings and its nodes.
	 *
	 * @param nodes the nodes, each at its position
	 */
	public record State(PoolSettings settings, List<PoolNode> nodes) {

	}

}
