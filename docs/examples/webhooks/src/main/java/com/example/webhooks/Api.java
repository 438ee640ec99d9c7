package com.example.webhooks;

import java.net.URI;
import java.security.Principal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.util.HtmlUtils;

@RestController
record Api(Purchases purchases, Webhooks webhooks) {

	@PostMapping("/api/purchases")
	void place(Principal tenant, @RequestBody Purchases.Placed purchase) {
		this.purchases.place(tenant.getName(), purchase.reference(), purchase.amount());
	}

	@PostMapping("/api/endpoints")
	Map<String, Object> add(Principal tenant, @RequestBody NewEndpoint request) {
		Endpoint endpoint = this.webhooks.add(tenant.getName(), request.url().toString(), request.eventType());
		return Map.of("id", endpoint.id, "secret", endpoint.secret);
	}

	@DeleteMapping("/api/endpoints/{id}")
	void remove(Principal tenant, @PathVariable long id) {
		this.webhooks.remove(tenant.getName(), id);
	}

	@PostMapping("/api/endpoints/{id}/resume")
	void resume(Principal tenant, @PathVariable long id, @RequestParam boolean replay) {
		this.webhooks.resume(tenant.getName(), id, replay);
	}

	@GetMapping("/api/endpoints")
	List<EndpointStatus> status(Principal tenant) {
		return this.webhooks.status(tenant.getName());
	}

	@GetMapping(path = "/status", produces = MediaType.TEXT_HTML_VALUE)
	String page(Principal tenant) {
		return """
				<!doctype html><title>Webhooks</title><meta http-equiv=refresh content=5>
				<table><tr><th>Endpoint<th>State<th>Waiting<th>Set aside<th>Next attempt<th>Error
				%s</table>""".formatted(status(tenant).stream().map(Api::row).collect(Collectors.joining()));
	}

	private static String row(EndpointStatus status) {
		return "<tr><td>%s<td>%s<td>%d<td>%d<td>%s<td>%s\n".formatted(escape(status.url()),
				status.paused() ? "paused" : "active", status.waiting(), status.setAside(),
				escape(status.nextAttempt()), escape(status.lastError()));
	}

	private static String escape(Object value) {
		return HtmlUtils.htmlEscape(Objects.toString(value, ""));
	}

	record NewEndpoint(URI url, String eventType) {
	}

}
