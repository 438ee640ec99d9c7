package dev.sm.storage;

/**
 * Node that reports changes of the keys that were read from it, and supports
 * {@link NodeCommand.MultiGetWithTtl}.
 */
public interface TrackingStorage extends NodeStorage {

	/**
	 * Sets the listener. Call this once, before the first command. If the server does not
	 * support it, {@link KeyTracking#onConnected()} is never called.
	 * @param tracking receives the changes
	 */
	void track(KeyTracking tracking);

}
