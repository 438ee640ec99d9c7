/**
 * Cached state of the store, safety invariants, events and actions.
 */
@NullMarked
package dev.sm.manager.state;

import org.jspecify.annotations.NullMarked;
