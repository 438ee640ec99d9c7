package dev.sm.storage;

/**
 * Listener for changes of the keys that were read from a node (client-side caching).
 * Called on threads of the node's client, in the order of the node's responses;
 * implementations must be thread-safe, must not block and must not throw.
 */
public interface KeyTracking {

	/**
	 * Called when tracking starts: from now on, the node reports when a key that was read
	 * changes, once for each read. This covers commands that are sent before the next
	 * {@link #onDisconnected()}, but not earlier ones.
	 */
	void onConnected();

	/**
	 * Called when the node stops to report changes. Some may have been missed.
	 */
	void onDisconnected();

	/**
	 * Called when a key has or may have changed or expired, or is no longer tracked. This
	 * happens before the response to any command that the node executed after the change.
	 * @param key the key
	 */
	void changed(byte[] key);

	/**
	 * Called when any key may have changed.
	 */
	void allChanged();

}
