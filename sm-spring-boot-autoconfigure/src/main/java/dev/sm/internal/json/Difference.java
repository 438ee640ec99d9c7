package dev.sm.internal.json;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.Buffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Properties;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.Spliterator;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Search for the first part in which a copy differs from its value. It compares fields,
 * because {@code equals} may compare only an id. Its result names fields and types, and
 * never contents.
 */
public final class Difference {

	static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {

		@Override
		protected List<Field> computeValue(Class<?> type) {
			List<Field> fields = new ArrayList<>();
			ReflectionUtils.doWithFields(type, fields::add,
					(field) -> !Fingerprint.isOfJdk(field.getDeclaringClass()) && Fingerprint.isState(field));
			return fields;
		}

	};

	/**
	 * A class may keep state in fields that it inherits from the JDK, or in transient
	 * ones if it has a serial form of its own.
	 */
	private static final ClassValue<Boolean> HIDES_STATE = new ClassValue<>() {
		@Override
		protected Boolean computeValue(Class<?> type) {
			boolean serial = Stream.of(ReflectionUtils.getAllDeclaredMethods(type))
				.anyMatch((method) -> method.getName().matches("writeObject|writeExternal"));
			List<Field> hidden = new ArrayList<>();
			ReflectionUtils.doWithFields(type, hidden::add,
					(field) -> !Modifier.isStatic(field.getModifiers())
							&& (Fingerprint.isOfJdk(field.getDeclaringClass())
									|| (serial && Modifier.isTransient(field.getModifiers()))));
			return !hidden.isEmpty();
		}
	};

	/** The collections that may come back as another class. All others must not. */
	private static final Pattern PLAIN_COLLECTIONS = Pattern
		.compile("kotlin\\.|org\\.hibernate\\.|com\\.google\\..*Immutable|java\\.util\\.(concurrent\\.)?"
				+ "(Abstract|Array|Collections.(?!AsLIFO)|Concurrent|CopyOnWrite|\\w*Enum|Hash|Immutable|Linked"
				+ "|Properties|ReverseOrder|Sequenced|Stack|Tree|Vector)");

	/** The constants of a class whose other objects nobody can create. */
	private static final ClassValue<List<Object>> SINGLETONS = new ClassValue<>() {
		@Override
		protected List<Object> computeValue(Class<?> type) {
			List<Object> constants = new ArrayList<>();
			if (Stream.of(type.getDeclaredConstructors()).allMatch((each) -> Modifier.isPrivate(each.getModifiers()))) {
				ReflectionUtils.doWithFields(type, (field) -> constants.add(field.get(null)),
						(field) -> Modifier.isStatic(field.getModifiers()) && field.getType().isAssignableFrom(type)
								&& field.trySetAccessible());
			}
			return constants;
		}
	};

	private static final Set<Class<?>> warned = ConcurrentHashMap.newKeySet();

	private final IdentityHashMap<Object, Object> compared = new IdentityHashMap<>(4);

	private final BiPredicate<Object, Field> counts;

	private Difference(BiPredicate<Object, Field> counts) {
		this.counts = counts;
	}

	/**
	 * Returns a text such as {@code .items[].price changes}, or {@code null}.
	 * @param content the value, or its elements at the time when it was written
	 */
	public static @Nullable String between(Object value, Object content, @Nullable Object copy) {
		return between(value, content, copy, (owner, field) -> true);
	}

	/** Compares only the fields of an object that count. */
	public static @Nullable String between(Object value, Object content, @Nullable Object copy,
			BiPredicate<Object, Field> counts) {
		return new Difference(counts).find(value, content, copy);
	}

	private @Nullable String find(@Nullable Object value, @Nullable Object copy) {
		return find(value, value, copy);
	}

	private @Nullable String find(@Nullable Object value, @Nullable Object content, @Nullable Object copy) {
		if (value == null || copy == null) {
			return (value == null && copy == null) ? null : becomes(value, copy);
		}
		if (content instanceof Map<?, ?> map && copy instanceof Map<?, ?> other) {
			return inContainer(value, copy, inEntries(map, other));
		}
		if (content instanceof Collection<?> all && copy instanceof Collection<?> other
				&& (value instanceof Set) == (copy instanceof Set)) {
			return inContainer(value, copy, inElements(all, other));
		}
		if (value instanceof Map.Entry<?, ?> entry && copy instanceof Map.Entry<?, ?> other
				&& Fingerprint.isOfJdk(value.getClass())) {
			return inElements(Arrays.asList(entry.getKey(), entry.getValue()),
					Arrays.asList(other.getKey(), other.getValue()));
		}
		return (value.getClass() == copy.getClass()) ? inContent(value, copy) : becomes(value, copy);
	}

