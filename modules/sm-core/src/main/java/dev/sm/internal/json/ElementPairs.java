package dev.sm.internal.json;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * The elements of a container and those of its copy, in sequences that pair each element
 * with its own copy. The sizes differ if the copy has lost or gained an element.
 */
record ElementPairs(Collection<?> originals, Collection<?> copies) {

	/** Pairs the elements of two collections, or the keys of two maps. */
	static ElementPairs of(Object original, Object copy, JsonMapper mapper) {
		Collection<?> originals = CollectionTraits.elementsOf(original);
		Collection<?> copies = CollectionTraits.elementsOf(copy);
		if (shareSequence(original, copy)) {
			return new ElementPairs(originals, copies);
		}
		return copies.containsAll(originals) ? new ElementPairs(originals, inSequenceOf(originals, copies))
				: new ElementPairs(sortedByJson(originals, mapper), sortedByJson(copies, mapper));
	}

	/** Pairs the values of the two maps whose keys these are. */
	ElementPairs valuesIn(Map<?, ?> original, Map<?, ?> copy) {
		// A lookup would change the sequence of an LRU map.
		return shareSequence(original, copy) ? new ElementPairs(original.values(), copy.values()) : new ElementPairs(
				this.originals.stream().map(original::get).toList(), this.copies.stream().map(copy::get).toList());
	}

	private static boolean shareSequence(Object original, Object copy) {
		return CollectionTraits.hasSequence(original) || CollectionTraits.isLinked(copy) || copy instanceof List;
	}

	private static List<?> inSequenceOf(Collection<?> originals, Collection<?> copies) {
		Map<@Nullable Object, @Nullable Object> equal = new HashMap<>();
		copies.forEach((element) -> equal.put(element, element));
		return (originals.size() == copies.size()) ? originals.stream().map(equal::get).toList()
				: new ArrayList<>(copies);
	}

	/** Gives the elements of a hash set a sequence, if they have no {@code equals}. */
	private static List<?> sortedByJson(Collection<?> elements, JsonMapper mapper) {
		IdentityHashMap<@Nullable Object, String> json = new IdentityHashMap<>();
		elements.forEach((element) -> json.put(element, mapper.writeValueAsString(element)));
		return json.entrySet().stream().sorted(Map.Entry.comparingByValue()).map(Map.Entry::getKey).toList();
	}

}
