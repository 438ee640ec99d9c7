package com.example.webhooks;

import java.util.List;
import java.util.Map;
import java.util.UUID;

import tools.jackson.databind.json.JsonMapper;

import org.springframework.context.event.EventListener;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.server.ResponseStatusException;

@Service
@Transactional
class Webhooks {

	private final EndpointRepository endpoints;

	private final Dispatcher dispatcher;

	private final JsonMapper json;

	Webhooks(EndpointRepository endpoints, Dispatcher dispatcher, JsonMapper json) {
		this.endpoints = endpoints;
		this.dispatcher = dispatcher;
		this.json = json;
	}

	/** Runs in the transaction of the business, so both commit or neither does. */
	@EventListener
	@Transactional(propagation = Propagation.MANDATORY)
	void publish(BusinessEvent event) {
		UUID id = UUID.randomUUID();
		String body = this.json.writeValueAsString(Map.of("id", id, "type", event.type(), "data", event.data()));
		for (Endpoint endpoint : this.endpoints.findByTenantAndEventType(event.tenant(), event.type())) {
			this.dispatcher.send(endpoint, new Event(id, body));
		}
	}

	Endpoint add(String tenant, String url, String eventType) {
		return this.endpoints.save(new Endpoint(tenant, url, eventType));
	}

	/** The listener drops the events that wait. */
	void remove(String tenant, long id) {
		Endpoint endpoint = lock(tenant, id);
		this.endpoints.delete(endpoint);
		this.dispatcher.wake(endpoint);
	}

	/** Without a replay, the event that was set aside is dropped for good. */
	void resume(String tenant, long id, boolean replay) {
		Endpoint endpoint = lock(tenant, id);
		endpoint.resume(replay);
		this.dispatcher.wake(endpoint);
	}

	@Transactional(readOnly = true)
	List<EndpointStatus> status(String tenant) {
		return this.endpoints.findByTenantOrderById(tenant).stream().map(this.dispatcher::status).toList();
	}

	private Endpoint lock(String tenant, long id) {
		return this.endpoints.findLockedByTenantAndId(tenant, id)
			.orElseThrow(() -> new ResponseStatusException(HttpStatus.NOT_FOUND));
	}

}
