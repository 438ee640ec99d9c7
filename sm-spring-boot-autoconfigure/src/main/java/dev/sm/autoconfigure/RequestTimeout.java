package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/** Timeout of requests to a coordination store. */
final class RequestTimeout {

	private static final Duration MAX = Duration.ofSeconds(5);

	private RequestTimeout() {
	}

	/** At most the interval between two renewals, which is a quarter of the TTL. */
	static Duration of(Duration sessionTtl) {
		return Collections.min(List.of(sessionTtl.dividedBy(4), MAX));
	}

}
