/**
 * Annotations that run your code where a shard is owned: when an instance gains or loses
 * it. Begin with {@link dev.sm.handler.ShardHandler}.
 */
@NullMarked
package dev.sm.handler;

import org.jspecify.annotations.NullMarked;
