package dev.sm.autoconfigure;

import java.time.Duration;

/** Timeout of requests to a coordination store. */
final class RequestTimeout {

	private static final Duration MAX = Duration.ofSeconds(5);

	private RequestTimeout() {
	}

	/** At most the interval between two renewals, which is a quarter of the TTL. */
	static Duration of(Duration sessionTtl) {
		Duration timeout = sessionTtl.dividedBy(4);
		return (timeout.compareTo(MAX) < 0) ? timeout : MAX;
	}

}
