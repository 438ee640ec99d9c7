/**
 * Jobs: finds the {@code @ShardScheduled} methods, and runs them when the state machine
 * in {@code machine} says so.
 */
@NullMarked
package dev.sm.internal.job;

import org.jspecify.annotations.NullMarked;
