package dev.sm.cache;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Template for the operations of one pool, which also describes the pool's state. Each
 * pool has a bean of this type. Thread-safe.
 */
public interface ShardedTemplate extends ShardedOperations {

	/**
	 * Returns the name of the pool.
	 * @return the name
	 */
	String name();

	/**
	 * Describes the pool without a request to its nodes.
	 * @return the description
	 */
	PoolDescription describe();

	/**
	 * Explains the placement of a key.
	 * @param key the key
	 * @return its placement
	 */
	Placement explain(String key);

	/**
	 * Pings every node, so that {@link #describe()} shows its current state.
	 * @return a future that completes with the description once every node has responded
	 * or the pool's timeout has passed; it never fails
	 */
	CompletableFuture<PoolDescription> probe();

	/**
	 * Returns the statistics of the near cache.
	 * @return the statistics; empty if the pool has no near cache
	 */
	Optional<NearCacheStatistics> near();

	/**
	 * Returns what {@link ShardedRedisConnectionFactory} needs of the pool. Applications
	 * use that class instead.
	 * @return a supplier of Spring Data's {@code RedisConnection}
	 * @throws IllegalArgumentException unless the pool is sharded and its nodes are Redis
	 */
	Supplier<?> redisConnections();

}
