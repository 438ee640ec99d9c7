/**
 * Configuration of shard ownership and its life cycle.
 */
@NullMarked
package dev.sm.autoconfigure.ownership;

import org.jspecify.annotations.NullMarked;
