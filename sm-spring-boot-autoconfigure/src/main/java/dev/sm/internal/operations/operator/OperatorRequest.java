package dev.sm.internal.operations.operator;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.event.OperatorAction;
import dev.sm.event.OperatorAction.Outcome;
import dev.sm.event.OperatorAction.Source;
import dev.sm.internal.keyed.sql.RowHash;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;

/**
 * Request of an operator, as the client has sent it. Nothing in it is checked yet.
 *
 * @param parameters the fields of the request by name; a missing one may be {@code null}
 */
public record OperatorRequest(String who, Source source, @Nullable String action,
		Map<String, @Nullable String> parameters) {

	/**
	 * Not the task of a shard, which may be secret, and nothing that may be personal: a
	 * key, a value or the name of a timer.
	 */
	private static final List<String> LOGGED = List.of("service", "job", "shard", "participant", "pool", "nodes",
			"mode", "continuum", "hash", "ownsAllKeys", "state", "inbox", "id", "all", "group", "overwrite");

	public OperatorRequest {
		parameters = Collections.unmodifiableMap(new HashMap<>(parameters));
	}

	/** Returns this request with one more field. */
	public OperatorRequest with(String name, @Nullable String value) {
		Map<String, @Nullable String> parameters = new HashMap<>(this.parameters);
		parameters.put(name, value);
		return new OperatorRequest(this.who, this.source, this.action, parameters);
	}

	@Nullable String get(String name) {
		return this.parameters.get(name);
	}

	String required(String name) {
		String value = get(name);
		Assert.hasText(value, () -> "'" + name + "' is required for the action '" + this.action + "'");
		// Not stripped: 'a' and 'a ' are different shards.
		return value;
	}

	/** Returns a field that must be there, but may be empty. */
	String present(String name) {
		String value = get(name);
		return (value != null) ? value : required(name);
	}

	OperatorAction toAction(Outcome outcome, String reason, Map<String, String> effects) {
		Map<String, String> details = new TreeMap<>(effects);
		for (String name : LOGGED) {
			String value = get(name);
			if (value != null) {
				details.put(name, value);
			}
		}
		String key = get("key");
		if (key != null) {
			details.put("keyHash", RowHash.of(key));
		}
		return new OperatorAction(this.who, this.source, String.valueOf(this.action), details, outcome, reason);
	}

}
