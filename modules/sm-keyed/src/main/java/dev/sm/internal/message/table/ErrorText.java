package dev.sm.internal.message.table;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/**
 * The stored form of a listener's error. Its column is a text, and the encoding of the
 * database or of the connection may lack any character beyond ASCII. So those are stored
 * as Java's Unicode escapes.
 */
final class ErrorText {

	private static final int MAX_LENGTH = 1000;

	/** Includes a backslash that would be read as the beginning of an escape. */
	private static final Pattern TO_ESCAPE = Pattern.compile("\\P{ASCII}|\\\\(?=u\\p{XDigit}{4})");

	private static final Pattern ESCAPE = Pattern.compile("\\\\u(\\p{XDigit}{4})");

	private ErrorText() {
	}

	static String write(String error) {
		// PostgreSQL rejects the NUL character in text
		return TO_ESCAPE.matcher(MessageSql.cut(error, MAX_LENGTH).replace('\0', ' ')).replaceAll((found) -> {
			StringBuilder escapes = new StringBuilder();
			found.group()
				.chars()
				.forEach((each) -> escapes.append("\\u").append(HexFormat.of().toHexDigits((char) each)));
			return Matcher.quoteReplacement(escapes.toString());
		});
	}

	/** Returns an empty text for a row without an error. */
	static String read(@Nullable String stored) {
		return (stored == null) ? "" : ESCAPE.matcher(stored)
			.replaceAll(
					(found) -> Matcher.quoteReplacement(Character.toString(HexFormat.fromHexDigits(found.group(1)))));
	}

}
