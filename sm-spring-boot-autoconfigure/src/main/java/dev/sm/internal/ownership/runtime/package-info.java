/**
 * Threads, clock, I/O, and requests of operators.
 */
@NullMarked
package dev.sm.internal.ownership.runtime;

import org.jspecify.annotations.NullMarked;
