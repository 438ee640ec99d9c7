package dev.sm.internal.cache.replication;

import java.util.List;

/**
 * Stores the keys whose writes a node has missed. Without these hints, an instance that
 * restarts would forget which values on the node are outdated.
 */
public interface Hints {

	/** Stores nothing, for pools that have no directory for hints. */
	Hints NONE = new Hints() {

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

	/** Records that the node has missed more keys than are remembered. */
	void overflow();

	/** Removes all hints. */
	void clear();

	/** The stored keys, and whether the node may have missed others as well. */
	record Content(List<String> keys, boolean overflowed) {

	}

}
