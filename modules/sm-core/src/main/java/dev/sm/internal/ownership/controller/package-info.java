/**
 * The controller: the one participant of a service that is elected to decide who owns
 * which shard.
 * <p>
 * Begin with {@link dev.sm.internal.ownership.controller.ControllerStateMachine}. It gets
 * a plan from {@code PlanRequestFactory}, lets {@code RebalanceExecutor} choose the next
 * safe steps towards that plan, and commits them as an {@code AssignmentTransaction}. The
 * progress of every handoff is in the store, so a new controller continues where the
 * previous one stopped.
 * <p>
 * These classes run on the event loop, and are not thread-safe. They do no I/O and read
 * no clock: {@code nowNanos} is the monotonic time in nanoseconds, and each {@code wake}
 * method reports when its class needs to be called again.
 * <p>
 * The reasons for the design are in {@code design/decisions/0004-epochs.md} and
 * {@code design/decisions/0006-direct-handoff.md}.
 */
@NullMarked
package dev.sm.internal.ownership.controller;

import org.jspecify.annotations.NullMarked;
