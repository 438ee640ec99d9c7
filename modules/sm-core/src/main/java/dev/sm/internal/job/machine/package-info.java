/**
 * Decides when a job runs for a shard, and what the coordination store keeps about it.
 * Nothing here reads a clock or starts a thread: a driver passes in the time with each
 * event, and carries out the resulting actions.
 * <p>
 * There are two kinds of time. A wall time is an {@link java.time.Instant} from the
 * application's clock, which may be wrong, jump or stand still. Only wall times are
 * stored. A monotonic time is a {@code long} of nanoseconds from about 0, and has a
 * meaning only on this instance. Its name ends in {@code Nanos}.
 * <p>
 * A run is <em>aborted</em> if a crash, a shutdown or the loss of its shard ends it.
 * Messages and the user's documentation call that "cut off".
 * <p>
 * The reasons for the design are in {@code design/decisions/0017-progress-of-jobs.md}.
 */
@NullMarked
package dev.sm.internal.job.machine;

import org.jspecify.annotations.NullMarked;
