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

	private final long maxStaleness;

	private volatile @Nullable Watch watch;

	/**
	 * Creates a state machine without a watch.
	 * @param maxStaleness the maximum staleness of values, in nanoseconds
	 */
	Tracking(long maxStaleness) {
		this.maxStaleness = maxStaleness;
	}

	/** Starts a new watch, which invalidates all values that were read before. */
	void began() {
		this.watch = new Watch();
	}

	/** Ends the watch when the connection is lost, and returns whether there was one. */
	boolean ended() {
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
	boolean isFresh(Watch watch, long now) {
		return isCurrent(watch) && watch.proven && now - watch.provenAt < this.maxStaleness;
	}

	/**
	 * Called when the node has responded to a request.
	 * @param watch the watch in which the request was sent
	 */
	void onResponse(Watch watch, long sentAt) {
		synchronized (watch) {
			if (!watch.proven || sentAt - watch.provenAt > 0) {
				watch.provenAt = sentAt;
				watch.proven = true;
			}
		}
	}

	/**
	 * Whether to ping the node now. While all reads are hits, no response proves that the
	 * cached values are fresh, and they would have to be read again. Returns true at most
	 * once in a quarter of the maximum staleness.
	 */
	boolean shouldPing(Watch watch, long now) {
		long interval = this.maxStaleness / 4;
		if (now - watch.provenAt < interval) {
			return false;
		}
		synchronized (watch) {
			boolean due = !watch.pinged || now - watch.pingedAt >= interval;
			if (due) {
				watch.pinged = true;
				watch.pingedAt = now;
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

		private volatile long provenAt;

		private boolean pinged;

		private long pingedAt;

	}

}
