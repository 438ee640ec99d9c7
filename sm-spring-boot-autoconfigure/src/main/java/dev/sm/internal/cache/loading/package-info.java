/**
 * One load of a missing value among all instances, and evictions that cancel it.
 */
@NullMarked
package dev.sm.internal.cache.loading;

import org.jspecify.annotations.NullMarked;
