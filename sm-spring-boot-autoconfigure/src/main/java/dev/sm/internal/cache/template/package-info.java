/**
 * Implementations of the operations: blocking, asynchronous, and by key prefix.
 */
@NullMarked
package dev.sm.internal.cache.template;

import org.jspecify.annotations.NullMarked;
