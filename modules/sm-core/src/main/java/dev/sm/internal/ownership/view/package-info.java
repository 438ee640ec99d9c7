/**
 * What one instance knows about a service in the coordination store. The participant and
 * the controller both decide from this view.
 * <p>
 * Begin with {@code ServiceState}, which holds the parsed documents. {@code ServiceCache}
 * keeps it up to date by listing and watching keys. Nothing here does I/O: a state
 * machine puts a {@code ServiceAction} into the {@code ActionQueue}, and later receives
 * the result as a {@code ServiceEvent}. The mutable classes are used only on the event
 * loop, and other threads read a {@code DocumentSnapshot}.
 */
@NullMarked
package dev.sm.internal.ownership.view;

import org.jspecify.annotations.NullMarked;
