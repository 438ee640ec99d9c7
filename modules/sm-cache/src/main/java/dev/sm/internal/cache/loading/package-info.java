/**
 * Read-through loading: only one caller among all instances loads a missing value, and a
 * delete cancels that load. Begin with {@code Loads}. {@code Lease} explains how loads
 * and {@code Evictions} coordinate.
 */
@NullMarked
package dev.sm.internal.cache.loading;

import org.jspecify.annotations.NullMarked;
