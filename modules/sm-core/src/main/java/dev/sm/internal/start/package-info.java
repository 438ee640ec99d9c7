/**
 * The exception with which any package stops the start, and says what to change.
 */
@NullMarked
package dev.sm.internal.start;

import org.jspecify.annotations.NullMarked;
