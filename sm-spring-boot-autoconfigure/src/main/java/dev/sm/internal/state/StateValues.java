package dev.sm.internal.state;

import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

import dev.sm.internal.json.Immutables;
import dev.sm.internal.json.StateJson;

import org.springframework.util.ClassUtils;

/**
 * Converter between values and the bytes of a state. Bytes stay unchanged, text is UTF-8,
 * and other values are JSON. Only these need Jackson. Thread-safe.
 */
public final class StateValues {

	/** The first byte of an entry that is a text. No JSON begins with it. */
	private static final byte TEXT = 1;

	private static final byte BYTES = 2;

	private StateValues() {
	}

	/**
	 * Returns the bytes of a value. Those of an empty text or array are empty.
	 * @throws IllegalArgumentException if the value would not come back equal
	 */
	public static byte[] encode(Object value, Type type) {
		return encode(value, type, type);
	}

	/**
	 * Returns the bytes of a value that is declared as one type, and read as another.
	 * @throws IllegalArgumentException if the value would not come back equal
	 */
	public static byte[] encode(Object value, Type writtenAs, Type readAs) {
		if (isValue(writtenAs)) {
			return StateJson.write(value, writtenAs, readAs);
		}
		if (value instanceof String text) {
			if (text.codePoints()
				.anyMatch((each) -> each >= Character.MIN_SURROGATE && each <= Character.MAX_SURROGATE)) {
				throw new IllegalArgumentException("a text would not come back equal: it has half a surrogate pair. "
						+ "Do not cut it inside a character, or put it into a record");
			}
			return text.getBytes(StandardCharsets.UTF_8);
		}
		return (byte[]) value;
	}

	/**
	 * Returns the value of some bytes.
	 * @throws IllegalArgumentException if they cannot be read as this type
	 */
	public static Object decode(byte[] bytes, Type type) {
		return isValue(type) ? StateJson.read(bytes, type) : (type == String.class) ? text(bytes) : bytes;
	}

	private static String text(byte[] bytes) {
		try {
			return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
		}
		catch (CharacterCodingException ex) {
			throw new IllegalArgumentException("a state cannot be read as a text: its bytes are not UTF-8", ex);
		}
	}

	/**
	 * Returns the bytes of a key's value, which tell a later release how it was encoded.
	 * @throws IllegalArgumentException if the value would not come back equal
	 */
	public static byte[] encodeEntry(Object value, Class<?> type) {
		byte[] bytes = encode(value, type);
		return isValue(type) ? bytes
				: ByteBuffer.allocate(1 + bytes.length).put((type == String.class) ? TEXT : BYTES).put(bytes).array();
	}

	/**
	 * Returns a key's value, which shares nothing with the entry.
	 * @throws IllegalArgumentException if it cannot be read as this type
	 */
	public static Object decodeEntry(byte[] entry, Class<?> type) {
		boolean json = entry.length == 0 || (entry[0] != TEXT && entry[0] != BYTES);
		if (json && type != byte[].class) {
			return StateJson.read(entry, type);
		}
		if (!json && !isValue(type)) {
			return decode(Arrays.copyOfRange(entry, 1, entry.length), type);
		}
		if (!json && entry[0] == TEXT) {
			return StateJson.read(StateJson.write(decodeEntry(entry, String.class), String.class, String.class), type);
		}
		throw new IllegalArgumentException("a state cannot be read as " + type.getTypeName() + ": it was written as "
				+ (json ? "JSON" : "bytes") + ". Keep its class, or give it another name");
	}

	/**
	 * Checks that a type can be a state.
	 * @param usedBy who uses the type, for the message
	 * @throws IllegalStateException if Jackson is missing, or no value of it can be read
	 */
	public static void require(Type type, String usedBy) {
		if (!isValue(type)) {
			return;
		}
		String flaw = ClassUtils.isPresent("tools.jackson.databind.json.JsonMapper", StateValues.class.getClassLoader())
				? StateJson.flaw(type)
				: "Jackson 3 is not on the class path. Add org.springframework.boot:spring-boot-starter-jackson "
						+ "to the dependencies, or use a String or a byte[]";
		if (flaw != null) {
			throw new IllegalStateException(usedBy + " cannot keep a " + type.getTypeName() + " as state: " + flaw);
		}
	}

	/** Whether it is certain that nobody can change a value. */
	public static boolean isImmutable(Object value) {
		return Immutables.isImmutable(value);
	}

	/** Whether sm converts a type, so that it is neither text nor bytes. */
	public static boolean isValue(Type type) {
		return type != String.class && type != byte[].class;
	}

}
