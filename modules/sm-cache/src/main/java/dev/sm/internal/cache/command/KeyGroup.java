package dev.sm.internal.cache.command;

import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.cache.node.PoolNode;
import org.jspecify.annotations.Nullable;

/**
 * Group of an operation's keys that are placed on the same node.
 *
 * @param placed the stored form of the only key, if that key may be on two nodes;
 * otherwise {@code null}
 * @param stored the same keys as the node stores them
 * @param positions the positions of these keys among all keys of the operation
 */
public record KeyGroup(PoolNode node, byte @Nullable [] placed, List<String> keys, List<byte[]> stored,
		List<Integer> positions) {

	KeyGroup(PoolNode node, byte @Nullable [] placed, int size) {
		this(node, placed, new ArrayList<>(size), new ArrayList<>(size), new ArrayList<>(size));
	}

	void add(String key, byte[] storedKey, int position) {
		this.keys.add(key);
		this.stored.add(storedKey);
		this.positions.add(position);
	}

}
