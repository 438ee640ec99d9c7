/**
 * Implementations of the operations: blocking, asynchronous, and by key prefix.
 */
@NullMarked
package dev.sm.cache.template;

import org.jspecify.annotations.NullMarked;
