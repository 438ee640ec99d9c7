/**
 * The session of this instance in the coordination store, and the event loop of its state
 * machines.
 */
@NullMarked
package dev.sm.internal.coordination.session;

import org.jspecify.annotations.NullMarked;
