/**
 * Implementations of the operations: blocking and asynchronous.
 */
@NullMarked
package dev.sm.internal.cache.template;

import org.jspecify.annotations.NullMarked;
