/**
 * Health indicators for ownership and pools.
 */
@NullMarked
package dev.sm.health;

import org.jspecify.annotations.NullMarked;
