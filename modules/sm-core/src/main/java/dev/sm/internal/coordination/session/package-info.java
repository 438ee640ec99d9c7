/**
 * The session of this instance in the coordination store, and the event loop of its state
 * machines.
 * <p>
 * The reasons for the design are in {@code design/decisions/0016-two-sessions.md}.
 */
@NullMarked
package dev.sm.internal.coordination.session;

import org.jspecify.annotations.NullMarked;
