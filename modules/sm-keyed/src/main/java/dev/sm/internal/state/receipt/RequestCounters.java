package dev.sm.internal.state.receipt;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the calls of {@code invokeOnce} on this instance whose id already had a receipt,
 * for the metrics. Thread-safe.
 */
public final class RequestCounters {

	final LongAdder repeated = new LongAdder();

	final LongAdder reused = new LongAdder();

	/** Returns how many requests got a stored answer, and did not run their change. */
	public long repeated() {
		return this.repeated.sum();
	}

	/** Returns how many requests were refused, because their fingerprint differed. */
	public long reused() {
		return this.reused.sum();
	}

}
