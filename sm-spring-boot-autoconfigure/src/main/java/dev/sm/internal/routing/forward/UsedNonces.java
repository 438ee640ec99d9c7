package dev.sm.internal.routing.forward;

import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/**
 * Nonces that this instance has seen. A sender counts its nonces up from a random start,
 * so that each takes about one bit here. Thread-safe.
 */
final class UsedNonces {

	private static final int BLOCK = 1024;

	private final long millis;

	private Map<Long, BitSet> recent = new HashMap<>();

	private Map<Long, BitSet> earlier = Map.of();

	private long recentSince;

	/**
	 * Creates an empty set.
	 * @param millis how long a nonce is kept at least
	 */
	UsedNonces(long millis) {
		this.millis = millis;
	}

	/** Adds a nonce, and returns whether it is new. */
	synchronized boolean add(long nonce, long now) {
		if (Math.abs(now - this.recentSince) > this.millis) {
			this.earlier = this.recent;
			this.recent = new HashMap<>();
			this.recentSince = now;
		}
		BitSet used = this.recent.computeIfAbsent(Math.floorDiv(nonce, BLOCK),
				(block) -> this.earlier.getOrDefault(block, new BitSet()));
		int bit = Math.floorMod(nonce, BLOCK);
		boolean unused = !used.get(bit);
		used.set(bit);
		return unused;
	}

}
