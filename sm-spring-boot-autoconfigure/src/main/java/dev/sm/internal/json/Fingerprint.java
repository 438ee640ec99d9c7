package dev.sm.internal.json;

import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Hash of the types and contents of a value, which tells in linear time whether its
 * decoded copy differs. It does not use {@code equals}, which may compare only an id. The
 * kind and order of collections do not count.
 */
public final class Fingerprint {

	private final IdentityHashMap<Object, Long> known = new IdentityHashMap<>();

	private Fingerprint() {
	}

	public static long of(Object value) {
		return new Fingerprint().hash(value);
	}

	/** Whether a compiler or a library added a field, as Kotlin does for a lazy value. */
	static boolean isGenerated(@Nullable Member member) {
		return member instanceof Field && !member.getDeclaringClass().isRecord()
				&& (member.isSynthetic() || member.getName().lastIndexOf('$', member.getName().length() - 2) > 0);
	}

	private long hash(@Nullable Object value) {
		if (value == null) {
			return 0;
		}
		if (value instanceof Optional<?> optional) {
			return hash(optional.orElse(null));
		}
		if (value instanceof Collection<?> elements) {
			return elements.stream().mapToLong((element) -> mix(1, hash(element))).sum() + 1;
		}
		if (value instanceof Map<?, ?> map) {
			return map.entrySet().stream().mapToLong((entry) -> mix(hash(entry.getKey()), hash(entry.getValue()))).sum()
					+ 2;
		}
		if (value instanceof Object[] elements) {
			return hash(Arrays.asList(elements));
		}
		return mix(value.getClass().getName().hashCode(), content(value));
	}

	private long content(Object value) {
		if (value.getClass().isArray() || value instanceof Enum<?>) {
			return ObjectUtils.nullSafeHashCode(value);
		}
		if (isOfJdk(value.getClass())) {
			// some, such as AtomicLong and locks, have no hashCode of their own
			return (value.hashCode() != System.identityHashCode(value)) ? value.hashCode()
					: value.toString().replace(Integer.toHexString(value.hashCode()), "").hashCode();
		}
		// 0 stands for an object inside itself
		Long seen = this.known.putIfAbsent(value, 0L);
		if (seen != null) {
			return seen;
		}
		long[] hash = { 0 };
		ReflectionUtils.doWithFields(value.getClass(), (field) -> hash[0] = mix(hash[0], hash(field.get(value))),
				Fingerprint::isState);
		this.known.put(value, hash[0]);
		return hash[0];
	}

	static boolean isState(Field field) {
		return (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0 && !isGenerated(field)
				&& field.trySetAccessible();
	}

	static boolean isOfJdk(Class<?> type) {
		return type.getName().startsWith("java.") || type.getName().startsWith("sun.");
	}

	private static long mix(long one, long other) {
		long mixed = (one * 0x9E3779B97F4A7C15L + other + 1) * 0xBF58476D1CE4E5B9L;
		return mixed ^ (mixed >>> 31);
	}

}
