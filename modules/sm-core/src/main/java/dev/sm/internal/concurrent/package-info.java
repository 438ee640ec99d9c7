/**
 * Threads and futures: what every other package may use.
 */
@NullMarked
package dev.sm.internal.concurrent;

import org.jspecify.annotations.NullMarked;
