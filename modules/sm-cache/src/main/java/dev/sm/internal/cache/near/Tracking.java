package dev.sm.internal.cache.near;

import org.jspecify.annotations.Nullable;

/**
 * State machine that decides whether the cached values of a node are fresh enough to be
 * used. It does no I/O: {@link NearNode} passes it events and the time.
 * <p>
 * A node sends invalidations in order, on the same connection as its responses. So a
 * response proves that all earlier changes have arrived: from then on, cached values may
 * be used for the maximum staleness. When a connection is lost, its watch ends, and all
 * values that were read in it become invalid. Thread-safe.
 */
final class Tracking {

	private final long maxStalenessNanos;

	private volatile @Nullable Watch watch;

	/**
	 * Creates a state machine without a watch.
	 * @param maxStalenessNanos the maximum staleness of values, in nanoseconds
	 */
	Tracking(long maxStalenessNanos) {
		this.maxStalenessNanos = maxStalenessNanos;
	}

	/** Starts a new watch, which invalidates all values that were read before. */
	void beginWatch() {
		this.watch = new Watch();
	}

	/** Ends the watch when the connection is lost, and returns whether there was one. */
	boolean endWatch() {
		boolean had = this.watch != null;
		this.watch = null;
		return had;
	}

	/**
	 * Returns the current watch, in which the response to a new request will arrive
	 * unless the connection is lost.
	 */
	@Nullable Watch watch() {
		return this.watch;
	}

	boolean isCurrent(Watch watch) {
		return this.watch == watch;
	}

	/** Whether values that were read in a watch may be used. */
	boolean isFresh(Watch watch, long nowNanos) {
		return isCurrent(watch) && watch.proven && nowNanos - watch.provenAtNanos < this.maxStalenessNanos;
	}

	/**
	 * Called when the node has responded to a request.
	 * @param watch the watch in which the request was sent
	 */
	void onResponse(Watch watch, long sentAtNanos) {
		synchronized (watch) {
			if (!watch.proven || sentAtNanos - watch.provenAtNanos > 0) {
				watch.provenAtNanos = sentAtNanos;
				watch.proven = true;
			}
		}
	}

	/**
	 * Whether to ping the node now. While all reads are hits, no response proves that the
	 * cached values are fresh, and they would have to be read again. Returns true at most
	 * once in a quarter of the maximum staleness.
	 */
	boolean tryStartPing(Watch watch, long nowNanos) {
		long intervalNanos = this.maxStalenessNanos / 4;
		if (nowNanos - watch.provenAtNanos < intervalNanos) {
			return false;
		}
		synchronized (watch) {
			boolean due = !watch.pinged || nowNanos - watch.pingedAtNanos >= intervalNanos;
			if (due) {
				watch.pinged = true;
				watch.pingedAtNanos = nowNanos;
			}
			return due;
		}
	}

	/**
	 * A period in which the node reports every change of the keys that were read. It ends
	 * when the connection is lost, or when the node invalidates all keys.
	 */
	static final class Watch {

		private volatile boolean proven;

		private volatile long provenAtNanos;

		private boolean pinged;

		private long pingedAtNanos;

	}

}
