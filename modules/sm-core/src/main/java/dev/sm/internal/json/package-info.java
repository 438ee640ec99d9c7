/**
 * Copies of values through JSON, for state, calls and the cache.
 */
@NullMarked
package dev.sm.internal.json;

import org.jspecify.annotations.NullMarked;
