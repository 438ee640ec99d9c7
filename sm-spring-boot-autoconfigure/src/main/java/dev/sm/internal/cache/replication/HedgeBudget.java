package dev.sm.internal.cache.replication;

/**
 * Budget for hedged requests, as a share of all requests. Thread-safe.
 */
final class HedgeBudget {

	/** The maximum number of hedged requests in a burst. */
	private static final double MAX_SAVED = 10;

	private final double part;

	private double saved;

	/**
	 * @param part the share of all requests: 0 to 1
	 */
	HedgeBudget(double part) {
		this.part = part;
	}

	/** Records a request. */
	synchronized void called() {
		this.saved = Math.min(this.saved + this.part, MAX_SAVED);
	}

	/**
	 * Takes one hedged request from the budget.
	 * @return whether it may be sent
	 */
	synchronized boolean take() {
		if (this.saved < 1) {
			return false;
		}
		this.saved--;
		return true;
	}

}
