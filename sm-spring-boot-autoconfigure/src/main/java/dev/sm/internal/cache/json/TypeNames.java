package dev.sm.internal.cache.json;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.PriorityBlockingQueue;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DatabindContext;
import tools.jackson.databind.DefaultTyping;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.exc.InvalidTypeIdException;
import tools.jackson.databind.jsontype.NamedType;
import tools.jackson.databind.jsontype.PolymorphicTypeValidator;
import tools.jackson.databind.jsontype.TypeIdResolver;
import tools.jackson.databind.jsontype.impl.ClassNameIdResolver;
import tools.jackson.databind.jsontype.impl.DefaultTypeResolverBuilder;

/**
 * Resolver of type names in typed JSON. It rejects types when they are written if they
 * could not be read.
 */
@SuppressWarnings("serial")
final class TypeNames extends ClassNameIdResolver {

	private final TrustedTypes trusted;

	private TypeNames(JavaType base, Collection<NamedType> subtypes, TrustedTypes trusted) {
		super(base, subtypes, trusted);
		this.trusted = trusted;
	}

	static DefaultTypeResolverBuilder where(TrustedTypes trusted) {
		return new DefaultTypeResolverBuilder(trusted, DefaultTyping.NON_FINAL, JsonTypeInfo.As.WRAPPER_ARRAY) {

			@Override
			protected TypeIdResolver idResolver(DatabindContext context, JavaType base,
					PolymorphicTypeValidator validator, Collection<NamedType> subtypes, boolean write, boolean read) {
				return new TypeNames(base, subtypes, trusted);
			}

		};
	}

	@Override
	public String idFromValue(DatabindContext context, Object value) {
		return idFromValueAndType(context, value, value.getClass());
	}

	@Override
	public String idFromValueAndType(DatabindContext context, Object value, Class<?> type) {
		if (value instanceof EnumMap<?, ?> map) {
			return EnumMap.class.getName() + "<" + keyType(map) + "," + Object.class.getName() + ">";
		}
		if (value instanceof EnumSet<?> set && set.isEmpty()) {
			return super.idFromValueAndType(context, EnumSet.complementOf(set), type);
		}
		Comparator<?> order = order(value);
		if (order != null && order != Comparator.naturalOrder()) {
			throw refused(type, "has a comparator, which would be lost: return a LinkedHashMap, a"
					+ " LinkedHashSet or a list in that order");
		}
		Class<?> written = publicType(value, type);
		if (!this.trusted.trusted(written)) {
			throw refused(written, written.getName().startsWith("java.")
					? "cannot be cached: return a record, a list or a map with its relevant data"
					: "is not trusted: its package must be a trusted one. Add it to 'sm.cache.spring.trusted-packages'");
		}
		return super.idFromValueAndType(context, value, written);
	}

	private static @Nullable Comparator<?> order(Object value) {
		if (value instanceof PriorityQueue<?> queue) {
			return queue.comparator();
		}
		if (value instanceof PriorityBlockingQueue<?> queue) {
			return queue.comparator();
		}
		return (value instanceof SortedMap<?, ?> map) ? map.comparator()
				: (value instanceof SortedSet<?> set) ? set.comparator() : null;
	}

	private RefusedTypeException refused(Class<?> type, String reason) {
		return new RefusedTypeException("type '" + type.getTypeName() + "' " + reason, this._baseType,
				type.getTypeName());
	}

	/**
	 * Returns the name of the keys' type. An empty map only reveals it in the exception
	 * for a key of another enum.
	 */
	private static String keyType(EnumMap<?, ?> map) {
		if (!map.isEmpty()) {
			return map.keySet().iterator().next().getDeclaringClass().getName();
		}
		try {
			@SuppressWarnings("unchecked")
			EnumMap<Probe, Object> copy = (EnumMap<Probe, Object>) map.clone();
			copy.put(Probe.KEY, "");
			return Probe.class.getName();
		}
		catch (ClassCastException ex) {
			String message = String.valueOf(ex.getMessage());
			return message.substring(message.lastIndexOf(' ') + 1);
		}
	}

	/** Internal types of libraries, such as views, are written as public collections. */
	private static Class<?> publicType(Object value, Class<?> type) {
		if (!isHidden(type) || type.isEnum() || value instanceof EnumSet<?>) {
			return type;
		}
		if (value instanceof Map<?, ?>) {
			return (value instanceof SortedMap<?, ?>) ? TreeMap.class : LinkedHashMap.class;
		}
		if (value instanceof Set<?>) {
			return (value instanceof SortedSet<?>) ? TreeSet.class : LinkedHashSet.class;
		}
		return (value instanceof Collection<?>)
				? (value instanceof Queue<?> && !(value instanceof List<?>)) ? LinkedList.class : ArrayList.class
				: type;
	}

	private static boolean isHidden(Class<?> type) {
		String name = type.getName();
		if (name.startsWith("org.hibernate.collection.") || name.startsWith("kotlin.collections.builders.")) {
			return true;
		}
		return (name.startsWith("java.util.") || name.startsWith("kotlin.collections.")) && !constructable(type)
				&& !BlockingQueue.class.isAssignableFrom(type);
	}

	private static boolean constructable(Class<?> type) {
		try {
			return java.lang.reflect.Modifier.isPublic(type.getModifiers()) && type.getConstructor() != null;
		}
		catch (NoSuchMethodException ex) {
			return false;
		}
	}

	/** Thrown when a type cannot be written; the message contains the reason. */
	static final class RefusedTypeException extends InvalidTypeIdException {

		private RefusedTypeException(String message, JavaType base, String name) {
			super(null, message, base, name);
		}

	}

	/** Enum whose constant is a key of no application's map. */
	private enum Probe {

		KEY

	}

}
