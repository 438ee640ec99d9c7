/**
 * What keyed calls, state and messages share while they work for a key: the context of
 * the current thread, and the statistics of the busiest keys.
 */
@NullMarked
package dev.sm.internal.keyed;

import org.jspecify.annotations.NullMarked;
