package dev.sm.continuum;

import java.util.Map;
import java.util.TreeMap;

/**
 * Builder of a hash ring with points between 0 and 2^32. Not thread-safe.
 */
final class Ring {

	private static final long SIZE = CompatibleHash.VALUES_32;

	private final TreeMap<Long, Integer> points = new TreeMap<>();

	private final boolean lastWins;

	/**
	 * Creates an empty ring.
	 * @param lastWins whether the last node gets a point that several nodes add;
	 * otherwise the first
	 */
	Ring(boolean lastWins) {
		this.lastWins = lastWins;
	}

	void put(long point, int node) {
		if (this.lastWins) {
			this.points.put(point, node);
		}
		else {
			this.points.putIfAbsent(point, node);
		}
	}

	/**
	 * Returns the ranges of hashes that lead to each point.
	 * @param search how to find the point of a hash
	 */
	Segments segments(Search search) {
		Map.Entry<Long, Integer> first = this.points.firstEntry();
		TreeMap<Long, Map.Entry<Long, Integer>> starts = new TreeMap<>();
		long start = 0;
		for (Map.Entry<Long, Integer> point : this.points.entrySet()) {
			long end = (search == Search.AFTER) ? point.getKey() : point.getKey() + 1;
			if (end > start) {
				starts.put(start, point);
			}
			start = end;
		}
		if (start < SIZE) {
			starts.put(start, first);
		}
		if (search == Search.AT_OR_AFTER_BUT_ZERO_IS_LAST) {
			Map.Entry<Long, Integer> second = starts.firstEntry().getValue();
			starts.putIfAbsent(1L, second);
			starts.put(0L, this.points.lastEntry());
		}
		return Segments.ring(starts.keySet().stream().mapToLong(Long::longValue).toArray(),
				starts.values().stream().mapToLong(Map.Entry::getKey).toArray(),
				starts.values().stream().mapToInt(Map.Entry::getValue).toArray(), this.points.size());
	}

	/**
	 * Rule that finds the point of a hash; after the last point, the ring continues with
	 * the first.
	 */
	enum Search {

		/** The first point that is greater or equal. */
		AT_OR_AFTER,

		/** The first point that is greater. */
		AFTER,

		/**
		 * The first point that is greater or equal, but the last point for the hash 0.
		 */
		AT_OR_AFTER_BUT_ZERO_IS_LAST

	}

}
