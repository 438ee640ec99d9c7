package com.example.webhooks;

import java.time.Duration;
import java.time.Instant;
import java.util.UUID;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;

@Entity
class Endpoint {

	/** Any long time will do, because a resume ends it, and else it begins again. */
	private static final Duration PAUSE = Duration.ofDays(1);

	@Id
	@GeneratedValue(strategy = GenerationType.IDENTITY)
	Long id;

	String tenant;

	String url;

	String secret = UUID.randomUUID().toString();

	String eventType;

	/** The event whose failures have paused this endpoint, or null. */
	UUID setAside;

	/** The last event that the tenant did not want replayed, or null. */
	UUID skipped;

	/** The rate limit and Retry-After both end here, so a resume shortens neither. */
	Instant notBefore = Instant.EPOCH;

	protected Endpoint() {
	}

	Endpoint(String tenant, String url, String eventType) {
		this.tenant = tenant;
		this.url = url;
		this.eventType = eventType;
	}

	boolean isPaused() {
		return this.setAside != null;
	}

	boolean skips(Event event) {
		return event.id().equals(this.skipped);
	}

	Duration timeToWait(Instant now) {
		if (isPaused()) {
			return PAUSE;
		}
		return now.isBefore(this.notBefore) ? Duration.between(now, this.notBefore) : Duration.ZERO;
	}

	void resume(boolean replay) {
		if (isPaused() && !replay) {
			this.skipped = this.setAside;
		}
		this.setAside = null;
	}

}
