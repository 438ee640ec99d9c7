/**
 * A running pool, which sends requests to its nodes, enforces their timeouts, and fails
 * over when a node is down. Begin with {@link dev.sm.internal.cache.pool.Pool}, and then
 * read {@link dev.sm.internal.cache.pool.CommandDispatcher}.
 */
@NullMarked
package dev.sm.internal.cache.pool;

import org.jspecify.annotations.NullMarked;
