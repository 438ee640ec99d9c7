package dev.sm.continuum;

import java.util.Arrays;

/**
 * Rule for the number of points that a node has on a ketama ring. The rounding to single
 * precision decides whether a node has four points more or less.
 */
enum KetamaPoints {

	/** libketama: the product has double precision until the end. */
	LIBKETAMA {
		@Override
		int digests(RingNodes nodes, int node) {
			return (int) Math.floor((float) (part(nodes, node) * 40.0 * nodes.count()));
		}
	},

	/** libmemcached and twemproxy: the product has single precision. */
	LIBMEMCACHED {
		@Override
		int digests(RingNodes nodes, int node) {
			return (int) Math.floor((float) (part(nodes, node) * PER_NODE / 4 * nodes.count() + 1e-10));
		}
	},

	/**
	 * spymemcached: like libmemcached if weights differ; equal weights are ignored.
	 */
	SPYMEMCACHED {
		@Override
		int digests(RingNodes nodes, int node) {
			return even(nodes) ? PER_NODE / 4 : LIBMEMCACHED.digests(nodes, node);
		}

		@Override
		boolean byKeyHash(RingNodes nodes, CompatibleHash hash) {
			return even(nodes) && !hash.equals(CompatibleHash.MD5);
		}

		private boolean even(RingNodes nodes) {
			return Arrays.stream(nodes.weights()).distinct().count() == 1;
		}
	};

	/** The number of points of a node with average weight. */
	static final int PER_NODE = 160;

	/**
	 * Returns the number of digests of a node, with four points each.
	 */
	abstract int digests(RingNodes nodes, int node);

	/**
	 * Whether points also use the hash function of keys, with one point per hash.
	 */
	boolean byKeyHash(RingNodes nodes, CompatibleHash hash) {
		return false;
	}

	private static float part(RingNodes nodes, int node) {
		return (float) nodes.weights()[node] / (float) nodes.total();
	}

}
