package dev.sm.continuum;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Lookup table of the ranges that cover all values of a hash, each with its owner.
 * Finding the range of a hash takes about one step. Immutable.
 */
final class Segments {

	private final long[] starts;

	private final long[] marks;

	private final int[] owners;

	private final int[] index;

	private final int shift;

	private final long units;

	/**
	 * Creates the ranges.
	 * @param starts the first hash of each range, ascending from 0
	 * @param marks the point or the first hash of each range
	 * @param owners the node of each range
	 * @param width the number of bits of a hash
	 * @param units the number of points or slots
	 */
	private Segments(long[] starts, long[] marks, int[] owners, int width, long units) {
		this.starts = starts;
		this.marks = marks;
		this.owners = owners;
		this.units = units;
		int bits = Math.min(width, Integer.SIZE - Integer.numberOfLeadingZeros(starts.length));
		this.shift = width - bits;
		this.index = new int[1 << bits];
		int segment = 0;
		for (int bucket = 0; bucket < this.index.length; bucket++) {
			segment = from(segment, (long) bucket << this.shift);
			this.index[bucket] = segment;
		}
	}

	/**
	 * Returns the ranges of a hash ring.
	 * @param starts the first hash of each range, ascending from 0
	 * @param points the point of each range
	 * @param owners the node of each range
	 * @param count the number of points
	 */
	static Segments ring(long[] starts, long[] points, int[] owners, int count) {
		return new Segments(starts, points, owners, Integer.SIZE, count);
	}

	/**
	 * Returns ranges of slots, one per node, in the order of the nodes. If ranges start
	 * at the same slot, only the last one contains slots.
	 * @param starts the first slot of each range, ascending from 0
	 * @param width the number of bits of a slot
	 */
	static Segments slots(long[] starts, int width) {
		int[] owners = IntStream.range(0, starts.length)
			.filter((node) -> node + 1 == starts.length || starts[node + 1] > starts[node])
			.filter((node) -> starts[node] < 1L << width)
			.toArray();
		long[] first = Arrays.stream(owners).mapToLong((node) -> starts[node]).toArray();
		return new Segments(first, first, owners, width, 1L << width);
	}

	/** Returns the range of a hash. */
	int of(long hash) {
		return from(this.index[(int) (hash >>> this.shift)], hash);
	}

	private int from(int first, long hash) {
		int segment = first;
		while (segment + 1 < this.starts.length && this.starts[segment + 1] <= hash) {
			segment++;
		}
		return segment;
	}

	int count() {
		return this.starts.length;
	}

	/** Returns the number of points or slots. */
	long units() {
		return this.units;
	}

	int owner(int segment) {
		return this.owners[segment];
	}

	long mark(int segment) {
		return this.marks[segment];
	}

	/** Returns the end of a range (exclusive), if the number of hashes is limited. */
	long end(int segment, long values) {
		return (segment + 1 < this.starts.length) ? Math.min(values, this.starts[segment + 1]) : values;
	}

	/** Returns distinct owners, starting at a range and wrapping around. */
	int[] owners(int segment, int count) {
		return HashedContinuum.distinctOwners(this.owners, segment, count);
	}

}
