package dev.sm.internal.json;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Guarantee S10: copies the unknown fields of a stored value into the JSON that replaces
 * it, as an SQL update keeps the columns that it does not name. An object is recognized
 * by its field or its key in a map. An element of a list has no such identity, so it is
 * recognized only if it is unchanged. Not thread-safe.
 */
final class UnknownFieldsMerge {

	private final UnknownFields unknown;

	/**
	 * The objects in fields and maps that the update has removed, replaced or changed.
	 */
	private final List<JsonPair> removed = new ArrayList<>();

	/** The elements that the update has removed from lists, or changed. */
	private final List<JsonPair> removedElements = new ArrayList<>();

	/** The objects that have no counterpart in the stored value. */
	private final Set<JsonNode> added = new HashSet<>();

	/**
	 * The objects that are in the place of an unequal one, by their JSON without the
	 * unknown fields that they get there.
	 */
	private final Map<JsonNode, List<JsonNode>> replacements = new HashMap<>();

	/** The elements that cannot be told from an equal one, of which only one remains. */
	private final List<JsonPair> ambiguous = new ArrayList<>();

	private UnknownFieldsMerge(UnknownFields unknown) {
		this.unknown = unknown;
	}

	/**
	 * Adds the unknown fields to the next JSON.
	 * @return a field with content whose place is unclear, so that the update must fail
	 */
	static Optional<String> merge(UnknownFields unknown, JsonPair value, JsonNode next) {
		UnknownFieldsMerge merge = new UnknownFieldsMerge(unknown);
		merge.copy(value, next);
		return merge.unclearField();
	}

	private void copy(JsonPair value, JsonNode next) {
		if (value.stored().isArray() && next.isArray()) {
			copyElements(value, next);
		}
		else if (value.known().isObject() && next instanceof ObjectNode object
				&& this.unknown.haveSameType(value.known(), object)) {
			copyFields(value, object);
		}
		else {
			value.objects().forEach(this.removed::add);
			recordAdded(next);
		}
	}

	private void copyFields(JsonPair value, ObjectNode next) {
		if (!value.known().equals(next)) {
			this.removed.add(value);
			this.replacements.computeIfAbsent(next.deepCopy(), (key) -> new ArrayList<>()).add(next);
		}
		Set<String> names = new HashSet<>(next.propertyNames());
		names.addAll(value.known().propertyNames());
		names.forEach((name) -> copy(value.field(name), next.path(name)));
		// An empty field beside an absent one may be its former name. If both were
		// stored, the former release would not notice that rename after a rollback.
		if (this.unknown.absentFrom(value) == null) {
			this.unknown.in(value).forEach((name) -> next.putIfAbsent(name, value.stored().get(name)));
		}
	}

	private void copyElements(JsonPair value, JsonNode next) {
		Map<JsonNode, Deque<JsonNode>> unmatched = new HashMap<>();
		// The key is a copy, because the element is about to change.
		next.forEach(
				(element) -> unmatched.computeIfAbsent(element.deepCopy(), (key) -> new ArrayDeque<>()).add(element));
		Map<JsonNode, List<JsonPair>> groups = value.children()
			.stream()
			.collect(Collectors.groupingBy(JsonPair::known));
		groups.forEach((known, equalElements) -> {
			Deque<JsonNode> remaining = unmatched.getOrDefault(known, new ArrayDeque<>());
			if (!remaining.isEmpty() && remaining.size() < equalElements.size()
					&& equalElements.stream().map(JsonPair::stored).distinct().count() > 1) {
				this.ambiguous.addAll(equalElements);
			}
			for (JsonPair element : equalElements) {
				if (remaining.isEmpty()) {
					this.removedElements.add(element);
				}
				else {
					copy(element, remaining.remove());
				}
			}
		});
		unmatched.values().forEach((elements) -> elements.forEach(this::recordAdded));
	}

	private void recordAdded(JsonNode node) {
		if (node.isObject()) {
			this.added.add(node);
		}
		node.forEach(this::recordAdded);
	}

	/**
	 * An object that has vanished takes its unknown fields with it, like a deleted row.
	 * But it may have moved if an equal one has appeared elsewhere, and an element of a
	 * list may have changed into any new object with the same fields.
	 */
	private Optional<String> unclearField() {
		Set<Set<String>> shapes = this.added.stream().map(UnknownFieldsMerge::shapeOf).collect(Collectors.toSet());
		List<JsonPair> unclear = new ArrayList<>();
		this.ambiguous.forEach((part) -> part.objects().forEach(unclear::add));
		this.removed.stream().filter(this::mayLoseFieldsByMoving).flatMap(JsonPair::objects).forEach(unclear::add);
		this.removedElements.forEach((part) -> part.objects()
			.filter((object) -> shapes.contains(shapeOf(object.known())))
			.forEach(unclear::add));
		return unclear.stream()
			.flatMap((object) -> this.unknown.in(object)
				.stream()
				.filter((name) -> UnknownFields.hasContent(object.stored().get(name))))
			.findFirst();
	}

	/** A move loses nothing if the new place has the same unknown fields. */
	private boolean mayLoseFieldsByMoving(JsonPair object) {
		return this.added.contains(object.known()) || !this.replacements.getOrDefault(object.known(), List.of())
			.stream()
			.allMatch(object.stored()::equals);
	}

	private static Set<String> shapeOf(JsonNode object) {
		return Set.copyOf(object.propertyNames());
	}

}
