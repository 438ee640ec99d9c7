/**
 * The planner, which assigns shards to participants.
 */
@NullMarked
package dev.sm.internal.ownership.planner;

import org.jspecify.annotations.NullMarked;
