package dev.sm.internal.backplane.protocol;

/**
 * Says when an instance that may be missing evictions must drop its cached values:
 * immediately, and then after each {@link BroadcastStateMachine#MAX_STALENESS_NANOS}. In
 * between, its caches work as usual. Times are monotonic nanoseconds. Thread-safe.
 */
public final class CacheExpiry {

	private volatile long expiredAtNanos = BroadcastStateMachine.DISTANT_PAST_NANOS;

	/**
	 * Whether the values must go before a cache is used again.
	 * @param currentUntilNanos see {@link BroadcastStateMachine#currentUntilNanos()}
	 */
	public boolean isDue(long currentUntilNanos, long nowNanos) {
		return nowNanos >= currentUntilNanos
				&& nowNanos >= this.expiredAtNanos + BroadcastStateMachine.MAX_STALENESS_NANOS;
	}

	/** Notes that all values from before a time have gone. */
	public void onExpired(long timeNanos) {
		this.expiredAtNanos = timeNanos;
	}

}
