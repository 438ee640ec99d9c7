package dev.sm.internal.cache;

import java.util.regex.Pattern;

/**
 * Makes keys safe to show in exceptions and logs.
 */
public final class KeyText {

	private static final int MAX_LENGTH = 64;

	private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

	private KeyText() {
	}

	/**
	 * Cuts a key after 64 characters, and replaces control characters such as line
	 * breaks.
	 */
	public static String abbreviate(String key) {
		String shown = (key.length() > MAX_LENGTH) ? key.substring(0, MAX_LENGTH) + "..." : key;
		return CONTROL.matcher(shown).replaceAll("?");
	}

}
