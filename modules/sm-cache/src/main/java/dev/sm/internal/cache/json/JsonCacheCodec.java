package dev.sm.internal.cache.json;

import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import dev.sm.internal.json.ValueCodec;
import dev.sm.json.ValueMapper;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.util.RawValue;

/** Codec that stores values as JSON. Whole numbers become decimal digits. Thread-safe. */
public final class JsonCacheCodec implements CacheCodec {

	private final ValueMapper mapper;

	private final Map<Type, ValueCodec> codecs = new ConcurrentHashMap<>();

	public JsonCacheCodec(ValueMapper mapper) {
		this.mapper = mapper;
	}

	@Override
	public byte[] encode(Object value) {
		return translating(() -> isReadableByClass(value) ? codec(value.getClass()).copy(value).json()
				: codec(Object.class).write(withEncodedElements(value)));
	}

	/**
	 * Whether a value's class is enough to read it back from JSON. A generic class lacks
	 * its type arguments, and a class of the JDK may be a private one that Jackson cannot
	 * create.
	 */
	private static boolean isReadableByClass(Object value) {
		Class<?> type = value.getClass();
		return type.getClassLoader() != null && type.getTypeParameters().length == 0 && !(value instanceof Enum<?>);
	}

	/**
	 * Encodes each element of a map or collection by its own class, because no element
	 * type is declared. That checks that it can be read back, and writes its type id.
	 */
	private Object withEncodedElements(Object value) {
		if (value instanceof Map<?, ?> map) {
			Map<Object, @Nullable Object> encoded = new LinkedHashMap<>();
			map.forEach((key, element) -> encoded.put(key, encodedElement(element)));
			return encoded;
		}
		return (value instanceof Collection<?> all) ? all.stream().map(this::encodedElement).toList() : value;
	}

	private @Nullable RawValue encodedElement(@Nullable Object element) {
		return (element != null) ? new RawValue(new String(encode(element), StandardCharsets.UTF_8)) : null;
	}

	@Override
	public byte[] encode(Object value, Type type) {
		return translating(() -> codec(type).copy(value).json());
	}

	@Override
	@SuppressWarnings({ "unchecked", "TypeParameterUnusedInFormals" }) // T is the Type
	public <T> T decode(byte[] bytes, Type type) {
		return (T) translating(() -> codec(type).read(bytes));
	}

	private ValueCodec codec(Type type) {
		return this.codecs.computeIfAbsent(type, (key) -> new ValueCodec(this.mapper, type, "ShardedTemplate"));
	}

	private static <T> T translating(Supplier<T> step) {
		try {
			return step.get();
		}
		catch (IllegalArgumentException ex) {
			throw new CacheCodecException(String.valueOf(ex.getMessage()), null);
		}
	}

}
