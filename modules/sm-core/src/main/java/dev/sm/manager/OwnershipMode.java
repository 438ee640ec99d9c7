package dev.sm.manager;

/**
 * What an instance does with its shards while it cannot reach the coordination store,
 * through which instances agree on owners.
 */
public enum OwnershipMode {

	/**
	 * Drops all shards within {@code sm.coordination.session-ttl}: a shard never has two
	 * owners, but work stops while the store is unavailable.
	 */
	EXCLUSIVE,

	/**
	 * Keeps serving its shards while the store is unavailable: work continues, but a
	 * shard may have two owners for a while. When the store is available again, the
	 * instance still drops the shards of its expired session, and may then get them
	 * again.
	 */
	AFFINITY

}
