/**
 * Read-through loading with a single loader for all instances, and refresh-ahead.
 */
@NullMarked
package dev.sm.internal.cache.loading;

import org.jspecify.annotations.NullMarked;
