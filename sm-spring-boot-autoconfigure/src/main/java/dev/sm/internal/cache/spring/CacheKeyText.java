package dev.sm.internal.cache.spring;

import java.io.File;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Currency;
import java.util.Date;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ReflectionUtils;

/**
 * Converter of cache keys of any type into unique texts. A string remains as it is; all
 * others become {@code (Type)value}, with all their parts.
 */
final class CacheKeyText {

	private static final Pattern PLAIN = Pattern.compile("[\\p{Alnum}_.:+@-]+");

	/** JDK types whose {@code toString} is complete. */
	private static final List<Class<?>> VALUES = List.of(Number.class, CharSequence.class, Boolean.class,
			Character.class, UUID.class, Locale.class, Currency.class, URI.class, File.class, Path.class, Class.class,
			Charset.class);

	private static final Field PARAMETERS = parameters();

	/**
	 * The objects that contain the current part, to detect a key that contains itself.
	 */
	private final Set<Object> around = Collections.newSetFromMap(new IdentityHashMap<>());

	private final String cache;

	private CacheKeyText(String cache) {
		this.cache = cache;
	}

	private static Field parameters() {
		Field field = ReflectionUtils.findField(SimpleKey.class, null, Object[].class);
		if (field == null) {
			throw new IllegalStateException(
					"Spring's SimpleKey has no parameters: this version of Spring is not supported");
		}
		ReflectionUtils.makeAccessible(field);
		return field;
	}

	/**
	 * Returns the text of a key.
	 * @throws IllegalArgumentException if a part of the key has no unique text
	 */
	static String of(String cache, @Nullable Object key) {
		if (key instanceof String text) {
			return text.startsWith("(") ? "(String)" + text : text;
		}
		return new CacheKeyText(cache).typed(key);
	}

	private String part(@Nullable Object part) {
		return (part instanceof String text) ? quoted(text) : typed(part);
	}

	private static String quoted(String text) {
		return PLAIN.matcher(text).matches() ? text : '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
	}

	private String typed(@Nullable Object key) {
		if (key == null) {
			return "(null)";
		}
		String value = value(key);
		if (value != null) {
			return "(" + name(key) + ")" + quoted(value);
		}
		if (!this.around.add(key)) {
			throw refused(key, "contains itself");
		}
		String text = "(" + name(key) + ")" + parts(key);
		this.around.remove(key);
		return text;
	}

	/** Collections and maps that are equal get the same name, and so the same text. */
	private static String name(Object key) {
		if (key instanceof Collection<?>) {
			return (key instanceof List<?>) ? "List" : (key instanceof Set<?>) ? "Set" : "Collection";
		}
		if (key instanceof Map<?, ?> || key instanceof Map.Entry<?, ?>) {
			return (key instanceof Map<?, ?>) ? "Map" : "Entry";
		}
		if (key instanceof Object[]) {
			return "Object[]";
		}
		Class<?> type = (key instanceof Enum<?> constant) ? constant.getDeclaringClass() : key.getClass();
		String name = type.getTypeName();
		return (type.getPackageName().startsWith("java.") || key instanceof SimpleKey)
				? name.substring(name.lastIndexOf('.') + 1) : name;
	}

	@SuppressWarnings("JavaUtilDate") // applications may use a Date as a key
	private static @Nullable String value(Object key) {
		if (key instanceof Enum<?> constant) {
			return constant.name();
		}
		if (!key.getClass().getPackageName().startsWith("java.") && !(key instanceof Path)) {
			return null;
		}
		if (key instanceof Date date) {
			return ((date instanceof Timestamp time) ? time.toInstant() : Instant.ofEpochMilli(date.getTime()))
				.toString();
		}
		boolean known = key.getClass().getPackageName().startsWith("java.time")
				|| VALUES.stream().anyMatch((type) -> type.isInstance(key));
		return known ? key.toString() : null;
	}

	private String parts(Object key) {
		if (key instanceof SimpleKey) {
			return parts(Objects.requireNonNull(ReflectionUtils.getField(PARAMETERS, key)));
		}
		if (key instanceof Collection<?> parts) {
			return joined(parts.stream().map(this::part), key instanceof Set<?>);
		}
		if (key instanceof Map<?, ?> parts) {
			return joined(parts.entrySet().stream().map(this::entry), true);
		}
		if (key.getClass().isArray()) {
			return joined(IntStream.range(0, Array.getLength(key)).mapToObj((i) -> part(Array.get(key, i))), false);
		}
		if (key instanceof Map.Entry<?, ?> entry) {
			return entry(entry);
		}
		if (key instanceof Optional<?> optional) {
			return joined(Stream.of(part(optional.orElse(null))), false);
		}
		return joined(fields(key), false);
	}

	private String entry(Map.Entry<?, ?> entry) {
		return part(entry.getKey()) + "=" + part(entry.getValue());
	}

	private static String joined(Stream<String> parts, boolean anyOrder) {
		return (anyOrder ? parts.sorted() : parts).collect(Collectors.joining(",", "[", "]"));
	}

	/** The {@code toString} of a class may be incomplete, so every field counts. */
	private Stream<String> fields(Object key) {
		Method text = ReflectionUtils.findMethod(key.getClass(), "toString");
		if (text == null || text.getDeclaringClass() == Object.class) {
			throw refused(key, "does not override toString(); override it");
		}
		List<String> parts = new ArrayList<>();
		ReflectionUtils.doWithFields(key.getClass(), (field) -> {
			if (!field.trySetAccessible()) {
				throw refused(key, "does not have a unique text; use its relevant parts");
			}
			parts.add(part(field.get(key)));
		}, (field) -> !Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers()));
		return parts.stream();
	}

	private IllegalArgumentException refused(Object key, String reason) {
		return new IllegalArgumentException("a key of cache '" + this.cache + "' contains a " + key.getClass().getName()
				+ ", which " + reason + ", make it a record, or set 'key' in the annotation");
	}

}
