/**
 * Observations of commands to nodes, calls of shard handlers, and handoffs, which also
 * create traces.
 */
@NullMarked
package dev.sm.internal.operations.observation;

import org.jspecify.annotations.NullMarked;
