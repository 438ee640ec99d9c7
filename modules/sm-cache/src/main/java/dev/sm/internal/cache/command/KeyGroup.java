package dev.sm.internal.cache.command;

import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.cache.node.PoolNode;
import org.jspecify.annotations.Nullable;

/**
 * Group of an operation's keys that are placed on the same node.
 */
public final class KeyGroup {

	private final PoolNode node;

	/**
	 * The stored form of the only key, if that key may be on two nodes; otherwise
	 * {@code null}.
	 */
	private final byte @Nullable [] placed;

	private final List<String> keys;

	/** The same keys as the node stores them. */
	private final List<byte[]> stored;

	/** The positions of these keys among all keys of the operation. */
	private final List<Integer> positions;

	KeyGroup(PoolNode node, byte @Nullable [] placed, int size) {
		this.node = node;
		this.placed = placed;
		this.keys = new ArrayList<>(size);
		this.stored = new ArrayList<>(size);
		this.positions = new ArrayList<>(size);
	}

	public PoolNode node() {
		return this.node;
	}

	public byte @Nullable [] placed() {
		return this.placed;
	}

	List<String> keys() {
		return this.keys;
	}

	public List<byte[]> stored() {
		return this.stored;
	}

	List<Integer> positions() {
		return this.positions;
	}

	void add(String key, byte[] storedKey, int position) {
		this.keys.add(key);
		this.stored.add(storedKey);
		this.positions.add(position);
	}

}
