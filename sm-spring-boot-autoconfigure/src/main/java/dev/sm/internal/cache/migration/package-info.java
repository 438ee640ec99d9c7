/**
 * Migrations, which move the keys of a pool to new weights.
 */
@NullMarked
package dev.sm.internal.cache.migration;

import org.jspecify.annotations.NullMarked;
