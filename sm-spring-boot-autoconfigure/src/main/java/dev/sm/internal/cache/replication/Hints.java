package dev.sm.internal.cache.replication;

import java.util.List;

/**
 * Persistent hints: the keys of writes that a node has missed, which may survive a
 * restart.
 */
public interface Hints {

	/** Hints that are not stored. */
	Hints FORGETFUL = new Hints() {

		@Override
		public Content read() {
			return new Content(List.of(), false);
		}

		@Override
		public void add(String key) {
		}

		@Override
		public void overflow() {
		}

		@Override
		public void clear() {
		}

	};

	Content read();

	/**
	 * Stores a key.
	 * @param key its bytes as ISO-8859-1
	 */
	void add(String key);

	/** Stores that some keys were dropped. */
	void overflow();

	/** Removes all hints. */
	void clear();

	/** Content of the hints. */
	record Content(List<String> keys, boolean overflowed) {

	}

}
