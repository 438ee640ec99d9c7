package com.example.webhooks;

import java.time.Instant;

/** What a tenant sees of an endpoint. */
record EndpointStatus(long id, String url, boolean paused, long waiting, long setAside, Instant nextAttempt,
		String lastError) {

	/** The event that is set aside is still the first message of the inbox. */
	static EndpointStatus of(Endpoint endpoint, long messages, Instant nextAttempt, String lastError) {
		boolean paused = endpoint.isPaused();
		long setAside = paused ? Math.min(messages, 1) : 0;
		return new EndpointStatus(endpoint.id, endpoint.url, paused, messages - setAside, setAside,
				paused ? null : nextAttempt, lastError);
	}

}
