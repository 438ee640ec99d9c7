package dev.sm.continuum;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Numbered nodes with their buckets, as many as the weight of each. Jump consistent
 * hashing chooses the bucket of a hash. Immutable.
 *
 * @param owners the node of each bucket
 * @param weights the number of buckets of each node
 * @see <a href="https://arxiv.org/abs/1406.2294">Lamping and Veach, A Fast, Minimal
 * Memory, Consistent Hash Algorithm</a>
 */
record JumpBuckets(int[] owners, int[] weights) {

	static JumpBuckets of(int... weights) {
		int[] owners = new int[Arrays.stream(weights).sum()];
		int bucket = 0;
		for (int node = 0; node < weights.length; node++) {
			Arrays.fill(owners, bucket, bucket + weights[node], node);
			bucket += weights[node];
		}
		return new JumpBuckets(owners, weights);
	}

	int size() {
		return this.owners.length;
	}

	int bucket(long hash) {
		return bucket(hash, this.owners.length);
	}

	int owner(long hash) {
		return this.owners[bucket(hash)];
	}

	/**
	 * Returns distinct nodes for a hash. After each choice, the last node replaces the
	 * chosen one with all its buckets, and the next hash selects one of the remaining
	 * nodes. With one bucket per node, this is the rule of carbon-c-relay and
	 * go-shardedkv.
	 */
	int[] owners(long hash, int count) {
		int[] nodes = IntStream.range(0, this.weights.length).filter((node) -> this.weights[node] > 0).toArray();
		int[] chosen = new int[Math.min(count, nodes.length)];
		int buckets = this.owners.length;
		long state = hash;
		for (int i = 0; i < chosen.length; i++) {
			int last = nodes.length - 1 - i;
			int place = place(nodes, bucket(state, buckets));
			chosen[i] = nodes[place];
			buckets -= this.weights[chosen[i]];
			nodes[place] = nodes[last];
			state = next(state);
		}
		return chosen;
	}

	private int place(int[] nodes, int bucket) {
		int place = 0;
		int rest = bucket;
		while (rest >= this.weights[nodes[place]]) {
			rest -= this.weights[nodes[place]];
			place++;
		}
		return place;
	}

	/**
	 * Returns the bucket of a hash.
	 * @param hash the hash, of which all 64 bits are used
	 * @param buckets the number of buckets, 1 or more
	 */
	static int bucket(long hash, int buckets) {
		long state = hash;
		long bucket = -1;
		long next = 0;
		while (next < buckets) {
			bucket = next;
			state = state * 2862933555777941757L + 1;
			next = (long) ((bucket + 1) * ((double) (1L << 31) / ((state >>> 33) + 1)));
		}
		return (int) bucket;
	}

	/** Returns the hash for the next replica: xorshift64*, as in carbon-c-relay. */
	private static long next(long hash) {
		long state = hash;
		state ^= state >>> 12;
		state ^= state << 25;
		state ^= state >>> 27;
		return state * 2685821657736338717L;
	}

}
