/**
 * Checks the epoch of a shard inside a transaction of the application's own database.
 */
@NullMarked
package dev.sm.internal.fence;

import org.jspecify.annotations.NullMarked;
