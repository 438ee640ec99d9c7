/**
 * The planner, which assigns shards to participants.
 */
@NullMarked
package dev.sm.shard.planner;

import org.jspecify.annotations.NullMarked;
