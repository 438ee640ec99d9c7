/**
 * Health indicators for ownership and pools.
 */
@NullMarked
package dev.sm.internal.operations.health;

import org.jspecify.annotations.NullMarked;
