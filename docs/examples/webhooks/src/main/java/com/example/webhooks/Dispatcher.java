package com.example.webhooks;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;

import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.message.KeyStatus;
import dev.sm.message.RetryLaterException;

import org.springframework.stereotype.Service;

/**
 * The queue: an inbox whose keys are the endpoints, and whose messages are their events.
 * An event stays the first of its endpoint until {@link #deliver} returns.
 */
@Service
class Dispatcher {

	private final Inbox<Event> events;

	private final EndpointRepository endpoints;

	private final Sender sender;

	private final Clock clock;

	private final int maxFailures;

	Dispatcher(Inboxes inboxes, EndpointRepository endpoints, Sender sender, Clock clock, Settings settings) {
		this.events = inboxes.atLeastOnce("events", Event.class, this::deliver);
		this.endpoints = endpoints;
		this.sender = sender;
		this.clock = clock;
		this.maxFailures = settings.maxFailures();
	}

	/** Commits with the caller's transaction. */
	void send(Endpoint endpoint, Event event) {
		this.events.send(endpoint.id.toString(), event);
	}

	/**
	 * Call it in the transaction that resumes or removes the endpoint. A listener that is
	 * running may have missed that change, so if it throws, sm retries it immediately.
	 */
	void wake(Endpoint endpoint) {
		this.events.retryNow(endpoint.id.toString());
	}

	EndpointStatus status(Endpoint endpoint) {
		KeyStatus status = this.events.status(endpoint.id.toString());
		return EndpointStatus.of(endpoint, status.waiting(), status.nextAttempt(), status.lastError());
	}

	private void deliver(Delivery<Event> delivery) throws Exception {
		Endpoint endpoint = this.endpoints.findById(Long.valueOf(delivery.key())).orElse(null);
		if (endpoint == null || endpoint.skips(delivery.message())) {
			return;
		}
		Duration wait = endpoint.timeToWait(this.clock.instant());
		if (!wait.isZero()) {
			throw new RetryLaterException(wait); // no failure, and takes no thread
		}
		Answer answer = this.sender.post(endpoint, delivery.message());
		this.endpoints.delay(endpoint.id, this.clock.instant().plus(answer.gap()));
		if (answer.isThrottled()) {
			throw new RetryLaterException(answer.gap());
		}
		if (!answer.isAccepted()) {
			// attempts count on after a replay, so one more failure pauses again
			if (delivery.attempt() >= this.maxFailures) {
				this.endpoints.pause(endpoint.id, delivery.message().id());
			}
			throw new IOException(answer.describe()); // sm waits 1, 2, 4... seconds
		}
	}

}
