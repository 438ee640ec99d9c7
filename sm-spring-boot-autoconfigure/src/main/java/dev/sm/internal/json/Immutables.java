package dev.sm.internal.json;

import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Collection;
import java.util.Currency;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Test for values that nobody can change, so that all may share them. */
public final class Immutables {

	private static final Set<Class<?>> PLAIN = Set.of(String.class, BigDecimal.class, BigInteger.class, UUID.class,
			Currency.class);

	private Immutables() {
	}

	/** Returns {@code false} if it is not certain. */
	public static boolean isImmutable(@Nullable Object value) {
		if (value == null || value instanceof Enum<?>) {
			return true;
		}
		Class<?> type = value.getClass();
		if (type.isRecord() && !Fingerprint.isOfJdk(type)) {
			for (Field field : Difference.FIELDS.get(type)) {
				if (!isImmutable(ReflectionUtils.getField(field, value))) {
					return false;
				}
			}
			return true;
		}
		// those of List.of and the like; an unmodifiable view changes with its source
		if (type.getName().startsWith("java.util.ImmutableCollections$")) {
			return (value instanceof Map<?, ?> map) ? areImmutable(map.keySet()) && areImmutable(map.values())
					: value instanceof Collection<?> all && areImmutable(all);
		}
		return ClassUtils.isPrimitiveWrapper(type) || PLAIN.contains(type) || type.getPackageName().equals("java.time");
	}

	private static boolean areImmutable(Collection<?> all) {
		return all.stream().allMatch(Immutables::isImmutable);
	}

}
