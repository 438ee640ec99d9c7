package dev.sm.manager;

/**
 * Behavior of a participant while the coordination store is unavailable.
 */
public enum OwnershipMode {

	/**
	 * Releases all shards when the session expires: a shard never has two owners, but
	 * work stops while the store is unavailable.
	 */
	EXCLUSIVE,

	/**
	 * Keeps serving its shards while the store is unavailable: work continues, but a
	 * shard may have two owners for a while.
	 */
	AFFINITY

}
