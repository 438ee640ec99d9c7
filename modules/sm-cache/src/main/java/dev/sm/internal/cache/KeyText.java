package dev.sm.internal.cache;

import dev.sm.internal.schema.Sha256;

/**
 * Names keys in exceptions and logs. A key may be personal data, so it is shown only as
 * the hash that states and inboxes show too.
 */
public final class KeyText {

	private KeyText() {
	}

	/**
	 * Returns the words that stand for a key in a sentence.
	 * @param key the application's key, without the pool's prefix
	 */
	public static String of(String key) {
		return "a key (key_hash " + Sha256.ofText(key) + ")";
	}

}
