/**
 * Placement of keys, including while they move, and their encoding.
 */
@NullMarked
package dev.sm.cache.topology;

import org.jspecify.annotations.NullMarked;
