/**
 * Decides when a job runs for a shard, and what the coordination store keeps about it.
 * Nothing here reads a clock or starts a thread.
 * <p>
 * There are two kinds of time. {@code wall} is the application's clock in milliseconds,
 * which may be wrong, jump or stand still. {@code now} is monotonic, in nanoseconds from
 * about 0, and has a meaning only on this instance. Names that end in {@code At} are
 * monotonic.
 */
@NullMarked
package dev.sm.internal.job.machine;

import org.jspecify.annotations.NullMarked;
