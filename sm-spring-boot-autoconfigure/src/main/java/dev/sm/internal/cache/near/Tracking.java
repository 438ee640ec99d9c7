package dev.sm.internal.cache.near;

import org.jspecify.annotations.Nullable;

/**
 * State machine that decides whether the cached values of a node are fresh enough to be
 * used. Passive: it receives events and the time.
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

	/** Called when a connection that receives invalidations has opened. */
	void began() {
		this.watch = new Watch();
	}

	/** Called when the connection is lost. */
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
	 * Whether to send a request only to keep cached values fresh, so that they need not
	 * be read again; returns {@code true} once per period.
	 */
	boolean shouldPing(Watch watch, long now) {
		long pause = this.maxStaleness / 4;
		if (now - watch.provenAt < pause) {
			return false;
		}
		synchronized (watch) {
			boolean yes = !watch.pinged || now - watch.pingedAt >= pause;
			if (yes) {
				watch.pinged = true;
				watch.pingedAt = now;
			}
			return yes;
		}
	}

	/** Period between the start and the end of a connection. */
	static final class Watch {

		private volatile boolean proven;

		private volatile long provenAt;

		private boolean pinged;

		private long pingedAt;

	}

}
