package dev.sm.internal.json;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * One part of a value in two forms, whose differences show how its class has changed.
 *
 * @param stored the JSON that was read
 * @param known the JSON that this release writes for what it has read
 */
record JsonPair(JsonNode stored, JsonNode known) {

	JsonPair field(String name) {
		return new JsonPair(this.stored.path(name), this.known.path(name));
	}

	/** Returns the fields of an object that are in both forms, or an array's elements. */
	List<JsonPair> children() {
		return this.stored.isArray() ? elements()
				: this.stored.propertyNames().stream().filter(this.known::has).map(this::field).toList();
	}

	/** Returns this part and all parts below it. */
	Stream<JsonPair> descendants() {
		return Stream.concat(Stream.of(this), children().stream().flatMap(JsonPair::descendants));
	}

	Stream<JsonPair> objects() {
		return descendants().filter((each) -> each.stored.isObject() && each.known.isObject());
	}

	/**
	 * Pairs the elements of an array by their content, because a set may have changed its
	 * sequence. Elements whose content is written differently now pair in their sequence.
	 */
	private List<JsonPair> elements() {
		if (!this.known.isArray()) {
			return List.of();
		}
		Deque<JsonNode> unpaired = new ArrayDeque<>(this.known.values());
		List<JsonPair> pairs = new ArrayList<>();
		for (JsonNode element : this.stored) {
			JsonNode match = unpaired.stream()
				.filter((candidate) -> agree(element, candidate))
				.findFirst()
				.orElse(MissingNode.getInstance());
			unpaired.remove(match);
			pairs.add(new JsonPair(element, match));
		}
		pairs.replaceAll((pair) -> (pair.known.isMissingNode() && !unpaired.isEmpty())
				? new JsonPair(pair.stored, unpaired.remove()) : pair);
		return List.copyOf(pairs);
	}

	/** Whether two nodes are equal, apart from the fields that only one of them has. */
	private static boolean agree(JsonNode stored, JsonNode known) {
		if (stored.isObject() && known.isObject()) {
			return stored.propertyNames()
				.stream()
				.allMatch((name) -> !known.has(name) || agree(stored.get(name), known.get(name)));
		}
		if (stored.isArray() && known.isArray()) {
			return stored.size() == known.size() && new JsonPair(stored, known).elements()
				.stream()
				.allMatch((pair) -> agree(pair.stored, pair.known));
		}
		return stored.equals(known);
	}

}
