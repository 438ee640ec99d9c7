package dev.sm.internal.keyed;

import java.util.function.Supplier;

import dev.sm.coordination.Keys;
import dev.sm.internal.text.Unicode;

/**
 * The limits on what applications pass to keyed methods, states and inboxes. They apply
 * to what is about to be sent or stored, and never to what is read or removed.
 */
public final class Limits {

	/** For a key, the name of a timer, a request id and the context of a message. */
	public static final int MAX_KEY_BYTES = 64 * 1024;

	/** For the JSON of an argument, a result, a value or a message. */
	public static final int MAX_JSON_BYTES = 16 * 1024 * 1024;

	private Limits() {
	}

	/**
	 * Returns the limit for JSON that replaces stored JSON, which may be from a release
	 * without limits.
	 */
	public static int maxJsonBytes(int storedBytes) {
		return Math.max(MAX_JSON_BYTES, storedBytes);
	}

	/**
	 * Rejects a key that is too long, or that UTF-8 cannot store.
	 * @param subject begins the message, such as "A key of state 'carts'"
	 */
	public static void requireKey(String key, Supplier<String> subject) {
		requireShort(key, subject);
		requireUnicode(key, subject);
	}

	public static void requireRequestId(String requestId, String state) {
		requireShort(requestId, () -> "A request id for state '" + state + "'");
	}

	/** Rejects a text that exceeds {@link #MAX_KEY_BYTES} in UTF-8. */
	public static void requireShort(String text, Supplier<String> subject) {
		if (!isShort(text)) {
			throw new IllegalArgumentException(subject.get() + " has " + Keys.bytes(text) + " bytes, and the limit is "
					+ MAX_KEY_BYTES + ". Use a shorter one, such as a hash of it");
		}
	}

	private static boolean isShort(String text) {
		return text.length() <= MAX_KEY_BYTES / 3 || Keys.bytes(text) <= MAX_KEY_BYTES;
	}

	/** Rejects half a surrogate pair, which UTF-8 would turn into a question mark. */
	public static void requireUnicode(String text, Supplier<String> subject) {
		if (!Unicode.isWellFormed(text)) {
			throw new IllegalArgumentException(subject.get()
					+ " must be valid Unicode, but has half a surrogate pair. Cut a text only between code points");
		}
	}

}
