package dev.sm.internal.json;

import java.lang.reflect.Field;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TimeZone;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Search for a part of a value that changes when it is written and read as its own class.
 * Type arguments are unknown, so each part that they stand for makes a trip of its own.
 * Use an instance for one value.
 */
public final class RoundTrip {

	/** The JDK has hidden subclasses of these. */
	private static final List<Class<?>> ABSTRACT_TYPES = List.of(ZoneId.class, TimeZone.class, Charset.class,
			Path.class, InetAddress.class, ByteBuffer.class);

	private final BiFunction<Object, Class<?>, Object> copier;

	private final BiPredicate<Object, Field> stored;

	private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>(4));

	/**
	 * Creates a search.
	 * @param copier writes an object and reads it as a class
	 * @param stored whether a field of an object is meant to come back
	 */
	public RoundTrip(BiFunction<Object, Class<?>, Object> copier, BiPredicate<Object, Field> stored) {
		this.copier = copier;
		this.stored = stored;
	}

	/** Returns a text as {@link Difference#between} does. */
	public @Nullable String difference(@Nullable Object value) {
		if (value == null || value instanceof String || ClassUtils.isPrimitiveWrapper(value.getClass())
				|| !this.seen.add(value)) {
			return null;
		}
		if (value instanceof Optional<?> optional) {
			return difference(optional.orElse(null));
		}
		if (value instanceof Map.Entry<?, ?> entry && Fingerprint.isOfJdk(value.getClass())) {
			return inEach(entry.getKey(), entry.getValue());
		}
		if (value.getClass() == Object[].class) {
			return inEach((Object[]) value);
		}
		boolean generic = value.getClass().getTypeParameters().length > 0;
		if (value instanceof Collection || value instanceof Map) {
			if (Difference.isPlain(value.getClass())) {
				return inContainer(value);
			}
			if (generic) {
				return " is a " + value.getClass().getName() + ", and would become a plain collection or map";
			}
		}
		return inObject(value, generic);
	}

	private @Nullable String inContainer(Object value) {
		String found = new Difference(this.stored).inSettings(value, List.of());
		if (found != null) {
			return found;
		}
		return (value instanceof Map<?, ?> map)
				? inEach(Stream.of(map.keySet().toArray(), map.values().toArray()).flatMap(Stream::of).toArray())
				: inEach(((Collection<?>) value).toArray());
	}

	private @Nullable String inEach(@Nullable Object... parts) {
		return Stream.of(parts)
			.map(this::difference)
			.filter(Objects::nonNull)
			.findFirst()
			.map("[]"::concat)
			.orElse(null);
	}

	@SuppressWarnings("ReferenceEquality") // only the outermost object lacks its type
											// arguments
	private @Nullable String inObject(Object value, boolean generic) {
		List<Field> untyped = !generic ? List.of()
				: Difference.FIELDS.get(value.getClass())
					.stream()
					.filter((field) -> !(field.getGenericType() instanceof Class) && this.stored.test(value, field))
					.toList();
		for (Field field : untyped) {
			String found = difference(ReflectionUtils.getField(field, value));
			if (found != null) {
				return "." + field.getName() + found;
			}
		}
		return new Difference(
				(owner, field) -> this.stored.test(owner, field) && !(owner == value && untyped.contains(field)))
			.find(value, this.copier.apply(value, publicType(value)));
	}

	private static Class<?> publicType(Object value) {
		for (Class<?> type : ABSTRACT_TYPES) {
			if (type.isInstance(value)) {
				return type;
			}
		}
		return (value instanceof Enum<?> constant) ? constant.getDeclaringClass() : value.getClass();
	}

}
