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

	/** A handler has failed on it, and no other participant has taken it over. */
	QUARANTINED

}
