package dev.sm.internal.cache.loading;

import java.util.Arrays;

/**
 * Remembers which keys had a value when they were last read. Such a key probably still
 * has one, so it gets a plain read. A {@linkplain LeaseScripts script} would save a round
 * trip on a miss, but costs Redis at least twice the time of a plain read on a hit.
 * <p>
 * Keys share slots, and threads use them without a lock. A wrong response costs only
 * time.
 */
final class RecentHits {

	private static final int SLOTS = 1 << 16;

	private final int[] hashes = new int[SLOTS];

	boolean contains(byte[] key) {
		int hash = Arrays.hashCode(key);
		return this.hashes[slot(hash)] == hash;
	}

	void record(byte[] key, boolean hit) {
		int hash = Arrays.hashCode(key);
		if (hit != (this.hashes[slot(hash)] == hash)) {
			this.hashes[slot(hash)] = hit ? hash : ~hash;
		}
	}

	private static int slot(int hash) {
		return (hash ^ (hash >>> 16)) & (SLOTS - 1);
	}

}
