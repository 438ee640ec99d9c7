package dev.sm.manager;

/**
 * What sm does if an {@code @OnShardDrop} method does not return within
 * {@code sm.shards.handler-timeout}.
 */
public enum DropTimeoutPolicy {

	/**
	 * Interrupts the method, and gives the shard to its next owner anyway. The shard is
	 * then no longer held here, so its fenced transactions roll back.
	 */
	FENCE,

	/** Keeps the shard on this instance until the method returns. */
	WAIT,

	/**
	 * Ends the application on this instance, so that other instances take over all its
	 * shards.
	 */
	EXIT

}
