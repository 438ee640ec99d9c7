package dev.sm.cache;

import java.lang.reflect.Type;

/**
 * Converts the values of a {@link ShardedTemplate} to bytes and back. {@code byte[]} and
 * {@code String} values never reach it. Nor do the values of Spring's caches. A bean of
 * this type replaces the default, JSON. Implementations are thread-safe, and encode whole
 * numbers as decimal digits, which any client can read.
 */
public interface CacheCodec {

	/**
	 * Encodes a value.
	 * @param value the value
	 * @return its bytes
	 * @throws CacheCodecException if it cannot be encoded. The default codec also refuses
	 * a value that cannot be decoded as its own class
	 */
	byte[] encode(Object value);

	/**
	 * Encodes a value that will be decoded as a given type.
	 * @param value the value
	 * @param type the type
	 * @return its bytes
	 * @throws CacheCodecException if it cannot be encoded, or not be decoded as that type
	 */
	default byte[] encode(Object value, Type type) {
		byte[] bytes = encode(value);
		decode(bytes, type);
		return bytes;
	}

	/**
	 * Decodes a value.
	 * @param bytes the bytes
	 * @param type the type to decode them as
	 * @param <T> the type of the value
	 * @return the value
	 * @throws CacheCodecException if they are not a value of that type
	 */
	@SuppressWarnings("TypeParameterUnusedInFormals") // the Type argument stands for T
	<T> T decode(byte[] bytes, Type type);

}
