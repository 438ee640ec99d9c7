package dev.sm.internal.services.keyvalue;

import java.util.List;
import java.util.Map;

import dev.sm.coordination.CoordinationStore;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.StringNode;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestMethod;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/**
 * HTTP API for leases, with which services register and discover each other. Every member
 * serves it.
 */
@RestController
@RequestMapping("/sm/lease")
public final class LeaseController extends GuardedController {

	private final Leases leases;

	private final JsonMapper mapper = JsonMapper.builder().build();

	/**
	 * Creates the controller.
	 * @param group the Raft group of the store
	 */
	public LeaseController(CoordinationStore store, GroupAccess group, RequestAccess access) {
		super(access);
		this.leases = new Leases(store, group);
	}

	@PostMapping("/grant")
	long grant(@RequestParam long ttl, @RequestParam String name) {
		return this.leases.grant(ttl, name);
	}

	@PostMapping(path = "/keepalive/{id}", produces = "application/json")
	String keepAlive(@PathVariable long id, @RequestParam(required = false) @Nullable String key,
			@RequestParam(required = false) @Nullable String data) {
		this.leases.keepAlive(id, key, data);
		return "null";
	}

	@PostMapping(path = "/revoke/{id}", produces = "application/json")
	String revoke(@PathVariable long id) {
		this.leases.revoke(id);
		return "null";
	}

	@RequestMapping(path = "/timetolive/{id}", method = { RequestMethod.GET, RequestMethod.POST })
	Map<String, Object> timeToLive(@PathVariable long id) {
		return this.leases.timeToLive(id);
	}

	@GetMapping("/kv/{*key}")
	List<JsonNode> find(@PathVariable String key, @RequestParam(defaultValue = "") String prefix) {
		return this.leases.find(key.startsWith("/") ? key.substring(1) : key, prefix).stream().map(this::json).toList();
	}

	@PostMapping("/kv/{*key}")
	List<JsonNode> findByForm(@PathVariable String key, @RequestParam(defaultValue = "") String prefix) {
		return find(key, prefix);
	}

	/**
	 * Parses JSON, also if a shell has left a backslash before each quote; all other data
	 * is a text.
	 */
	private JsonNode json(String data) {
		for (String candidate : List.of(data, data.replace("\\\"", "\""))) {
			try {
				return this.mapper.readTree(candidate);
			}
			catch (JacksonException ex) {
				// then it is not JSON
			}
		}
		return StringNode.valueOf(data);
	}

}
