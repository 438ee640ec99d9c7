package dev.sm.continuum;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * Algorithm with the same placement as {@code ShardedJedis}: a hash ring of signed 64-bit
 * hashes, with 160 points per unit of weight. The label of a shard without a name is its
 * position in the spec. The label of a shard with a name must end in the separator that
 * Jedis adds before the number of a point: an asterisk, or an asterisk and the weight.
 */
final class ShardedJedisAlgorithm {

	private static final int POINTS = 160;

	private static final int MAX_WEIGHT = 10_000;

	private static final CompatibleHash MURMUR = new CompatibleHash("murmur_64a", ShardedJedisAlgorithm::murmur, 0);

	private static final Map<String, CompatibleHash> HASHES = Map.of("md5", CompatibleHash.MD5, MURMUR.name(), MURMUR);

	private ShardedJedisAlgorithm() {
	}

	static Continuum create(ContinuumSpec spec) {
		long weights = KeySpaceShares.requireWeight(spec);
		if (weights > MAX_WEIGHT) {
			throw new IllegalArgumentException("The weights of a continuum with algorithm 'sharded-jedis' add up to "
					+ weights + "; they must be at most " + MAX_WEIGHT + ", since each is " + POINTS + " points");
		}
		CompatibleHash hash = CompatibleHash.of(spec, HASHES, MURMUR);
		TreeMap<Long, Integer> points = new TreeMap<>();
		String[] names = spec.nodes().keySet().toArray(String[]::new);
		for (int node = 0; node < names.length; node++) {
			String label = names[node].contains("*") ? names[node] : "SHARD-" + node + "-NODE-";
			for (int point = 0; point < POINTS * spec.nodes().getOrDefault(names[node], 0); point++) {
				byte[] bytes = (label + point).getBytes(StandardCharsets.UTF_8);
				points.put(hash.function().hash(bytes, 0, bytes.length), node);
			}
		}
		return new SignedRing(spec, hash, names, points);
	}

	/** MurmurHash64A, with Jedis' seed. */
	private static long murmur(byte[] key, int from, int length) {
		long m = 0xc6a4a7935bd1e995L;
		long hash = 0x1234abcd ^ (length * m);
		ByteBuffer bytes = ByteBuffer.wrap(key, from, length).order(ByteOrder.LITTLE_ENDIAN);
		while (bytes.remaining() >= Long.BYTES) {
			long word = bytes.getLong() * m;
			hash = (hash ^ ((word ^ (word >>> 47)) * m)) * m;
		}
		if (bytes.hasRemaining()) {
			long word = 0;
			for (int shift = 0; bytes.hasRemaining(); shift += Byte.SIZE) {
				word |= (bytes.get() & 0xffL) << shift;
			}
			hash = (hash ^ word) * m;
		}
		hash = (hash ^ (hash >>> 47)) * m;
		return hash ^ (hash >>> 47);
	}

	/**
	 * Hash ring on which a hash leads to the first point that is greater or equal, and
	 * after the last point to the first.
	 */
	private static final class SignedRing extends HashedContinuum {

		private final String function;

		private final long[] points;

		private final int[] owners;

		private SignedRing(ContinuumSpec spec, CompatibleHash hash, String[] names, SortedMap<Long, Integer> ring) {
			super(spec, hash.function(), names);
			this.function = hash.name();
			this.points = ring.keySet().stream().mapToLong(Long::longValue).toArray();
			this.owners = ring.values().stream().mapToInt(Integer::intValue).toArray();
		}

		private int point(long hash) {
			int found = Arrays.binarySearch(this.points, hash);
			return ((found >= 0) ? found : -found - 1) % this.points.length;
		}

		@Override
		int node(long hash) {
			return this.owners[point(hash)];
		}

		@Override
		int[] nodes(long hash, int count) {
			return distinctOwners(this.owners, point(hash), count);
		}

		@Override
		void describe(long hash, Map<String, String> why) {
			why.put("function", this.function);
			why.put("point", String.valueOf(this.points[point(hash)]));
			why.put("points", String.valueOf(this.points.length));
		}

		@Override
		boolean tally(Continuum to, MoveTally tally) {
			if (!(to instanceof SignedRing other) || !this.function.equals(other.function)) {
				return false;
			}
			TreeSet<Long> ends = new TreeSet<>();
			LongStream.concat(Arrays.stream(this.points), Arrays.stream(other.points)).forEach(ends::add);
			long before = ends.last();
			for (long end : ends) {
				tally.add(name(node(end)), other.name(other.node(end)), part(before, end));
				before = end;
			}
			return true;
		}

		@Override
		public Map<String, Double> shares() {
			Map<String, Double> shares = new LinkedHashMap<>();
			spec().nodes().keySet().forEach((node) -> shares.put(node, 0.0));
			long before = this.points[this.points.length - 1];
			for (int i = 0; i < this.points.length; i++) {
				shares.merge(name(this.owners[i]), part(before, this.points[i]), Double::sum);
				before = this.points[i];
			}
			return shares;
		}

		/**
		 * Returns the share of all hashes between one point and the next; both may be the
		 * same.
		 */
		private double part(long before, long end) {
			long length = end - before;
			if (length == 0) {
				return 1;
			}
			if (this.function.equals("md5")) {
				return (length & 0xffff_ffffL) / 0x1p32;
			}
			return (length > 0) ? length / 0x1p64 : 1 + length / 0x1p64;
		}

	}

}
