/**
 * Stores the caches of Spring's {@code RedisCacheManager} in pools. Begin with {@code
 * PoolCacheWriter}, which Spring calls, and which delegates to the {@code PoolEntries} of
 * each cache's pool.
 */
@NullMarked
package dev.sm.internal.cache.spring;

import org.jspecify.annotations.NullMarked;
