package dev.sm.internal.cache.replication;

/**
 * A token bucket that limits hedged requests to a share of all reads. Without it, hedging
 * would add the most load just when all nodes are slow. Thread-safe.
 */
final class HedgeBudget {

	/** The maximum number of hedged requests in a burst. */
	private static final double MAX_TOKENS = 10;

	private final double share;

	private double tokens;

	/**
	 * @param share the share of all requests: 0 to 1
	 */
	HedgeBudget(double share) {
		this.share = share;
	}

	/** Adds the fraction of a token that one read earns. */
	synchronized void onRequest() {
		this.tokens = Math.min(this.tokens + this.share, MAX_TOKENS);
	}

	/**
	 * Takes one hedged request from the budget.
	 * @return whether it may be sent
	 */
	synchronized boolean tryAcquire() {
		if (this.tokens < 1) {
			return false;
		}
		this.tokens--;
		return true;
	}

}
