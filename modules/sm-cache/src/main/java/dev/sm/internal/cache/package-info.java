/**
 * The settings, listeners and small helpers that all parts of the cache share. Begin with
 * {@link dev.sm.internal.cache.PoolSettings}.
 * <p>
 * A <em>pool</em> is a set of nodes, such as Redis servers, that store keys together. The
 * package {@code bootstrap} creates the pools. An operation enters through
 * {@code template}, becomes a request in {@code command}, and is dispatched by
 * {@code pool}, which asks {@code topology} for the key's node and sends it through
 * {@code node}.
 */
@NullMarked
package dev.sm.internal.cache;

import org.jspecify.annotations.NullMarked;
