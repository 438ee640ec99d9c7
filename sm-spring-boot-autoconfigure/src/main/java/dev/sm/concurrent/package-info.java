/**
 * Threads and futures: what every other package may use.
 */
@NullMarked
package dev.sm.concurrent;

import org.jspecify.annotations.NullMarked;