	private @Nullable String inContent(Object value, Object copy) {
		if (value instanceof JsonNode) {
			// a number is the same in a node of any width
			return value.toString().equals(copy.toString()) ? null : " changes";
		}
		if (value instanceof Optional<?> optional) {
			return find(optional.orElse(null), ((Optional<?>) copy).orElse(null));
		}
		if (value instanceof AtomicReference<?> reference && Fingerprint.isOfJdk(value.getClass())) {
			return find(reference.get(), ((AtomicReference<?>) copy).get());
		}
		if (value instanceof Throwable failure && (find(failure.getCause(), ((Throwable) copy).getCause()) != null
				|| find(failure.getSuppressed(), ((Throwable) copy).getSuppressed()) != null)) {
			return " changes its cause";
		}
		if (value instanceof Buffer buffer && buffer.capacity() != ((Buffer) copy).capacity()) {
			return " loses its position or its limit";
		}
		if (value instanceof Object[] elements) {
			return inElements(Arrays.asList(elements), Arrays.asList((Object[]) copy));
		}
		if (value.getClass().isArray() || value instanceof Enum<?>) {
			return Objects.deepEquals(value, copy) ? null : " changes";
		}
		if (Fingerprint.isOfJdk(value.getClass())) {
			return (value.equals(copy) || looksEqual(value, copy)) ? null : " changes";
		}
		Class<?> type = value.getClass();
		if (!type.getModule().isOpen(type.getPackageName(), Difference.class.getModule())) {
			return (value.equals(copy) && value.toString().equals(copy.toString())) ? null : " changes";
		}
		if (HIDES_STATE.get(type) && !value.equals(copy) && !value.toString().equals(copy.toString())) {
			return " loses what " + type(value) + " keeps in transient fields, or in those of the JDK";
		}
		if (SINGLETONS.get(type).contains(value) && !value.equals(copy)) {
			return " is a constant, and would become a second " + type(value) + " (use an enum or a record)";
		}
		return inFields(value, copy);
	}

	/**
	 * Some classes of the JDK, such as AtomicLong, have no equals of their own. Their
	 * text must then show their content, which that of a Random does not.
	 */
	private static boolean looksEqual(Object value, Object copy) {
		if (value instanceof Pattern pattern && pattern.flags() != ((Pattern) copy).flags()) {
			return false;
		}
		boolean shown = value.getClass() == Object.class
				|| !ObjectUtils.identityToString(value).equals(value.toString());
		return shown && value.hashCode() == System.identityHashCode(value)
				&& Fingerprint.of(value) == Fingerprint.of(copy);
	}

	@SuppressWarnings("ReferenceEquality") // an object may be inside itself
	private @Nullable String inFields(Object value, Object copy) {
		if (this.compared.put(value, copy) == copy) {
			return null;
		}
		for (Field field : FIELDS.get(value.getClass())) {
			if (!this.counts.test(value, field)) {
				continue;
			}
			String found = find(ReflectionUtils.getField(field, value), ReflectionUtils.getField(field, copy));
			if (found != null) {
				this.compared.remove(value);
				return "." + field.getName() + found;
			}
		}
		return null;
	}

	/** Compares what a container has besides its elements. */
	private @Nullable String inContainer(Object value, Object copy, @Nullable String inElements) {
		if (!isSameOrder(comparator(value), comparator(copy))) {
			return " loses its comparator";
		}
		if (capacity(value) != capacity(copy)) {
			return " loses its capacity";
		}
		if (value instanceof Properties properties
				&& !properties.keySet().containsAll(properties.stringPropertyNames())) {
			return " loses its defaults";
		}
		if ((value instanceof LinkedHashMap && copy.getClass() == HashMap.class)
				|| (value instanceof LinkedHashSet && copy.getClass() == HashSet.class)) {
			return " loses its order";
		}
		if (ordersByAccess(value) && !ordersByAccess(copy)) {
			return " loses its order by access";
		}
		if (inElements != null) {
			return inElements;
		}
		if (value.getClass() == copy.getClass()) {
			return Fingerprint.isOfJdk(value.getClass()) ? null : inFields(value, copy);
		}
		if (!isPlain(value.getClass())) {
			return becomes(value, copy);
		}
		if (((isSorted(value) && !isSorted(copy)) || (isThreadSafe(value) && !isThreadSafe(copy)))
				&& warned.add(value.getClass())) {
			LoggerFactory.getLogger(StateJson.class)
				.warn("A {} in a stored value comes back as a {}, with the same elements. If it must stay {}, declare or request it so, or copy it when you get it",
						type(value), type(copy), isSorted(value) ? "sorted" : "thread-safe");
		}
		return null;
	}

	/** The fields of the JDK's comparators are hidden: only the elements show these. */
	private boolean isSameOrder(@Nullable Comparator<?> order, @Nullable Comparator<?> copy) {
		if (copy == null && Comparator.naturalOrder().equals(order)) {
			return true;
		}
		return type(order).equals(type(copy))
				&& (order == null || copy == null || order.equals(copy) || inFields(order, copy) == null);
	}

