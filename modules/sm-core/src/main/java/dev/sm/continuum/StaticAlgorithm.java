package dev.sm.continuum;

import java.util.Arrays;

import org.jspecify.annotations.Nullable;

/**
 * Algorithm compatible with ShardedKV's StaticMapping: a key's first bytes are a number,
 * and each node has a range of numbers. The number consists of the lowest bits of the
 * first four bytes, in little-endian order. A key with less than four bytes has the
 * number 0. The ranges start at 0 and follow the order of the spec. The length of each
 * range is the weight of its node. The sum of the weights is a power of two, which
 * determines the number of bits. If the spec has a number of bits as its hash, the ranges
 * are proportional to the weights.
 */
final class StaticAlgorithm {

	private static final int MAX_BITS = 32;

	private StaticAlgorithm() {
	}

	static Continuum create(ContinuumSpec spec) {
		RingNodes nodes = RingNodes.of(spec);
		int bits = bits(spec, nodes.total());
		long[] starts = new long[nodes.count()];
		long before = 0;
		for (int node = 0; node < starts.length; node++) {
			starts[node] = before;
			before += nodes.weights()[node];
		}
		spread(starts, bits, nodes.total());
		long mask = (1L << bits) - 1;
		CompatibleHash hash = new CompatibleHash("first-bytes-" + bits + "-bits",
				(key, from, length) -> ((length < 4) ? 0 : Md5.littleEndian(key, from)) & mask, 1L << bits);
		return SegmentContinuum.slots(spec, nodes.names(), hash, Segments.slots(starts, bits), null);
	}

	private static void spread(long[] starts, int bits, long total) {
		if (total != 1L << bits) {
			Arrays.setAll(starts, (node) -> (long) Math.scalb((double) starts[node] / total, bits));
		}
	}

	private static int bits(ContinuumSpec spec, long total) {
		@Nullable String named = spec.hash();
		if (named != null) {
			if (!named.matches("[1-9]|[12][0-9]|3[0-2]")) {
				throw new IllegalArgumentException("Hash '" + ContinuumSpec.printable(named)
						+ "' does not go with continuum algorithm 'static'; it must be the number of bits of a key to use, 1 to "
						+ MAX_BITS + ", or absent");
			}
			return Integer.parseInt(named);
		}
		if (Long.bitCount(total) != 1 || total > 1L << MAX_BITS) {
			throw new IllegalArgumentException("The weights of a continuum with algorithm 'static' add up to " + total
					+ "; they must be a power of two up to 2^32, since each is the length of a node's range,"
					+ " or 'hash' must be the number of bits of a key to use");
		}
		return Long.numberOfTrailingZeros(total);
	}

}
