package dev.sm.internal.cache.json;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;

/**
 * Comparison of a value with its decoded copy. Values of JDK types are the same if {@code
 * equals} returns {@code true}. Other types may only compare an id, or lack {@code
 * equals}, so all their fields that are not transient must be the same.
 */
final class SameValue {

	private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {

		@Override
		protected List<Field> computeValue(Class<?> type) {
			return fieldsOf(type);
		}

	};

	/** The objects that are being compared, to stop at circular references. */
	private final Set<Object> compared = Collections.newSetFromMap(new IdentityHashMap<>());

	private @Nullable String different;

	private SameValue() {
	}

	/**
	 * Returns the first difference.
	 * @return the type, with the field if there is one, or {@code null} if there is no
	 * difference
	 */
	static @Nullable String difference(Object one, Object other) {
		SameValue comparison = new SameValue();
		return comparison.equal(one, other) ? null
				: (comparison.different != null) ? comparison.different : one.getClass().getTypeName();
	}

	private boolean equal(@Nullable Object one, @Nullable Object other) {
		if (one == null || other == null || one == other) {
			return one == other;
		}
		return !this.compared.add(one) || ended(one, parts(one, other));
	}

	private boolean ended(Object one, boolean same) {
		this.compared.remove(one);
		return same;
	}

	private boolean parts(Object one, Object other) {
		if (one instanceof Collection<?> a) {
			return other instanceof Collection<?> b && a.size() == b.size() && ownFields(one, other)
					&& (inOrder(a, b) || (one instanceof Set<?> set && inAnyOrder(set, b)));
		}
		if (one instanceof Map<?, ?> a) {
			return other instanceof Map<?, ?> b && a.size() == b.size() && ownFields(one, other)
					&& equal(a.keySet(), b.keySet())
					&& a.entrySet().stream().allMatch((entry) -> equal(entry.getValue(), b.get(entry.getKey())));
		}
		if (one.getClass() != other.getClass()) {
			return false;
		}
		if (one.getClass().isArray()) {
			return array(one, other);
		}
		if (one instanceof Optional<?> a && other instanceof Optional<?> b) {
			return equal(a.orElse(null), b.orElse(null));
		}
		if (one instanceof AtomicReference<?> a && other instanceof AtomicReference<?> b) {
			return equal(a.get(), b.get());
		}
		if (one instanceof Number || one instanceof CharSequence || one instanceof AtomicBoolean) {
			return one.equals(other) || one.toString().equals(other.toString());
		}
		// an object that only serves as a lock is as good as any other
		return one.getClass() == Object.class || (known(one.getClass()) ? one.equals(other) : whole(one, other));
	}

	/** Whether a type belongs to a platform, so that its {@code equals} is complete. */
	private static boolean known(Class<?> type) {
		return type.getName().startsWith("java.") || type.getName().startsWith("org.springframework.util.");
	}

	private boolean array(Object one, Object other) {
		int length = Array.getLength(one);
		boolean same = length == Array.getLength(other);
		for (int i = 0; same && i < length; i++) {
			same = equal(Array.get(one, i), Array.get(other, i));
		}
		return same;
	}

	private boolean inOrder(Collection<?> one, Collection<?> other) {
		Iterator<?> others = other.iterator();
		return one.stream().allMatch((element) -> equal(element, others.next()));
	}

	private boolean inAnyOrder(Set<?> one, Collection<?> other) {
		List<Object> left = new ArrayList<>(other);
		left.removeIf((element) -> isPlain(element) && one.contains(element));
		return one.stream()
			.filter((element) -> !(isPlain(element) && other.contains(element)))
			.allMatch((element) -> removeEqual(element, left));
	}

	private boolean removeEqual(@Nullable Object element, List<Object> left) {
		for (int i = 0; i < left.size(); i++) {
			if (equal(element, left.get(i))) {
				left.remove(i);
				return true;
			}
		}
		return false;
	}

	/** Whether a value has no parts, so that a set finds it. */
	private static boolean isPlain(@Nullable Object value) {
		return value instanceof String || value instanceof Number || value instanceof Enum<?> || value instanceof UUID;
	}

	private boolean field(Field field, Object one, Object other) {
		try {
			return field.trySetAccessible() && equal(field.get(one), field.get(other));
		}
		catch (IllegalAccessException ex) {
			return false;
		}
	}

	/**
	 * Without fields of its own, or with those of a JDK type, an object can only be
	 * compared by {@code equals}: it may be the only one of its type.
	 */
	private boolean whole(Object one, Object other) {
		Class<?> base = one.getClass();
		while (!known(base)) {
			base = base.getSuperclass();
		}
		boolean comparedByFields = !FIELDS.get(one.getClass()).isEmpty()
				&& (base == Object.class || base == Record.class);
		return (comparedByFields || one.equals(other)) && fields(one, other);
	}

	/** A collection that is intentionally decoded as another type has none. */
	private boolean ownFields(Object one, Object other) {
		return one.getClass() != other.getClass() || fields(one, other);
	}

	private boolean fields(Object one, Object other) {
		for (Field field : FIELDS.get(one.getClass())) {
			if (!field(field, one, other)) {
				if (this.different == null) {
					this.different = "'" + field.getName() + "' of " + field.getDeclaringClass().getTypeName();
				}
				return false;
			}
		}
		return true;
	}

	private static List<Field> fieldsOf(Class<?> whole) {
		List<Field> fields = new ArrayList<>();
		for (Class<?> type = whole; type != null && !known(type); type = type.getSuperclass()) {
			for (Field field : type.getDeclaredFields()) {
				// Kotlin's delegates are created again, and the properties have their
				// values
				if (!Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers())
						&& !field.getName().endsWith("$delegate")) {
					fields.add(field);
				}
			}
		}
		return List.copyOf(fields);
	}

}
