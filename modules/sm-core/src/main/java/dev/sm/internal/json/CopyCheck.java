package dev.sm.internal.json;

import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsonFormatVisitors.JsonObjectFormatVisitor;
import tools.jackson.databind.type.TypeFactory;

import org.springframework.util.LinkedCaseInsensitiveMap;
import org.springframework.util.ReflectionUtils;

/**
 * Guarantee S10: compares the values of one declared type with their copies from JSON. It
 * compares field by field, because many classes have no {@code equals}, or one that looks
 * only at an id. Thread-safe.
 */
final class CopyCheck {

	private static final String CHANGED = "Jackson changes that field, or ignores it, as with @JsonIgnore or the "
			+ "access of @JsonProperty. Give it a plain type without such an annotation, or make it transient";

	private static final String UNSORTED = "JSON cannot hold the order of that collection. Use a list, or a "
			+ "SortedMap or SortedSet in natural order, or create it in the initializer of a class's field";

	private static final String CASE_SENSITIVE = "that map ignores the case of its keys, as a row from queryForMap or "
			+ "queryForList does, and its copy would not. Map the row to a record, or copy it into a LinkedHashMap";

	private final JsonMapper mapper;

	private final Place root;

	/** Whether the application changes the copies, as it does the values of a state. */
	private final boolean updated;

	private final Map<Subtype, Layout> layouts = new ConcurrentHashMap<>();

	CopyCheck(JsonMapper mapper, JavaType type, boolean updated) {
		this.mapper = mapper;
		this.root = new Place(type);
		this.updated = updated;
	}

	/**
	 * Returns the first difference, or {@code null} if the copy equals its original.
	 * @param previous the copy that an update has received and may have changed, if any
	 */
	@Nullable Difference compare(Object original, Object copy, @Nullable Object previous) {
		return new Comparison(previous).compare(original, copy, this.root);
	}

	/**
	 * Returns what a container would lose besides its elements, if nothing is known about
	 * the type that it will be read as.
	 */
	static @Nullable Difference ofContainer(Object container) {
		if (!ClassTraits.of(container.getClass()).fields().isEmpty()) {
			return Difference.of(lostFields(container));
		}
		Comparator<?> order = CollectionTraits.comparatorOf(container);
		boolean natural = order == null || order.equals(Comparator.naturalOrder());
		return (natural && !CollectionTraits.hasOwnLookup(container)) ? null : lostOrder(container);
	}

	private static Difference lostOrder(Object container) {
		return Difference.of((container instanceof LinkedCaseInsensitiveMap) ? CASE_SENSITIVE : UNSORTED);
	}

	private static String lostFields(Object container) {
		return "JSON holds only the elements of a " + container.getClass().getName() + ", and not its field '"
				+ ClassTraits.of(container.getClass()).fields().get(0).getName() + "'. Use a record that has both";
	}

	private Layout layoutOf(Subtype subtype) {
		TypeFactory types = this.mapper.getTypeFactory();
		boolean inherits = subtype.declared().hasGenericTypes()
				&& subtype.declared().isTypeOrSuperTypeOf(subtype.type());
		JavaType type = inherits ? types.constructSpecializedType(subtype.declared(), subtype.type(), true)
				: types.constructType(subtype.type());
		List<Place> places = ClassTraits.of(subtype.type())
			.fields()
			.stream()
			.map((field) -> new Place(types.resolveMemberType(field.getGenericType(),
					type.findSuperType(field.getDeclaringClass()).getBindings())))
			.toList();
		AtomicBoolean writtenAsFields = new AtomicBoolean();
		this.mapper.acceptJsonFormatVisitor(type, new JsonFormatVisitorWrapper.Base() {

			@Override
			public @Nullable JsonObjectFormatVisitor expectObjectFormat(JavaType object) {
				writtenAsFields.set(true);
				return null;
			}

		});
		return new Layout(places, writtenAsFields.get());
	}

	/**
	 * A difference between a value and its copy.
	 *
	 * @param path such as {@code .lines[].price}, without the keys of maps
	 * @param reason the cause and the remedy, which quote no value
	 */
	record Difference(String path, String reason) {

		private static Difference of(String reason) {
			return new Difference("", reason);
		}

		private Difference below(String step) {
			return new Difference(step + this.path, this.reason);
		}

	}

	private record Subtype(JavaType declared, Class<?> type) {
	}

	/**
	 * @param places one for each of the {@link ClassTraits#fields()}
	 * @param writtenAsFields false for a class with {@code @JsonValue} or a serializer
	 */
	private record Layout(List<Place> places, boolean writtenAsFields) {
	}

	/** A position in the declared type: the value itself, a field, or its elements. */
	private static final class Place {

