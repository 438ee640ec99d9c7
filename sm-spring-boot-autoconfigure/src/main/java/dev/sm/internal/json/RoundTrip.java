package dev.sm.internal.json;

import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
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

import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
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

	private final BiFunction<Object, Type, Object> copier;

	private final BiPredicate<Object, Field> stored;

	private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>(4));

	/**
	 * Creates a search.
	 * @param copier writes an object and reads it as a type
	 * @param stored whether a field of an object is meant to come back
	 */
	public RoundTrip(BiFunction<Object, Type, Object> copier, BiPredicate<Object, Field> stored) {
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
		if (value instanceof Collection || value instanceof Map) {
			if (Difference.isPlain(value.getClass())) {
				return inContainer(value);
			}
			if (value.getClass().getTypeParameters().length > 0) {
				return " is a " + value.getClass().getName() + ", and would become a plain collection or map";
			}
		}
		return inObject(value);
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
	private @Nullable String inObject(Object value) {
		TypeVariable<?>[] variables = value.getClass().getTypeParameters();
		List<Field> untyped = (variables.length == 0) ? List.of()
				: Difference.FIELDS.get(value.getClass())
					.stream()
					.filter((field) -> hasVariable(field.getGenericType()) && this.stored.test(value, field))
					.toList();
		for (Field field : untyped) {
			String found = difference(ReflectionUtils.getField(field, value));
			if (found != null) {
				return "." + field.getName() + found;
			}
		}
		Type type = untyped.isEmpty() ? publicType(value) : ResolvableType
			.forClassWithGenerics(value.getClass(),
					Stream.of(variables).map((variable) -> argument(variable, value, untyped)).toArray(Class<?>[]::new))
			.getType();
		return new Difference(
				(owner, field) -> this.stored.test(owner, field) && !(owner == value && untyped.contains(field)))
			.find(value, this.copier.apply(value, type));
	}

	private static boolean hasVariable(Type type) {
		if (type instanceof ParameterizedType generic) {
			return Stream.of(generic.getActualTypeArguments()).anyMatch(RoundTrip::hasVariable);
		}
		return (type instanceof WildcardType wildcard) ? hasVariable(wildcard.getUpperBounds()[0])
				: !(type instanceof Class);
	}

	/** A bound may be abstract. Then the class of the parts stands in for it. */
	private static Class<?> argument(TypeVariable<?> variable, Object value, List<Field> fields) {
		Class<?> bound = ResolvableType.forType(variable).toClass();
		if (bound == Object.class) {
			return bound;
		}
		List<Class<?>> found = fields.stream()
			.filter((field) -> !(field.getGenericType() instanceof TypeVariable<?> other) || other.equals(variable)
					|| field.getDeclaringClass() != value.getClass())
			.flatMap((field) -> leaves(ReflectionUtils.getField(field, value)))
			.filter(bound::isInstance)
			.<Class<?>>map(RoundTrip::publicType)
			.distinct()
			.toList();
		return (found.size() == 1) ? found.get(0) : bound;
	}

	private static Stream<?> leaves(@Nullable Object part) {
		Object content = (part instanceof Map<?, ?> map) ? map.values() : ObjectUtils.unwrapOptional(part);
		return (content instanceof Collection<?> all) ? all.stream().flatMap(RoundTrip::leaves)
				: Stream.ofNullable(content);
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
