package dev.sm.continuum;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * Algorithm that places keys by {@code hash(key) % n}, as many applications do
 * themselves, for numbered nodes. The default hash is {@link String#hashCode()}, made
 * positive by {@link Math#floorMod}. A spec can also name {@code java_abs}, which uses
 * {@link Math#abs}, or one of twemproxy's functions. A node of weight 2 counts as two
 * nodes.
 */
final class ModuloAlgorithm {

	private static final CompatibleHash JAVA = new CompatibleHash("java",
			(key, from, length) -> java(key, from, length), CompatibleHash.VALUES_32);

	private static final CompatibleHash JAVA_ABS = new CompatibleHash("java_abs",
			(key, from, length) -> Math.abs(java(key, from, length)), CompatibleHash.VALUES_32);

	private static final Map<String, CompatibleHash> HASHES = hashes();

	private ModuloAlgorithm() {
	}

	private static int java(byte[] key, int from, int length) {
		return new String(key, from, length, StandardCharsets.UTF_8).hashCode();
	}

	private static Map<String, CompatibleHash> hashes() {
		Map<String, CompatibleHash> hashes = new HashMap<>(CompatibleHash.TWEMPROXY);
		hashes.put(JAVA.name(), JAVA);
		hashes.put(JAVA_ABS.name(), JAVA_ABS);
		return Map.copyOf(hashes);
	}

	static Continuum create(ContinuumSpec spec) {
		KeySpaceShares.requireBuckets(spec);
		return new ModuloContinuum(spec, CompatibleHash.of(spec, HASHES, JAVA));
	}

	/**
	 * Continuum of numbered buckets, selected by the hash modulo their number.
	 */
	private static final class ModuloContinuum extends HashedContinuum {

		/** The maximum number of remainders to compare one by one. */
		private static final long MAX_COMPARED = 10_000_000;

		private final CompatibleHash hash;

		private final int[] owners;

		private ModuloContinuum(ContinuumSpec spec, CompatibleHash hash) {
			super(spec, hash.function(), spec.nodes().keySet().toArray(String[]::new));
			this.hash = hash;
			int[] weights = spec.nodes().values().stream().mapToInt(Integer::intValue).toArray();
			this.owners = JumpBuckets.of(weights).owners();
		}

		private int bucket(long hash) {
			return Math.floorMod(hash, this.owners.length);
		}

		@Override
		int node(long hash) {
			return this.owners[bucket(hash)];
		}

		@Override
		int[] nodes(long hash, int count) {
			return distinctOwners(this.owners, bucket(hash), count);
		}

		@Override
		void describe(long hash, Map<String, String> why) {
			why.put("function", this.hash.name());
			why.put("bucket", String.valueOf(bucket(hash)));
			why.put("buckets", String.valueOf(this.owners.length));
		}

		@Override
		boolean tally(Continuum to, MoveTally tally) {
			if (!(to instanceof ModuloContinuum other) || !this.hash.name().equals(other.hash.name())) {
				return false;
			}
			long gcd = BigInteger.valueOf(this.owners.length).gcd(BigInteger.valueOf(other.owners.length)).longValue();
			long remainders = this.owners.length / gcd * other.owners.length;
			for (long hash = 0; hash < remainders && remainders <= MAX_COMPARED; hash++) {
				tally.add(name(node(hash)), other.name(other.node(hash)), 1.0 / remainders);
			}
			return remainders <= MAX_COMPARED;
		}

	}

}
