package dev.sm.internal.json;

import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TimeZone;
import java.util.function.Function;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import org.springframework.util.ReflectionUtils;

/**
 * Inference of the type that objects have in common. Type arguments are erased, so it
 * takes them from the parts that they stand for.
 */
public final class RuntimeTypes {

	/** Implementations of these are hidden in the JDK, or all have the same JSON. */
	private static final List<Class<?>> ABSTRACT_TYPES = List.of(SortedMap.class, SortedSet.class, Map.class, Set.class,
			List.class, Collection.class, Map.Entry.class, ZoneId.class, TimeZone.class, Charset.class, Path.class,
			InetAddress.class, ByteBuffer.class);

	private static final ClassValue<Class<?>> DECLARED = new ClassValue<>() {
		@Override
		protected Class<?> computeValue(Class<?> type) {
			// a reader will not request a generic collection by its class
			boolean hidden = Fingerprint.isOfJdk(type) || Difference.isPlain(type)
					|| (type.getTypeParameters().length > 0 && !Map.Entry.class.isAssignableFrom(type));
			return ABSTRACT_TYPES.stream()
				.filter((each) -> hidden && each.isAssignableFrom(type))
				.findFirst()
				.orElse(type);
		}
	};

	/** Ends the inference for an object that is its own type argument. */
	private static final int MAX_DEPTH = 20;

	private final Set<Object> path = Collections.newSetFromMap(new IdentityHashMap<>());

	private RuntimeTypes() {
	}

	public static Type of(Object value) {
		Class<?> type = classOf(value);
		return (type.getTypeParameters().length == 0) ? type
				: new RuntimeTypes().infer(List.of(value), Object.class, 0).getType();
	}

	/** Returns the nearest class of all values, or an interface that has type ids. */
	private static Optional<Class<?>> commonClass(List<?> values) {
		List<Class<?>> classes = values.stream()
			.filter(Objects::nonNull)
			.<Class<?>>map(RuntimeTypes::classOf)
			.distinct()
			.toList();
		if (classes.size() <= 1) {
			return classes.stream().findFirst();
		}
		Class<?> first = classes.get(0);
		return Stream
			.of(MergedAnnotations.from(first, SearchStrategy.TYPE_HIERARCHY)
				.stream(JsonTypeInfo.class)
				.<Class<?>>map((ids) -> (Class<?>) ids.getSource()),
					Stream.<Class<?>>iterate(first, (type) -> !Fingerprint.isOfJdk(type), Class::getSuperclass),
					ABSTRACT_TYPES.stream())
			.flatMap(Function.identity())
			.filter((type) -> classes.stream().allMatch(type::isAssignableFrom))
			.findFirst();
	}

	private static Class<?> classOf(Object value) {
		if (value instanceof OnlyType known) {
			return known.type();
		}
		return (value instanceof Enum<?> constant) ? constant.getDeclaringClass() : DECLARED.get(value.getClass());
	}

	private ResolvableType infer(List<?> values, Class<?> bound, int depth) {
		Class<?> type = commonClass(values).filter(bound::isAssignableFrom)
			.orElse((bound == Enum.class) ? Object.class : bound);
		if (type.getTypeParameters().length == 0 || values.isEmpty() || depth == MAX_DEPTH) {
			return ResolvableType.forClass(type);
		}
		MultiValueMap<Type, Object> parts = new LinkedMultiValueMap<>();
		values.forEach((value) -> collectParts(type, value, parts));
		return ResolvableType.forClassWithGenerics(type,
				Stream.of(type.getTypeParameters())
					.map((variable) -> infer(parts.getOrDefault(variable, List.of()),
							ResolvableType.forType(variable).toClass(), depth + 1))
					.toArray(ResolvableType[]::new));
	}

