/**
 * Durable states, whose updates reach the table before they return. Concurrent updates of
 * a key share one write.
 */
@NullMarked
package dev.sm.internal.state.durable;

import org.jspecify.annotations.NullMarked;
