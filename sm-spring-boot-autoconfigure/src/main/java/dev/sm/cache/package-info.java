/**
 * Pools of cache nodes, and the operations on their keys.
 */
@NullMarked
package dev.sm.cache;

import org.jspecify.annotations.NullMarked;
