/**
 * Threads, clock, I/O, and requests of operators.
 */
@NullMarked
package dev.sm.manager.runtime;

import org.jspecify.annotations.NullMarked;
