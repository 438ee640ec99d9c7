package dev.sm.internal.operations.operator;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.continuum.ContinuumSpec;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;

/**
 * Validator for the fields in the bodies and parameters of requests.
 */
final class RequestValidator {

	private RequestValidator() {
	}

	static double number(String name, @Nullable String value, double otherwise) {
		try {
			return (value != null) ? Double.parseDouble(value.strip()) : otherwise;
		}
		catch (NumberFormatException ex) {
			throw new IllegalArgumentException("'" + name + "' must be a number (was '" + shortened(value) + "')", ex);
		}
	}

	static int integer(String name, @Nullable String value, int otherwise, int min, int max) {
		if (value == null) {
			return otherwise;
		}
		String problem = "'" + name + "' must be a whole number between " + min + " and " + max + " (was '"
				+ shortened(value) + "')";
		try {
			int number = Integer.parseInt(value.strip());
			Assert.isTrue(min <= number && number <= max, problem);
			return number;
		}
		catch (NumberFormatException ex) {
			throw new IllegalArgumentException(problem, ex);
		}
	}

	static Set<String> names(@Nullable String value) {
		Set<String> names = new TreeSet<>();
		if (value != null && !value.isBlank()) {
			for (String name : value.split(",", -1)) {
				names.add(name.strip());
			}
		}
		return names;
	}

	/** Parses weights such as {@code n1=100,n2=150}, and keeps their order. */
	static Map<String, Integer> weights(String value) {
		Map<String, Integer> weights = new LinkedHashMap<>();
		for (String part : value.split(",", -1)) {
			int at = part.lastIndexOf('=');
			String node = (at > 0) ? part.substring(0, at).strip() : "";
			Assert.hasLength(node,
					() -> "'nodes' must be nodes with weights such as 'n1=100,n2=150' (had '" + shortened(part) + "')");
			int weight = integer("nodes: " + node, part.substring(at + 1), 0, 0, ContinuumSpec.MAX_WEIGHT);
			Assert.isTrue(!weights.containsKey(node),
					() -> "'nodes' must have each node once (had '" + node + "' twice)");
			weights.put(node, weight);
		}
		return Collections.unmodifiableMap(weights);
	}

	static String action(@Nullable String value, List<String> known) {
		Assert.hasText(value, () -> "'action' is required: one of " + String.join(", ", known));
		String action = value.strip();
		Assert.isTrue(known.contains(action),
				() -> "'action' must be one of " + String.join(", ", known) + " (was '" + shortened(action) + "')");
		return action;
	}

	private static String shortened(@Nullable String value) {
		String text = String.valueOf(value);
		return (text.length() > 64) ? text.substring(0, 64) + "..." : text;
	}

}
