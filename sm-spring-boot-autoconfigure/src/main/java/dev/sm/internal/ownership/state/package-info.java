/**
 * Cached state of the store, safety invariants, events and actions.
 */
@NullMarked
package dev.sm.internal.ownership.state;

import org.jspecify.annotations.NullMarked;
