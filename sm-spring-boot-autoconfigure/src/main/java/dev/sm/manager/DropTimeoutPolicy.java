package dev.sm.manager;

/**
 * Policy for a shard whose handler does not return from a drop in time.
 */
public enum DropTimeoutPolicy {

	/** Interrupts the handler, fences the shard, and hands it to its next owner. */
	FENCE,

	/** Keeps the shard on this participant until the handler returns. */
	WAIT,

	/**
	 * Ends the session, so that other participants take over everything held here.
	 */
	EXIT

}
