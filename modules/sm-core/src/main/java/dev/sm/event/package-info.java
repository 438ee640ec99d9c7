/**
 * Application events about the owners of shards, the pools of the cache, and the requests
 * of operators. {@link dev.sm.manager.ShardManager} and {@code ShardedTemplate} explain
 * the terms.
 */
@NullMarked
package dev.sm.event;

import org.jspecify.annotations.NullMarked;
