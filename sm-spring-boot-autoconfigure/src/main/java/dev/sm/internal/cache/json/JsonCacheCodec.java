package dev.sm.internal.cache.json;

import java.lang.reflect.Type;
import java.util.Collection;

import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Codec that stores values as JSON. Whole numbers become decimal digits. Thread-safe.
 */
public final class JsonCacheCodec implements CacheCodec {

	private final JsonMapper mapper;

	public JsonCacheCodec(JsonMapper mapper) {
		this.mapper = Lossless.dates(mapper).build();
	}

	/**
	 * Returns a codec that stores type names, so that values can be decoded as {@code
	 * Object}. It only creates objects of trusted types, because anyone who can write to
	 * a node chooses the types: values and collections of the JDK, enums, and the types
	 * of some packages.
	 * @param trusted the trusted packages, including their subpackages
	 */
	public static CacheCodec typed(JsonMapper mapper, Collection<String> trusted) {
		return new TypedJsonCodec(mapper, trusted);
	}

	@Override
	public byte[] encode(Object value) {
		try {
			return this.mapper.writeValueAsBytes(value);
		}
		catch (JacksonException ex) {
			throw new CacheCodecException("a value of type " + value.getClass().getName()
					+ " cannot be written as JSON (" + ex.getClass().getSimpleName() + ")", null);
		}
	}

	@Override
	public byte[] encode(Object value, Type type) {
		byte[] bytes = encode(value);
		String changed = SameValue.difference(value, decode(bytes, type));
		if (changed != null) {
			throw new CacheCodecException("a value of type " + value.getClass().getTypeName()
					+ " changes when it is read as " + type.getTypeName() + ": Jackson changes or omits " + changed
					+ ((type == Object.class) ? "; request the stored type" : ""), null);
		}
		return bytes;
	}

	@Override
	@SuppressWarnings("TypeParameterUnusedInFormals") // the Type argument stands for T
	public <T> T decode(byte[] bytes, Type type) {
		try {
			return this.mapper.readValue(bytes, this.mapper.constructType(type));
		}
		catch (JacksonException ex) {
			throw new CacheCodecException(
					"JSON cannot be read as " + type.getTypeName() + " (" + ex.getClass().getSimpleName() + ")", null);
		}
	}

}