		private final JavaType type;

		/** The places of a container's elements, or of a map's keys and values. */
		private final Map<Boolean, Place> parts = new ConcurrentHashMap<>(2);

		/**
		 * The order of a sorted collection that was here, and whose copy is not sorted.
		 */
		private volatile @Nullable Comparator<?> order;

		Place(JavaType type) {
			this.type = type;
		}

		Place keys() {
			return this.parts.computeIfAbsent(true, (key) -> orUntyped(this.type.getKeyType()));
		}

		Place content() {
			return this.parts.computeIfAbsent(false, (key) -> orUntyped(this.type.getContentType()));
		}

		private static Place orUntyped(@Nullable JavaType type) {
			return new Place((type != null) ? type : TypeFactory.unknownType());
		}

	}

	/** The comparison of one value. */
	private final class Comparison {

		/** The copy of each object so far, which also ends a cycle. */
		private @Nullable IdentityHashMap<Object, Object> copies;

		private final @Nullable Object previous;

		Comparison(@Nullable Object previous) {
			this.previous = previous;
		}

		@SuppressWarnings("ReferenceEquality")
		@Nullable Difference compare(@Nullable Object original, @Nullable Object copy, Place place) {
			if (original == copy) {
				return null;
			}
			try {
				if (original == null || copy == null) {
					return (copy != null && standsForNull(copy)) ? null : Difference.of(CHANGED);
				}
				return comparePresent(original, copy, place);
			}
			catch (RuntimeException ex) {
				// For example, Hibernate could not load a collection that Jackson
				// ignores.
				return Difference.of(CHANGED);
			}
		}

		private static boolean standsForNull(Object copy) {
			return copy.equals(Optional.empty()) || (copy instanceof JsonNode node && node.isNull())
					|| (CollectionTraits.isContainer(copy) && CollectionTraits.elementsOf(copy).isEmpty());
		}

		private @Nullable Difference comparePresent(Object original, Object copy, Place place) {
			boolean sameClass = original.getClass() == copy.getClass();
			// The declaration asks only for JSON's own types.
			if (original instanceof JsonNode || (place.type.isJavaLangObject() && (!sameClass
					|| CollectionTraits.isContainer(copy) || ClassTraits.of(copy.getClass()).opaque()))) {
				return null;
			}
			if (CollectionTraits.isContainer(original) && CollectionTraits.isContainer(copy)) {
				return compareContainers(original, copy, place);
			}
			List<?> parts = partsOf(original);
			if (parts != null) {
				List<?> copied = partsOf(copy);
				return (copied != null) ? compareElements(new ElementPairs(parts, copied), place.content())
						: Difference.of(CHANGED);
			}
			if (original instanceof Enum) {
				return Difference.of(CHANGED);
			}
			ClassTraits traits = ClassTraits.of(original.getClass());
			if (traits.opaque()) {
				return areEqual(original, copy, traits) ? null : Difference
					.of(sameClass ? CHANGED : comesBackAs(original, copy) + "Declare the field with the former type");
			}
			return sameClass ? compareObjects(original, copy, place, traits)
					: Difference.of(comesBackAs(original, copy) + "Annotate the declared type with @JsonTypeInfo");
		}

		private static String comesBackAs(Object original, Object copy) {
			return "a " + original.getClass().getName() + " would come back as a " + copy.getClass().getName() + ". ";
		}

		/** Returns what an array or a holder of the JDK contains, or else null. */
		private static @Nullable List<?> partsOf(Object value) {
			if (value instanceof Object[] all) {
				return Arrays.asList(all);
			}
			if (value instanceof Map.Entry<?, ?> entry && ClassTraits.of(value.getClass()).opaque()) {
				return Arrays.asList(entry.getKey(), entry.getValue());
			}
			if (value instanceof AtomicReference<?> reference) {
				return Collections.singletonList(reference.get());
			}
			return (value instanceof Optional<?> optional) ? optional.stream().toList() : null;
		}

		private static boolean areEqual(Object original, Object copy, ClassTraits traits) {
			if (original.getClass().isArray()) {
				return Objects.deepEquals(original, copy);
			}
			// A JSON tree has no negative zero.
			if ((original instanceof Double || original instanceof Float) && original.getClass() == copy.getClass()) {
				return original.equals(copy) || ((Number) original).doubleValue() == ((Number) copy).doubleValue();
			}
			// JPA fills a field of the type Date with a Timestamp, which equals no Date.
			if (copy.getClass() == Date.class) {
				return copy.equals(original);
			}
			// An AtomicLong has only its text to compare.
			return traits.hasEquals() ? original.equals(copy) : original.toString().equals(copy.toString());
		}

