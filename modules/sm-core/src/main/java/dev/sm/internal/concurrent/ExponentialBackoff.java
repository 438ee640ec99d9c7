package dev.sm.internal.concurrent;

/**
 * Formula for retry delays that double up to a limit. Unlike Spring's backoff, it has no
 * state, so that state machines can use it.
 */
public final class ExponentialBackoff {

	private ExponentialBackoff() {
	}

	/**
	 * Returns the delay before a retry, in the unit of the arguments.
	 * @param first the delay before the first retry, 0 or more
	 * @param retries the number of retries so far; less than 0 counts as 0
	 * @return the delay, which never overflows
	 */
	public static long delay(long first, long max, int retries) {
		int doublings = Math.max(0, Math.min(retries, Long.numberOfLeadingZeros(first) - 1));
		return Math.min(max, first << doublings);
	}

}
