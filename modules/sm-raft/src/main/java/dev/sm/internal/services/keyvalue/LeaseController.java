package dev.sm.internal.services.keyvalue;

import java.io.IOException;
import java.util.List;
import java.util.Objects;

import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.coordination.GroupAccess;
import dev.sm.internal.services.http.Responses;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.StringNode;

import org.springframework.stereotype.Controller;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestMethod;

/**
 * HTTP API for leases, with which services register and discover each other. Every member
 * serves it.
 */
@Controller
@RequestMapping("/sm/lease")
public final class LeaseController extends GuardedController {

	private final Leases leases;

	/**
	 * Creates the controller.
	 * @param group the Raft group of the store
	 */
	public LeaseController(CoordinationStore store, GroupAccess group, RequestAccess access) {
		super(access);
		this.leases = new Leases(store, group);
	}

	@PostMapping("/grant")
	void grant(HttpServletRequest request, HttpServletResponse response) throws IOException {
		String ttl = Requests.requiredParameter(request, "ttl");
		Assert.isTrue(ttl.matches("-?\\d{1,18}"), "'ttl' must be a whole number of seconds");
		String name = Requests.requiredParameter(request, "name");
		Responses.json(response, this.leases.grant(Long.parseLong(ttl), name));
	}

	@PostMapping("/keepalive/{id}")
	void keepAlive(@PathVariable long id, HttpServletRequest request, HttpServletResponse response) throws IOException {
		String key = Requests.parameter(request, "key");
		String data = Requests.parameter(request, "data");
		if (key == null && (data != null || request.getContentLengthLong() > 0)) {
			throw new IllegalArgumentException(
					"the request has data, but no 'key'. Send the form fields 'key' and 'data'");
		}
		this.leases.keepAlive(id, key, data);
		Responses.json(response, null);
	}

	@PostMapping("/revoke/{id}")
	void revoke(@PathVariable long id, HttpServletResponse response) throws IOException {
		this.leases.revoke(id);
		Responses.json(response, null);
	}

	@RequestMapping(path = "/timetolive/{id}", method = { RequestMethod.GET, RequestMethod.POST })
	void timeToLive(@PathVariable long id, HttpServletResponse response) throws IOException {
		Responses.json(response, this.leases.timeToLive(id));
	}

	@RequestMapping(path = "/kv/{*key}", method = { RequestMethod.GET, RequestMethod.POST })
	void find(@PathVariable String key, HttpServletRequest request, HttpServletResponse response) throws IOException {
		String prefix = Objects.requireNonNullElse(Requests.parameter(request, "prefix"), "");
		Responses.json(response,
				this.leases.find(key.startsWith("/") ? key.substring(1) : key, prefix)
					.stream()
					.map(this::parseJsonOrText)
					.toList());
	}

	/**
	 * Parses data as JSON, even if a shell has left a backslash before each quote.
	 * Anything else is returned as a JSON string.
	 */
	private JsonNode parseJsonOrText(String data) {
		for (String candidate : List.of(data, data.replace("\\\"", "\""))) {
			try {
				return JsonMapper.shared().readTree(candidate);
			}
			catch (JacksonException ex) {
				// This form is not JSON. Try the next one, or fall back to a string.
			}
		}
		return StringNode.valueOf(data);
	}

}