		@SuppressWarnings("ReferenceEquality")
		private @Nullable Difference compareObjects(Object original, Object copy, Place place, ClassTraits traits) {
			if (!(original instanceof Record)) {
				this.copies = (this.copies != null) ? this.copies : new IdentityHashMap<>(4);
				Object earlier = this.copies.put(original, copy);
				if (earlier != null) {
					return (earlier != copy && traits.mutable() && CopyCheck.this.updated)
							? Difference.of("the value refers to one " + original.getClass().getName()
									+ " twice, and would come back with two. Refer to it by an id, or copy it")
							: null;
				}
			}
			Layout layout = layout(original, place);
			// The other fields of a class with a format of its own may be caches.
			return (!layout.writtenAsFields() && traits.hasEquals() && original.equals(copy)) ? null
					: compareFields(original, copy, traits.fields(), layout);
		}

		private Layout layout(Object value, Place place) {
			return CopyCheck.this.layouts.computeIfAbsent(new Subtype(place.type, value.getClass()),
					CopyCheck.this::layoutOf);
		}

		private @Nullable Difference compareFields(Object original, Object copy, List<Field> fields, Layout layout) {
			for (int i = 0; i < fields.size(); i++) {
				Field field = fields.get(i);
				Difference difference = compare(ReflectionUtils.getField(field, original),
						ReflectionUtils.getField(field, copy), layout.places().get(i));
				if (difference != null) {
					return difference.below("." + field.getName());
				}
			}
			return null;
		}

		private @Nullable Difference compareContainers(Object original, Object copy, Place place) {
			List<Field> fields = ClassTraits.of(original.getClass()).fields();
			if (!fields.isEmpty() && (original.getClass() != copy.getClass()
					|| compareFields(original, copy, fields, layout(original, place)) != null)) {
				return Difference.of(lostFields(original));
			}
			if (CopyCheck.this.updated && original instanceof Set && !(copy instanceof Set)) {
				return Difference.of(comesBackAs(original, copy) + "Declare the field as a Set");
			}
			if (!keepsOrder(original, copy, place)) {
				return lostOrder(original);
			}
			ElementPairs elements = ElementPairs.of(original, copy, CopyCheck.this.mapper);
			if (!(original instanceof Map<?, ?> map && copy instanceof Map<?, ?> other)) {
				return compareElements(elements, place.content());
			}
			if (compareElements(elements, place.keys()) != null) {
				return Difference.of(elements.copies().containsAll(elements.originals()) ? UNSORTED
						: "the keys of that map would change. Use strings, or put @JsonValue on the text of a key");
			}
			return compareElements(elements.valuesIn(map, other), place.content());
		}

		private boolean keepsOrder(Object original, Object copy, Place place) {
			Comparator<?> order = CollectionTraits.comparatorOf(original);
			Comparator<?> copiedOrder = CollectionTraits.comparatorOf(copy);
			if (order != null && copiedOrder != null) {
				// Each run of an initializer creates a comparator of its own.
				return order.getClass() == copiedOrder.getClass();
			}
			if (CollectionTraits.hasOwnLookup(original)) {
				return original.getClass() == copy.getClass();
			}
			// A TreeMap in a field of the type Map comes back in its sequence, but no
			// longer sorts. That is enough for an update that creates a new one. An
			// update that adds to the copy is refused when it breaks the order.
			if (order != null) {
				place.order = order;
				return true;
			}
			Comparator<?> formerOrder = place.order;
			return formerOrder == null || !CollectionTraits.isLinked(original)
					|| CollectionTraits.isSorted(original, formerOrder)
					|| !contains(this.previous, original, Collections.newSetFromMap(new IdentityHashMap<>()));
		}

		@SuppressWarnings("ReferenceEquality")
		private static boolean contains(@Nullable Object value, Object part, Set<Object> visited) {
			if (value == null || value == part || !visited.add(value)) {
				return value == part;
			}
			Collection<?> parts = (value instanceof Map<?, ?> map) ? map.values()
					: (value instanceof Collection<?> all) ? all : partsOf(value);
			return (parts != null) ? parts.stream().anyMatch((each) -> contains(each, part, visited))
					: ClassTraits.of(value.getClass())
						.fields()
						.stream()
						.anyMatch((field) -> contains(ReflectionUtils.getField(field, value), part, visited));
		}

		private @Nullable Difference compareElements(ElementPairs elements, Place place) {
			if (elements.originals().size() != elements.copies().size()) {
				return Difference.of(CHANGED);
			}
			Iterator<?> copies = elements.copies().iterator();
			for (Object element : elements.originals()) {
				Difference difference = compare(element, copies.next(), place);
				if (difference != null) {
					return difference.below("[]");
				}
			}
			return null;
		}

	}

}
