package dev.sm.manager;

/**
 * State of a shard in a {@link ServiceDescription}.
 */
public enum ShardState {

	/** It has an owner, whose handler has added it. */
	HELD,

	/** It has an owner, whose handler has not added it yet. */
	ADDING,

	/** Its owner is giving it up. */
	DROPPING,

	/** It has no owner. */
	UNPLACED,

	/**
	 * It has an owner, whose handler has failed for 1 second, has timed out, or keeps
	 * restarting the shard. The owner keeps trying.
	 */
	FAILING

}
