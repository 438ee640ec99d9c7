package dev.sm.internal.cache.connection;

import java.util.function.Supplier;

/**
 * Gives connections that send Redis commands to a pool. The result of a template's
 * {@code async()} implements this, and not the template itself: a proxy or a decorator
 * hides the template's other interfaces, but passes that result on.
 */
public interface RedisConnectionSource {

	/**
	 * Returns a supplier of Spring Data's {@code RedisConnection}. The signature does not
	 * name that type, because an application without Redis lacks it.
	 * @throws IllegalArgumentException unless the pool is sharded and its nodes are Redis
	 */
	Supplier<?> redisConnections();

}
