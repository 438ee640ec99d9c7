/**
 * The implementation of {@code ShardedTemplate}, a thin layer that turns each call into a
 * request for the pool's dispatcher. Begin with {@code BlockingOperations}.
 */
@NullMarked
package dev.sm.internal.cache.template;

import org.jspecify.annotations.NullMarked;
