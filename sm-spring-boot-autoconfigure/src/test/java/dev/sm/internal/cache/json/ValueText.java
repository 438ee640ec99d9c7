package dev.sm.internal.cache.json;

import java.lang.reflect.Array;
import java.sql.Timestamp;
import java.util.Collection;
import java.util.Date;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ReflectionUtils;

/**
 * All that there is to see of a value, in words: two values with one text are the same.
 */
final class ValueText {

	private ValueText() {
	}

	static String of(@Nullable Object value) {
		if (value == null) {
			return "null";
		}
		if (value instanceof Set<?> set) {
			return set.stream().map(ValueText::of).sorted().collect(Collectors.joining(", ", "set(", ")"));
		}
		if (value instanceof Collection<?> list) {
			return list.stream().map(ValueText::of).collect(Collectors.joining(", ", "list(", ")"));
		}
		if (value instanceof Map<?, ?> map) {
			return map.entrySet()
				.stream()
				.map((entry) -> of(entry.getKey()) + "=" + of(entry.getValue()))
				.sorted()
				.collect(Collectors.joining(", ", "map(", ")"));
		}
		if (value instanceof Optional<?> optional) {
			return "optional(" + of(optional.orElse(null)) + ")";
		}
		String type = (value instanceof Enum<?> constant) ? constant.getDeclaringClass().getSimpleName()
				: value.getClass().getSimpleName();
		if (value.getClass().isArray()) {
			return IntStream.range(0, Array.getLength(value))
				.mapToObj((i) -> of(Array.get(value, i)))
				.collect(Collectors.joining(", ", type + "(", ")"));
		}
		if (value instanceof Date date) {
			return type + ":" + date.getTime() + ((date instanceof Timestamp time) ? "." + time.getNanos() : "");
		}
		if (value instanceof Enum<?> constant) {
			return type + ":" + constant.name();
		}
		return value.getClass().getName().startsWith("java.") ? type + ":" + value : type + fields(value);
	}

	private static String fields(Object value) {
		StringBuilder text = new StringBuilder();
		ReflectionUtils.doWithFields(value.getClass(), (field) -> {
			field.setAccessible(true);
			text.append('.').append(field.getName()).append('(').append(of(field.get(value))).append(')');
		}, (field) -> !java.lang.reflect.Modifier.isStatic(field.getModifiers()));
		return text.toString();
	}

}
