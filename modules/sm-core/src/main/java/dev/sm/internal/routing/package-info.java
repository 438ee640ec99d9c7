/**
 * Finds the owner of a key.
 */
@NullMarked
package dev.sm.internal.routing;

import org.jspecify.annotations.NullMarked;
