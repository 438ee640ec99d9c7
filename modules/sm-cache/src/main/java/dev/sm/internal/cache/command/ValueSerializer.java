package dev.sm.internal.cache.command;

import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import dev.sm.internal.cache.KeyText;
import dev.sm.internal.cache.ValueSettings;
import dev.sm.internal.text.Unicode;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.util.Assert;

/**
 * Serializer of values. {@code byte[]} and {@code String} are stored as they are, and
 * whole numbers as decimal digits, so that a node can add to them. The codec encodes all
 * other types.
 */
public final class ValueSerializer {

	private final CacheCodec codec;

	private final ValueSettings settings;

	public ValueSerializer(CacheCodec codec, ValueSettings settings) {
		this.codec = codec;
		this.settings = settings;
	}

	/**
	 * Returns the bytes to store.
	 * @throws InvalidDataAccessApiUsageException if the value is too large
	 */
	byte[] encode(String key, @Nullable Object value) {
		return compressAndCheck(key, serialize(key, value, null));
	}

	/**
	 * Returns the bytes to store for a value that will be decoded as a given type.
	 * @throws CacheCodecException if it cannot be decoded as that type
	 */
	public byte[] encode(String key, @Nullable Object value, Type type) {
		byte[] plain = serialize(key, value, type);
		if (value != null && value.getClass() != type && isPlain(value)
				&& !survivesRoundTrip(key, value, plain, type)) {
			throw new CacheCodecException(describe(key) + " is a " + value.getClass().getTypeName()
					+ " and cannot be read again as " + type.getTypeName() + ": request the stored type", null);
		}
		return compressAndCheck(key, plain);
	}

	private byte[] compressAndCheck(String key, byte[] plain) {
		Integer above = this.settings.compressAbove();
		boolean compress = (above != null && plain.length > above) || CompressedValue.hasMarker(plain);
		return this.settings.checkSize(key, compress ? CompressedValue.compress(plain) : plain);
	}

	private boolean survivesRoundTrip(String key, Object value, byte[] plain, Type type) {
		try {
			return Objects.deepEquals(value, decode(key, plain, type));
		}
		catch (CacheCodecException ex) {
			return false;
		}
	}

	private static boolean isPlain(Object value) {
		return value instanceof String || value instanceof byte[] || value instanceof Long || value instanceof Integer;
	}

	private byte[] serialize(String key, @Nullable Object value, @Nullable Type type) {
		Assert.notNull(value, () -> describe(key) + " must not be null");
		if (value instanceof String text) {
			if (!Unicode.isWellFormed(text)) {
				throw new CacheCodecException(describe(key)
						+ " has half a surrogate pair, which UTF-8 cannot hold: cut the text between code points",
						null);
			}
			return text.getBytes(StandardCharsets.UTF_8);
		}
		if (value instanceof byte[] bytes) {
			return checkBeforeCopying(key, bytes).clone();
		}
		if (value instanceof Long || value instanceof Integer) {
			return value.toString().getBytes(StandardCharsets.UTF_8);
		}
		try {
			return (type != null) ? this.codec.encode(value, type) : this.codec.encode(value);
		}
		catch (RuntimeException ex) {
			throw failed(describe(key) + " cannot be encoded", ex);
		}
	}

	/** A value that is too large to be compressed already has its stored size. */
	private byte[] checkBeforeCopying(String key, byte[] plain) {
		return (plain.length > CompressedValue.MAX_BYTES) ? this.settings.checkSize(key, plain) : plain;
	}

	private static byte[] uncompressed(String key, byte[] stored) {
		try {
			return CompressedValue.decompress(stored);
		}
		catch (CacheCodecException ex) {
			throw failed(describe(key) + " cannot be read", ex);
		}
	}

	// The compiler cannot check that 'type' describes T. The caller must ensure it.
	@SuppressWarnings({ "unchecked", "TypeParameterUnusedInFormals" })
	public <T> T decode(String key, byte[] stored, Type type) {
		byte[] bytes = uncompressed(key, stored);
		if (type == String.class) {
			return (T) new String(bytes, StandardCharsets.UTF_8);
		}
		if (type == byte[].class) {
			return (T) bytes.clone();
		}
		Object number = wholeNumber(bytes, type);
		return (T) ((number != null) ? number : decodeByCodec(key, bytes, type));
	}

	private Object decodeByCodec(String key, byte[] bytes, Type type) {
		Object value;
		try {
			value = this.codec.decode(bytes, type);
		}
		catch (RuntimeException ex) {
			throw failed(describe(key) + " cannot be read as " + type.getTypeName(), ex);
		}
		if (value == null) {
			throw new CacheCodecException(
					describe(key) + " cannot be read as " + type.getTypeName() + ": it decodes to null", null);
		}
		return value;
	}

	private static String describe(String key) {
		return "the value of " + KeyText.of(key);
	}

	private static CacheCodecException failed(String message, RuntimeException cause) {
		// The message of another library may quote the value, which must not reach a log.
		// So only the name of its exception is kept.
		String reason = (cause instanceof CacheCodecException) ? cause.getMessage() : cause.getClass().getName();
		return new CacheCodecException(message + ": " + reason, null);
	}

	private static @Nullable Object wholeNumber(byte[] bytes, Type type) {
		boolean isLong = type == Long.class || type == long.class;
		boolean isInteger = type == Integer.class || type == int.class;
		if (!(isLong || isInteger) || bytes.length > 20) {
			return null;
		}
		String digits = new String(bytes, StandardCharsets.ISO_8859_1);
		try {
			return isLong ? (Object) Long.valueOf(digits) : (Object) Integer.valueOf(digits);
		}
		catch (NumberFormatException ex) {
			// The value is not a plain number, but the codec may still understand it.
			return null;
		}
	}

}
