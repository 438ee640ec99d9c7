package dev.sm.internal.job.machine;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/** Fields of a stored line. They are ASCII without spaces, so a character is a byte. */
final class Fields {

	/** About 30,000 years in milliseconds. */
	private static final long MAX_TIME = 1_000_000_000_000_000L;

	private Fields() {
	}

	static String ofText(String text) {
		return URLEncoder.encode(text, StandardCharsets.UTF_8);
	}

	static String text(String field) {
		return URLDecoder.decode(field, StandardCharsets.UTF_8);
	}

	static String ofNumber(long number) {
		return Long.toString(number, Character.MAX_RADIX);
	}

	static long number(String field) {
		return Long.parseLong(field, Character.MAX_RADIX);
	}

	static String ofTime(long wall) {
		return (wall == Time.NONE) ? "_" : (wall == Time.NEVER) ? "~" : ofNumber(wall);
	}

	static long time(String field) {
		return switch (field) {
			case "_" -> Time.NONE;
			case "~" -> Time.NEVER;
			default -> Math.max(-MAX_TIME, Math.min(MAX_TIME, number(field)));
		};
	}

	/**
	 * Splits a line. A later version may add fields.
	 * @throws IllegalArgumentException if it has too few
	 */
	static String[] split(String line, int count) {
		String[] fields = line.split(" ", -1);
		if (fields.length < count) {
			throw new IllegalArgumentException("a line must have " + count + " fields (had " + fields.length + ")");
		}
		return fields;
	}

}
