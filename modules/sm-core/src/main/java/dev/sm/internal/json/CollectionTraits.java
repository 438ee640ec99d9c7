package dev.sm.internal.json;

import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.PriorityBlockingQueue;

import org.jspecify.annotations.Nullable;

import org.springframework.util.LinkedCaseInsensitiveMap;

/** Tells what a collection or map has besides its elements, and JSON cannot hold. */
final class CollectionTraits {

	private CollectionTraits() {
	}

	static boolean isContainer(Object value) {
		return value instanceof Collection || value instanceof Map;
	}

	/** Returns the elements of a collection, or the keys of a map. */
	static Collection<?> elementsOf(Object container) {
		return (container instanceof Map<?, ?> map) ? map.keySet() : (Collection<?>) container;
	}

	/** Returns the order of a sorted container, or {@code null} for any other. */
	static @Nullable Comparator<?> comparatorOf(Object container) {
		if (container instanceof SortedMap<?, ?> map) {
			return orNatural(map.comparator());
		}
		if (container instanceof SortedSet<?> set) {
			return orNatural(set.comparator());
		}
		if (container instanceof PriorityQueue<?> queue) {
			return orNatural(queue.comparator());
		}
		if (container instanceof PriorityBlockingQueue<?> queue) {
			return orNatural(queue.comparator());
		}
		return null;
	}

	private static Comparator<?> orNatural(@Nullable Comparator<?> order) {
		return (order != null) ? order : Comparator.naturalOrder();
	}

	/**
	 * Whether a container finds other elements than an ordinary one with the same
	 * sequence would, as a case-insensitive map or a priority queue does.
	 */
	static boolean hasOwnLookup(Object container) {
		Comparator<?> order = comparatorOf(container);
		if (order == null) {
			return container instanceof LinkedCaseInsensitiveMap;
		}
		boolean agreesWithEquals = order.equals(Comparator.naturalOrder()) || order.equals(Comparator.reverseOrder());
		return !agreesWithEquals || !(container instanceof Set || container instanceof Map);
	}

	/** Whether the sequence of a container's elements has a meaning. */
	static boolean hasSequence(Object container) {
		return !(container instanceof Set || container instanceof Map) || isLinked(container)
				|| comparatorOf(container) != null;
	}

	static boolean isLinked(Object container) {
		return container instanceof LinkedHashMap || container instanceof LinkedHashSet;
	}

	@SuppressWarnings("unchecked") // the order has sorted such elements before
	static boolean isSorted(Object container, Comparator<?> order) {
		Iterator<?> elements = elementsOf(container).iterator();
		Object previous = elements.hasNext() ? elements.next() : null;
		while (elements.hasNext()) {
			Object next = elements.next();
			if (((Comparator<@Nullable Object>) order).compare(previous, next) > 0) {
				return false;
			}
			previous = next;
		}
		return true;
	}

}