	/** Adds what each type variable of a class stands for in a value. */
	private void collectParts(Class<?> type, Object value, MultiValueMap<Type, Object> parts) {
		if (!type.isInstance(value)) {
			return;
		}
		if (Fingerprint.isOfJdk(type)) {
			Type[] variables = type.getTypeParameters();
			List<List<?>> contents = contents(value);
			for (int i = 0; i < Math.min(variables.length, contents.size()); i++) {
				for (Object part : contents.get(i)) {
					collect(variables[i], part, parts);
				}
			}
		}
		else if (this.path.add(value)) {
			collectInherited(type, value, parts);
			if (value.getClass() != type) {
				collectOfSubtype(type, value, parts);
			}
			this.path.remove(value);
		}
	}

	private void collectInherited(Class<?> type, Object value, MultiValueMap<Type, Object> parts) {
		collectDeclared(type, value, parts);
		if (type.getGenericSuperclass() instanceof ParameterizedType parent) {
			MultiValueMap<Type, Object> inner = new LinkedMultiValueMap<>();
			collectInherited(type.getSuperclass(), value, inner);
			collectArguments(parent, inner, parts);
		}
	}

	/** A subtype passes a variable of its own to the type, or a class. */
	private void collectOfSubtype(Class<?> type, Object value, MultiValueMap<Type, Object> parts) {
		MultiValueMap<Type, Object> inner = new LinkedMultiValueMap<>();
		collectDeclared(value.getClass(), value, inner);
		ResolvableType[] arguments = ResolvableType.forClass(type, value.getClass()).getGenerics();
		for (int i = 0; i < arguments.length; i++) {
			Type argument = arguments[i].getType();
			parts.addAll(type.getTypeParameters()[i], (argument instanceof Class<?> fixed)
					? List.of(new OnlyType(fixed)) : inner.getOrDefault(argument, List.of()));
		}
	}

	private void collectDeclared(Class<?> type, Object value, MultiValueMap<Type, Object> parts) {
		Difference.FIELDS.get(type)
			.stream()
			.filter((field) -> field.getDeclaringClass() == type)
			.forEach((field) -> collect(field.getGenericType(), ReflectionUtils.getField(field, value), parts));
	}

	private void collectArguments(ParameterizedType generic, MultiValueMap<Type, Object> inner,
			MultiValueMap<Type, Object> parts) {
		Type[] variables = ((Class<?>) generic.getRawType()).getTypeParameters();
		for (int i = 0; i < variables.length; i++) {
			Type argument = generic.getActualTypeArguments()[i];
			inner.getOrDefault(variables[i], List.of()).forEach((part) -> collect(argument, part, parts));
		}
	}

	private void collect(Type declared, @Nullable Object value, MultiValueMap<Type, Object> parts) {
		if (value == null) {
			return;
		}
		if (declared instanceof TypeVariable) {
			parts.add(declared, value);
		}
		else if (declared instanceof WildcardType wildcard) {
			collect(wildcard.getUpperBounds()[0], value, parts);
		}
		else if (declared instanceof GenericArrayType array && value instanceof Object[] elements) {
			if (elements.length == 0) {
				parts.add(array.getGenericComponentType(), new OnlyType(value.getClass().getComponentType()));
			}
			Stream.of(elements).forEach((element) -> collect(array.getGenericComponentType(), element, parts));
		}
		else if (declared instanceof ParameterizedType generic && generic.getRawType() instanceof Class<?> raw) {
			MultiValueMap<Type, Object> inner = new LinkedMultiValueMap<>();
			collectParts(raw, value, inner);
			collectArguments(generic, inner, parts);
		}
	}

	/** Returns the parts of a container, for each of its type variables. */
	private static List<List<?>> contents(Object value) {
		if (value instanceof Map<?, ?> map) {
			return List.of(new ArrayList<>(map.keySet()), new ArrayList<>(map.values()));
		}
		if (value instanceof Map.Entry<?, ?> entry) {
			return List.of(Collections.singletonList(entry.getKey()), Collections.singletonList(entry.getValue()));
		}
		if (value instanceof Optional<?> optional) {
			return List.of(optional.stream().toList());
		}

		return (value instanceof Collection<?> elements) ? List.of(new ArrayList<>(elements)) : List.of();
	}

	/** Part of which only the class is known, as for an empty array. */
	private record OnlyType(Class<?> type) {
	}

}
