package dev.sm.continuum;

/**
 * Algorithm with jump consistent hashing (Lamping and Veach), for numbered nodes that are
 * only added at the end.
 * <p>
 * Each node has as many buckets as its weight, in the order of the spec, and the hash of
 * a key chooses its bucket. The default hash is 64-bit XXH3. With {@code siphash_2_4},
 * the placement is that of ShardedKV::Continuum::Jump; with {@code
 * fnv1a_64}, that of carbon-c-relay. Only changes at the end of the list of buckets leave
 * all other keys in place.
 */
final class JumpAlgorithm implements ContinuumAlgorithm {

	static final String NAME = "jump";

	@Override
	public String name() {
		return NAME;
	}

	@Override
	public boolean ordered() {
		return true;
	}

	@Override
	public Continuum create(ContinuumSpec spec) {
		KeySpaceShares.requireBuckets(spec);
		return new JumpContinuum(spec);
	}

}
