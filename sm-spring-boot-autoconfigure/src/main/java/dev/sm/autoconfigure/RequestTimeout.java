package dev.sm.autoconfigure;

import java.time.Duration;

/** Timeout of requests to a coordination store. */
final class RequestTimeout {

	private static final Duration MAX = Duration.ofSeconds(5);

	private RequestTimeout() {
	}

	/**
	 * Returns the timeout, which is at most the interval between renewals, a quarter of
	 * the TTL.
	 * @param sessionTtl the session TTL
	 * @return the timeout
	 */
	static Duration of(Duration sessionTtl) {
		Duration timeout = sessionTtl.dividedBy(4);
		return (timeout.compareTo(MAX) < 0) ? timeout : MAX;
	}

}
