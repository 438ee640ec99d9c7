package dev.sm.continuum;

/**
 * Division of the hash space into equal slots, in blocks with a prime number of them.
 */
final class Slots {

	/**
	 * The number of slots in a block, a prime; the data of one block fits into the
	 * first-level cache of a core.
	 */
	static final int PER_BLOCK = 2039;

	/**
	 * The number of blocks. Two million slots need only 2.7 MB for 1,000 nodes, and keep
	 * shares within 3 %.
	 */
	static final int BLOCKS = 981;

	static final int COUNT = PER_BLOCK * BLOCKS;

	private Slots() {
	}

	/**
	 * Returns the slot of a hash: its upper 42 bits as a fraction of the whole.
	 */
	static int of(long hash) {
		return (int) (((hash >>> 22) * COUNT) >>> 42);
	}

}
