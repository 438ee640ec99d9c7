package dev.sm.internal.json;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the fields in which a copy differs from its original. What is not equal is
 * compared by its content, because arrays and many classes have no {@code equals}. Not
 * thread-safe.
 */
final class Differences {

	/** Hibernate's test for lazy values, or {@code null} without Hibernate. */
	private static final @Nullable Method IS_INITIALIZED = ClassUtils.isPresent("org.hibernate.Hibernate", null)
			? ClassUtils.getStaticMethod(ClassUtils.resolveClassName("org.hibernate.Hibernate", null), "isInitialized",
					Object.class)
			: null;

	private final Set<String> paths = new TreeSet<>();

	/** Ends the cycles that Jackson's annotations allow. */
	private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>(2));

	private final boolean deep;

	private Differences(boolean deep) {
		this.deep = deep;
	}

	/**
	 * Returns paths such as {@code .lines[].price}, which have no keys of maps.
	 * @param deep whether to compare the content of equal objects too. That is slower,
	 * but finds what an {@code equals} by id hides
	 */
	static Set<String> between(Object original, Object copy, boolean deep) {
		Differences differences = new Differences(deep);
		differences.compare(original, copy, "");
		return differences.paths;
	}

	/**
	 * A field that Jackson ignores may be lazy. Reading it would run a query, or throw
	 * and so fail a call that has committed. What cannot be read counts as different.
	 */
	private void compare(@Nullable Object original, @Nullable Object copy, String path) {
		try {
			if (isLoaded(original)) {
				compareLoaded(original, copy, path);
			}
			else {
				this.paths.add(path);
			}
		}
		catch (RuntimeException ex) {
			this.paths.add(path);
		}
	}

	private static boolean isLoaded(@Nullable Object value) {
		return IS_INITIALIZED == null || value == null
				|| Boolean.TRUE.equals(ReflectionUtils.invokeMethod(IS_INITIALIZED, null, value));
	}

	private void compareLoaded(@Nullable Object original, @Nullable Object copy, String path) {
		if (Objects.deepEquals(original, copy) && !(this.deep && haveComparableParts(original, copy))) {
			return;
		}
		List<?> elements = elementsOf(original);
		List<?> copies = elementsOf(copy);
		if (elements != null && copies != null && elements.size() == copies.size()) {
			for (int i = 0; i < copies.size(); i++) {
				compare(elements.get(i), copies.get(i), path + "[]");
			}
		}
		else if (original instanceof Map<?, ?> map && copy instanceof Map<?, ?> other
				&& map.keySet().equals(other.keySet())) {
			map.forEach((key, value) -> compare(value, other.get(key), path + "[]"));
		}
		else if (original == null || copy == null || original.getClass() != copy.getClass() || elements != null) {
			this.paths.add(path);
		}
		else if (isOpaque(original)) {
			if (!original.toString().equals(copy.toString())) {
				this.paths.add(path);
			}
		}
		else if (this.visited.add(original)) {
			ReflectionUtils.doWithFields(original.getClass(),
					(field) -> compare(field.get(original), field.get(copy), path + "." + field.getName()),
					(field) -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
							&& field.trySetAccessible());
		}
	}

	/**
	 * Whether the parts of two equal objects can be paired. Those of sets cannot, because
	 * their order may differ.
	 */
	private static boolean haveComparableParts(@Nullable Object original, @Nullable Object copy) {
		if (original instanceof Collection) {
			return original instanceof List;
		}
		return original instanceof Map || original instanceof Optional || original instanceof Object[]
				|| (original != null && copy != null && original != copy && original.getClass() == copy.getClass()
						&& !isOpaque(original));
	}

	/**
	 * The JDK hides its fields, so an {@code AtomicLong} has only its text to compare.
	 */
	private static boolean isOpaque(Object value) {
		return value.getClass().getName().startsWith("java.") || value.getClass().isArray() || value instanceof Enum;
	}

	private static @Nullable List<?> elementsOf(@Nullable Object value) {
		if (value instanceof Collection<?> all) {
			return new ArrayList<>(all);
		}
		if (value instanceof Object[] all) {
			return Arrays.asList(all);
		}
		return (value instanceof Optional<?> optional) ? optional.stream().toList() : null;
	}

}
