package dev.sm.internal.routing.reactive;

import org.springframework.http.HttpHeaders;

/**
 * Limit for the headers of clients. The web server accepts more, because instances send
 * longer headers than their clients. Thread-safe.
 */
public final class HeaderLimit {

	private volatile int bytes = Integer.MAX_VALUE;

	public void set(int bytes) {
		this.bytes = bytes;
	}

	boolean isExceeded(HttpHeaders headers) {
		int[] length = { 0 };
		headers.forEach((name, values) -> values
			.forEach((value) -> length[0] += name.length() + ": ".length() + value.length()));
		return length[0] > this.bytes;
	}

}
