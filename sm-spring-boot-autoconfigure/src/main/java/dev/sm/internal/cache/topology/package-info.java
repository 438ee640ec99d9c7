/**
 * Placement of keys, including while they move, and their encoding.
 */
@NullMarked
package dev.sm.internal.cache.topology;

import org.jspecify.annotations.NullMarked;
