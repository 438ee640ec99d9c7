package dev.sm.internal.operations.event;

/**
 * Listener for the controller's view of a service, for metrics. Called by one thread;
 * must not block.
 */
public interface HandoffListener {

	/**
	 * Called when a shard has a new owner.
	 * @param gapMillis how long it had no owner, in milliseconds
	 */
	void handedOver(String service, long gapMillis);

	/** Called when a participant's session has ended while it had shards. */
	void lost(String service);

}
