package dev.sm.internal.cache;

import java.nio.charset.StandardCharsets;

/**
 * Abbreviation of keys for messages.
 */
public final class KeyText {

	private static final int SHOWN = 64;

	private KeyText() {
	}

	/** Returns a binary key as text. Different keys may have the same text. */
	public static String of(byte[] key) {
		return new String(key, StandardCharsets.UTF_8);
	}

	/** Abbreviates a key to one line of at most 64 characters. */
	public static String abbreviate(String key) {
		boolean plain = key.length() <= SHOWN && key.chars().noneMatch(Character::isISOControl);
		if (plain) {
			return key;
		}
		StringBuilder shown = new StringBuilder(key.substring(0, Math.min(SHOWN, key.length())));
		for (int i = 0; i < shown.length(); i++) {
			if (Character.isISOControl(shown.charAt(i))) {
				shown.setCharAt(i, '?');
			}
		}
		return (key.length() > SHOWN) ? shown.append("...").toString() : shown.toString();
	}

}
