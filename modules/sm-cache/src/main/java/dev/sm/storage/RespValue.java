package dev.sm.storage;

import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

/**
 * Reply in the protocol of Redis, to a {@link NodeCommand.Resp}. Arrays and lists are not
 * copied and must not be changed.
 *
 * @param type the type, which decides the class of the value
 * @param value the value, or {@code null} for an absent string or array
 */
public record RespValue(Type type, @Nullable Object value) {

	/**
	 * Returns the content of a string.
	 * @return the bytes
	 * @throws RuntimeException if the string is absent, or this is another type
	 */
	public byte[] bytes() {
		return (byte[]) Objects.requireNonNull(this.value);
	}

	/**
	 * Returns the value of an integer.
	 * @return the number
	 * @throws RuntimeException if this is another type
	 */
	public long number() {
		return (Long) Objects.requireNonNull(this.value);
	}

	/**
	 * Returns the elements of an array, a set or a map.
	 * @return the elements
	 * @throws RuntimeException if the array is absent, or this is another type
	 */
	@SuppressWarnings("unchecked")
	public List<RespValue> elements() {
		return (List<RespValue>) Objects.requireNonNull(this.value);
	}

	/** Type of a reply. */
	public enum Type {

		/** A {@code byte[]}. */
		STRING,

		/** A {@link Long}. */
		INTEGER,

		/** A {@link Double}. */
		DOUBLE,

		/** A {@link Boolean}. */
		BOOLEAN,

		/** The server's message, a {@link String}. */
		ERROR,

		/** A list of replies. */
		ARRAY,

		/** A list of replies without order. */
		SET,

		/** A list in which keys and values alternate. */
		MAP

	}

}
