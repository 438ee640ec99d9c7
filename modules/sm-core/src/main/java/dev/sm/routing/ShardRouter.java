package dev.sm.routing;

import java.util.Optional;
import java.util.OptionalInt;

/**
 * Tells which instance owns a key or a shard. Each key belongs to one of a fixed number
 * of shards, the <em>fixed shards</em>, and so to the owner of that shard. To run code
 * there, use {@code @ShardKey} instead.
 * <p>
 * Answers come from what this instance has last heard, so a shard may just have moved.
 * Only the first call may wait, for one second at most. Thread-safe.
 */
public interface ShardRouter {

	/**
	 * Returns whether this instance currently owns a key. At most one instance does. In
	 * an application without a {@code @ShardHandler}, the first call makes this instance
	 * begin to take shards.
	 * @param key a key; if the service has no fixed shards, the id of a shard
	 * @return whether this instance holds the key's shard
	 */
	boolean isOwner(String key);

	/**
	 * Returns the fixed shard of a key.
	 * @param key the key
	 * @return the id of the shard
	 * @throws IllegalStateException if the service has no fixed shards
	 */
	String shardFor(String key);

	/**
	 * Returns the number of fixed shards that keys are mapped to, which is the same for
	 * all instances.
	 * @return the number; empty while it is unknown
	 */
	default OptionalInt fixedShards() {
		return OptionalInt.empty();
	}

	/**
	 * Returns the owner of a shard.
	 * @param shardId the shard
	 * @return its owner, if it has one
	 */
	Optional<ShardOwner> ownerOfShard(String shardId);

	/**
	 * Returns the owner of a key's fixed shard.
	 * @param key the key
	 * @return the owner, if the shard has one
	 * @throws IllegalStateException if the service has no fixed shards
	 */
	default Optional<ShardOwner> ownerOfKey(String key) {
		return ownerOfShard(shardFor(key));
	}

	/**
	 * Returns the router of another service that this application takes part in.
	 * @param service the name of the service
	 * @return its router
	 * @throws IllegalArgumentException if the application does not take part in it
	 */
	ShardRouter forService(String service);

}
