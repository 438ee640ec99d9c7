package dev.sm.internal.state;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Collection;
import java.util.Currency;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Test for values that nobody can change, so that all may share them. */
final class Immutables {

	private static final Set<Class<?>> PLAIN = Set.of(String.class, BigDecimal.class, BigInteger.class, UUID.class,
			Currency.class);

	private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
		@Override
		protected List<Field> computeValue(Class<?> type) {
			return Stream.of(type.getDeclaredFields())
				.filter((field) -> !Modifier.isStatic(field.getModifiers()))
				.toList();
		}
	};

	private Immutables() {
	}

	/** Returns {@code false} if it is not certain. */
	static boolean isImmutable(@Nullable Object value) {
		if (value == null || value instanceof Enum<?>) {
			return true;
		}
		Class<?> type = value.getClass();
		if (type.isRecord()) {
			return FIELDS.get(type)
				.stream()
				.allMatch((field) -> field.trySetAccessible() && isImmutable(ReflectionUtils.getField(field, value)));
		}
		// those of List.of and the like; an unmodifiable view changes with its source
		if (type.getName().startsWith("java.util.ImmutableCollections$")) {
			if (value instanceof Map<?, ?> map) {
				return areImmutable(map.keySet()) && areImmutable(map.values());
			}
			return value instanceof Collection<?> all && areImmutable(all);
		}
		return ClassUtils.isPrimitiveWrapper(type) || PLAIN.contains(type) || type.getPackageName().equals("java.time");
	}

	private static boolean areImmutable(Collection<?> all) {
		return all.stream().allMatch(Immutables::isImmutable);
	}

}
