package dev.sm.continuum;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Continuum with jump consistent hashing (Lamping and Veach), for numbered nodes that are
 * only added at the end.
 * <p>
 * Each node has as many buckets as its weight, in the order of the spec, and the hash of
 * a key chooses its bucket. The default hash is 64-bit XXH3. With {@code siphash_2_4},
 * the placement is that of ShardedKV::Continuum::Jump; with {@code
 * fnv1a_64}, that of carbon-c-relay. Only changes at the end of the list of buckets leave
 * all other keys in place.
 */
final class JumpContinuum extends HashedContinuum {

	private final String hashName;

	private final JumpBuckets buckets;

	JumpContinuum(ContinuumSpec spec) {
		super(spec, KeyHash.named(spec.algorithm(), spec.hash()), spec.nodes().keySet().toArray(String[]::new));
		KeySpaceShares.requireBuckets(spec);
		this.hashName = (spec.hash() != null) ? spec.hash() : KeyHash.XXH3_64;
		this.buckets = JumpBuckets.of(spec.nodes().values().stream().mapToInt(Integer::intValue).toArray());
	}

	@Override
	int node(long hash) {
		return this.buckets.owner(hash);
	}

	@Override
	int[] nodes(long hash, int count) {
		return this.buckets.owners(hash, count);
	}

	@Override
	void describe(long hash, Map<String, String> why) {
		why.put("bucket", String.valueOf(this.buckets.bucket(hash)));
		why.put("buckets", String.valueOf(this.buckets.size()));
	}

	/**
	 * With n and m buckets, where n is smaller, each common bucket keeps 1/m of all keys.
	 * Each additional bucket has 1/m of all keys, taken evenly from all n.
	 */
	@Override
	boolean tally(Continuum to, MoveTally tally) {
		if (!(to instanceof JumpContinuum other) || !this.hashName.equals(other.hashName)) {
			return false;
		}
		boolean grows = this.buckets.size() < other.buckets.size();
		JumpContinuum few = grows ? this : other;
		JumpContinuum many = grows ? other : this;
		int common = few.buckets.size();
		double each = 1.0 / many.buckets.size();
		for (int bucket = 0; bucket < common; bucket++) {
			tally.add(owner(bucket), other.owner(bucket), each);
		}
		few.bucketsByNode(0).forEach((old, oldBuckets) -> {
			many.bucketsByNode(common).forEach((end, endBuckets) -> {
				double share = each * oldBuckets * endBuckets / common;
				if (grows) {
					tally.add(old, end, share);
				}
				else {
					tally.add(end, old, share);
				}
			});
		});
		return true;
	}

	private Map<String, Integer> bucketsByNode(int from) {
		Map<String, Integer> counts = new LinkedHashMap<>();
		for (int bucket = from; bucket < this.buckets.size(); bucket++) {
			counts.merge(owner(bucket), 1, Integer::sum);
		}
		return counts;
	}

	private String owner(int bucket) {
		return name(this.buckets.owners()[bucket]);
	}

}
