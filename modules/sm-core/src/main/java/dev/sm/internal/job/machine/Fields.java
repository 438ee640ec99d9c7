package dev.sm.internal.job.machine;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;

/**
 * Encodes the fields of a line in the coordination store. Fields are ASCII without
 * spaces, so a space can separate them, and a line's length is its size in bytes.
 */
final class Fields {

	/**
	 * About 30,000 years. Decoded times are clamped to this, so that a damaged value
	 * cannot overflow later arithmetic.
	 */
	private static final long MAX_EPOCH_MILLIS = 1_000_000_000_000_000L;

	private Fields() {
	}

	static String encodeText(String text) {
		return URLEncoder.encode(text, StandardCharsets.UTF_8);
	}

	static String decodeText(String field) {
		return URLDecoder.decode(field, StandardCharsets.UTF_8);
	}

	static String encodeNumber(long number) {
		return Long.toString(number, Character.MAX_RADIX);
	}

	static long decodeNumber(String field) {
		return Long.parseLong(field, Character.MAX_RADIX);
	}

	static String encodeTime(Instant wall) {
		if (wall.equals(Time.WALL_NONE)) {
			return "_";
		}
		if (wall.equals(Time.WALL_NEVER)) {
			return "~";
		}
		return encodeNumber(wall.toEpochMilli());
	}

	static Instant decodeTime(String field) {
		return switch (field) {
			case "_" -> Time.WALL_NONE;
			case "~" -> Time.WALL_NEVER;
			default ->
				Instant.ofEpochMilli(Math.max(-MAX_EPOCH_MILLIS, Math.min(MAX_EPOCH_MILLIS, decodeNumber(field))));
		};
	}

	/**
	 * Splits a line into its fields. Extra fields are allowed, because a later version of
	 * sm may add some.
	 * @throws IllegalArgumentException if it has too few
	 */
	static String[] split(String line, int count) {
		String[] fields = line.split(" ", -1);
		// Guarantee U2: only missing fields are an error. During a rolling update, the
		// next release may write lines with additional fields.
		if (fields.length < count) {
			throw new IllegalArgumentException("a line must have " + count + " fields (had " + fields.length + ")");
		}
		return fields;
	}

}
