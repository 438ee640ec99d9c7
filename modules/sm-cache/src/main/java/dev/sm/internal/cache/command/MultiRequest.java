package dev.sm.internal.cache.command;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

import dev.sm.internal.cache.KeyText;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;

/**
 * Request for several keys, with one command for each node that holds some of them.
 *
 * @param <R> the type of a node's response
 * @param stored the same keys as nodes store them
 * @param command creates the command for a group of keys
 * @param fence the ownership whose epoch the nodes must know first, or {@code null}
 * @param merge merges the responses of all nodes into the result
 */
public record MultiRequest<R, T>(PoolOperation operation, List<String> keys, List<byte[]> stored,
		Function<KeyGroup, NodeCommand<R>> command, @Nullable Fence fence, Function<List<NodeResponse<R>>, T> merge) {

	/**
	 * Groups the keys by node, and creates a command for each group. A key that may be on
	 * two nodes gets a group of its own. All commands are created before any is sent, so
	 * that an invalid one fails the request before it has had an effect.
	 * @param groupPerKey whether every key gets a group of its own
	 * @param replicated whether every node has all keys, so that one group is enough
	 */
	public List<Part<R>> parts(Topology topology, boolean groupPerKey, boolean replicated) {
		@Nullable KeyGroup[] byNode = new KeyGroup[topology.nodes().size()];
		List<KeyGroup> groups = new ArrayList<>(byNode.length);
		for (int i = 0; i < this.keys.size(); i++) {
			byte[] key = this.stored.get(i);
			PoolNode node = (replicated && !groups.isEmpty()) ? groups.get(0).node() : topology.owner(key);
			KeyGroup group = byNode[node.position()];
			if (groupPerKey || topology.destination(key, node) != null) {
				group = new KeyGroup(node, key, 1);
				groups.add(group);
			}
			else if (group == null) {
				group = new KeyGroup(node, null, this.keys.size() / byNode.length + 1);
				byNode[node.position()] = group;
				groups.add(group);
			}
			group.add(this.keys.get(i), key, i);
		}
		List<Part<R>> parts = new ArrayList<>(groups.size());
		groups.forEach((group) -> parts.add(new Part<>(group, this.command.apply(group))));
		return parts;
	}

	/** Describes a group for messages. */
	public String describe(KeyGroup group) {
		int size = group.keys().size();
		String first = KeyText.of(group.keys().get(0));
		return this.operation.label() + " of " + ((size == 1) ? first : size + " keys, beginning with " + first + ",");
	}

	@Override
	public String toString() {
		return this.operation.label() + " of " + this.keys.size() + " keys";
	}

	/** Part of a request that is sent to one node. */
	public record Part<R>(KeyGroup group, NodeCommand<R> command) {

	}

}
