package com.example.webhooks;

import java.time.Duration;

/**
 * What an endpoint has answered.
 *
 * @param status 0 if it has not
 * @param retryAfter null without that header
 */
record Answer(int status, Duration retryAfter) {

	private static final Duration MIN_GAP = Duration.ofMillis(200); // five a second

	boolean isAccepted() {
		return this.status / 100 == 2;
	}

	boolean isThrottled() {
		return this.status == 429 && this.retryAfter != null;
	}

	/** The least time until the next request. */
	Duration gap() {
		return (this.retryAfter != null && this.retryAfter.compareTo(MIN_GAP) > 0) ? this.retryAfter : MIN_GAP;
	}

	String describe() {
		return (this.status == 0) ? "No answer" : "Status " + this.status;
	}

}
