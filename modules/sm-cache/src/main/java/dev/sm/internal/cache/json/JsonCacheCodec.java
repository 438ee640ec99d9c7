package dev.sm.internal.cache.json;

import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import dev.sm.internal.json.ValueCodec;
import dev.sm.internal.json.ValueCodec.Usage;
import dev.sm.internal.start.StartFailureException;
import dev.sm.json.ValueMapper;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.util.RawValue;

import org.springframework.core.ResolvableType;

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
	 * Whether a value's class is enough to read it back from JSON. A generic collection
	 * lacks the type of its elements, a bounded type parameter may be abstract, and a
	 * class of the JDK may be a private one that Jackson cannot create.
	 */
	private static boolean isReadableByClass(Object value) {
		TypeVariable<?>[] parameters = value.getClass().getTypeParameters();
		boolean container = value instanceof Map || value instanceof Collection;
		return value.getClass().getClassLoader() != null && !(value instanceof Enum<?>) && Stream.of(parameters)
			.allMatch((parameter) -> !container && parameter.getBounds()[0] == Object.class);
	}

	/**
	 * Encodes each element of a map or collection by its own class, because no element
	 * type is declared. That checks that it can be read back, and writes its type id.
	 */
	private Object withEncodedElements(Object value) {
		if (value instanceof Map<?, ?> map) {
			codec(Map.class).requirePlainContainer(map);
			Map<Object, @Nullable Object> encoded = new LinkedHashMap<>();
			map.forEach((key, element) -> encoded.put(checkedKey(key), encodedElement(element)));
			return encoded;
		}
		if (value instanceof Collection<?> all) {
			codec(Collection.class).requirePlainContainer(all);
			return all.stream().map(this::encodedElement).toList();
		}
		return value;
	}

	/** A key is written as one text, from which its class must be able to restore it. */
	private Object checkedKey(Object key) {
		if (key != null && isReadableByClass(key)) {
			codec(ResolvableType.forClassWithGenerics(Map.class, key.getClass(), Boolean.class).getType())
				.copy(Map.of(key, true));
		}
		return key;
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
		return this.codecs.computeIfAbsent(type,
				(key) -> new ValueCodec(this.mapper, type, Usage.RESULT, "ShardedTemplate"));
	}

	private static <T> T translating(Supplier<T> step) {
		try {
			return step.get();
		}
		catch (StartFailureException ex) {
			throw new CacheCodecException(ex.getMessage() + " " + ex.getAction(), null);
		}
		catch (IllegalArgumentException ex) {
			throw new CacheCodecException(String.valueOf(ex.getMessage()), null);
		}
	}

}
