package dev.sm.internal.cache.near;

/**
 * A value in the near cache.
 *
 * @param watch the watch in which the value was read. The entry is invalid once that has
 * ended
 * @param expiresAtNanos when it expires, by this instance's clock and not later than on
 * the node
 */
record NearEntry(byte[] value, Tracking.Watch watch, boolean expires, long expiresAtNanos) {

	boolean liveAt(long nowNanos) {
		return !this.expires || nowNanos - this.expiresAtNanos < 0;
	}

}
