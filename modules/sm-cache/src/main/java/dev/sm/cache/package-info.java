/**
 * A cache that spreads its keys over several servers. Begin with
 * {@link dev.sm.cache.ShardedTemplate}, which explains the terms.
 */
@NullMarked
package dev.sm.cache;

import org.jspecify.annotations.NullMarked;