	private static boolean isThreadSafe(Object value) {
		return type(value).startsWith("java.util.concurrent.")
				|| type(value).startsWith("java.util.Collections$Synchronized");
	}

	/** Only a trial shows it. */
	@SuppressWarnings("unchecked")
	private static boolean ordersByAccess(Object value) {
		if (value.getClass() != LinkedHashMap.class) {
			return false;
		}
		Map<Object, Object> trial = (Map<Object, Object>) ((LinkedHashMap<?, ?>) value).clone();
		trial.clear();
		List.of(1, 2, 1).forEach((key) -> trial.put(key, key));
		return trial.keySet().iterator().next().equals(2);
	}

	/** Whether a class is a plain collection, or adds nothing to one. */
	static boolean isPlain(Class<?> type) {
		return PLAIN_COLLECTIONS.matcher(type.getName()).lookingAt()
				|| (FIELDS.get(type).isEmpty() && Stream.of(type.getDeclaredMethods()).allMatch(Method::isSynthetic)
						&& !Fingerprint.isOfJdk(type) && isPlain(type.getSuperclass()));
	}

	private @Nullable String inElements(Collection<?> all, Collection<?> copy) {
		if (all.size() != copy.size()) {
			return " changes its size";
		}
		Iterator<?> others = copy.iterator();
		for (Object element : all) {
			String found = others.hasNext() ? find(element, others.next()) : " changes";
			if (found != null) {
				boolean unordered = (all instanceof Set || isSorted(all)) && !(copy instanceof SortedSet);
				return (unordered && isReordered(all, copy)) ? null : "[]" + found;
			}
		}
		return null;
	}

	private @Nullable String inEntries(Map<?, ?> map, Map<?, ?> copy) {
		if (map.size() != copy.size()) {
			return " changes its size";
		}
		Iterator<? extends Map.Entry<?, ?>> others = copy.entrySet().iterator();
		for (Map.Entry<?, ?> entry : map.entrySet()) {
			Map.Entry<?, ?> other = others.next();
			String found = find(entry.getKey(), other.getKey());
			if (found != null) {
				return (!isSorted(copy) && isReordered(pairs(map), pairs(copy))) ? null : " changes a key or a value";
			}
			found = find(entry.getValue(), other.getValue());
			if (found != null) {
				return "[]" + found;
			}
		}
		return null;
	}

	/** Finds the copy of each element among those with the same fingerprint. */
	private boolean isReordered(Collection<?> all, Collection<?> copy) {
		Map<Long, List<Object>> copies = copy.stream()
			.collect(Collectors.groupingBy(Fingerprint::of, Collectors.<Object>toList()));
		return all.stream()
			.allMatch((element) -> copies.getOrDefault(Fingerprint.of(element), List.of())
				.stream()
				.anyMatch((other) -> find(element, other) == null));
	}

	private static List<?> pairs(Map<?, ?> map) {
		return map.entrySet().stream().map((entry) -> Arrays.asList(entry.getKey(), entry.getValue())).toList();
	}

	/** Half of the maximum counts as no limit, because the size may change meanwhile. */
	private static long capacity(Object value) {
		return Math.min(Integer.MAX_VALUE / 2, (value instanceof BlockingQueue<?> queue)
				? (long) queue.size() + queue.remainingCapacity() : Long.MAX_VALUE);
	}

	private static boolean isSorted(Object value) {
		return value instanceof SortedMap || value instanceof SortedSet || value instanceof PriorityQueue
				|| value instanceof PriorityBlockingQueue;
	}

	/** The comparator of a collection or map, also behind a wrapper of the JDK. */
	private static @Nullable Comparator<?> comparator(Object value) {
		if (value instanceof SortedMap<?, ?> map) {
			return map.comparator();
		}
		if (value instanceof SortedSet<?> set) {
			return set.comparator();
		}
		// a wrapper, such as that of unmodifiableMap, passes this on
		if (Fingerprint.isOfJdk(value.getClass())
				&& ((value instanceof Map<?, ?> map) ? map.keySet() : value) instanceof Set<?> keys) {
			Spliterator<?> order = keys.spliterator();
			return order.hasCharacteristics(Spliterator.SORTED) ? order.getComparator() : null;
		}
		return (value instanceof PriorityQueue<?> queue) ? queue.comparator()
				: (value instanceof PriorityBlockingQueue<?> queue) ? queue.comparator() : null;
	}

	private static String becomes(@Nullable Object value, @Nullable Object copy) {
		return " changes from " + type(value) + " to " + type(copy);
	}

	private static String type(@Nullable Object value) {
		return (value != null) ? value.getClass().getTypeName() : "null";
	}

}
