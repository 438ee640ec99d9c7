/**
 * How {@code ShardedRedisConnectionFactory} reaches its pool. The API uses this package,
 * so it must use nothing else of sm, or packages would form a cycle.
 */
@NullMarked
package dev.sm.internal.cache.connection;

import org.jspecify.annotations.NullMarked;
