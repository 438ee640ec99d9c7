/**
 * A running pool: dispatch of commands, loads in progress, and failover.
 */
@NullMarked
package dev.sm.internal.cache.pool;

import org.jspecify.annotations.NullMarked;
