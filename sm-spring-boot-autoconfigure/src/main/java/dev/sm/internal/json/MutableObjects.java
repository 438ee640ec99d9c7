package dev.sm.internal.json;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ReflectionUtils;

/**
 * Count of the objects in a value that are made to be changed: atomics, and those with a
 * field that is not final. Collections do not count: a {@code List} comes back as an
 * {@code ArrayList}, and code that never changes one may well share it.
 */
final class MutableObjects {

	private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>(4));

	private final Map<Class<?>, Integer> counts = new HashMap<>();

	private MutableObjects() {
	}

	/** Returns the class of an object that has become several in a copy, if any has. */
	static @Nullable Class<?> duplicated(Object value, Object copy) {
		Map<Class<?>, Integer> before = count(value);
		Map<Class<?>, Integer> after = before.isEmpty() ? before : count(copy);
		for (Map.Entry<Class<?>, Integer> each : before.entrySet()) {
			if (after.getOrDefault(each.getKey(), 0) > each.getValue()) {
				return each.getKey();
			}
		}
		return null;
	}

	private static Map<Class<?>, Integer> count(Object value) {
		MutableObjects objects = new MutableObjects();
		objects.visit(value);
		return objects.counts;
	}

	private void visit(@Nullable Object value) {
		if (value instanceof Collection<?> all) {
			all.forEach(this::visit);
		}
		else if (value instanceof Map<?, ?> map) {
			visit(map.keySet());
			visit(map.values());
		}
		else if (value instanceof Map.Entry<?, ?> entry) {
			visit(entry.getKey());
			visit(entry.getValue());
		}
		else if (value instanceof Object[] elements) {
			visit(Arrays.asList(elements));
		}
		else if (value instanceof Optional<?> optional) {
			visit(optional.orElse(null));
		}
		else if (value != null && !(value instanceof Enum<?>)) {
			visitObject(value);
		}
	}

	private void visitObject(Object value) {
		Class<?> type = value.getClass();
		boolean mutable = type.getPackageName().equals(AtomicLong.class.getPackageName());
		if ((!mutable && Fingerprint.isOfJdk(type)) || !this.seen.add(value)) {
			return;
		}
		if (value instanceof AtomicReference<?> reference) {
			visit(reference.get());
		}
		for (Field field : Difference.FIELDS.get(type)) {
			mutable = mutable || !Modifier.isFinal(field.getModifiers());
			visit(ReflectionUtils.getField(field, value));
		}
		if (mutable) {
			this.counts.merge(type, 1, Integer::sum);
		}
	}

}
