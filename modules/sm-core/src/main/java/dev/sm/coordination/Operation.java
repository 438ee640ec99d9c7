package dev.sm.coordination;

import org.jspecify.annotations.Nullable;

/**
 * Write operation of a transaction.
 */
public sealed interface Operation {

	/**
	 * The key that is written.
	 * @return the key
	 */
	String key();

	/**
	 * Operation that sets a key.
	 *
	 * @param key the key
	 * @param value the value
	 * @param sessionId the session whose end removes the key, or {@code null}, which also
	 * unbinds a bound key
	 */
	record Put(String key, String value, @Nullable String sessionId) implements Operation {

		public Put {
			Keys.check(key);
			Keys.checkValue(key, value);
		}

	}

	/**
	 * Operation that removes a key, without effect if it is absent.
	 *
	 * @param key the key
	 */
	record Delete(String key) implements Operation {

		public Delete {
			Keys.check(key);
		}

	}

}
