/**
 * A cache that spreads its keys over several servers. Begin with
 * {@link dev.sm.cache.ShardedTemplate}, which explains the terms.
 * <p>
 * These rules apply to Spring's caches on a pool:
 * <ul>
 * <li>A failed eviction or put is retried as a delete, which may remove a newer entry. So
 * do not write the keys of such a cache with the template.
 * <li>{@code beforeInvocation}, {@code Cache.evictIfPresent} and {@code Cache.invalidate}
 * promise an immediate effect, so they throw an exception if a node is down. They are
 * retried too.
 * <li>An instance remembers up to {@code repair.max-missed} failed evictions for each
 * node, and only in memory, even with {@code repair.directory}.
 * <li>While a node is down, {@code allEntries} clears the other nodes. It clears the
 * whole cache again when the node is back. Entries in a failover pool stay for up to
 * {@code failover-ttl}.
 * <li>A cache with a time-to-idle does not keep the possibly stale result of a slow load,
 * because each read would prolong it.
 * <li>{@code values.compress-above} and {@code load.negative-ttl} do not apply.
 * </ul>
 */
@NullMarked
package dev.sm.cache;

import org.jspecify.annotations.NullMarked;
