/**
 * Jobs, which run on a schedule where a shard is owned. Begin with
 * {@link dev.sm.job.ShardScheduled}. {@link dev.sm.job.Jobs} starts, pauses and inspects
 * them.
 */
@NullMarked
package dev.sm.job;

import org.jspecify.annotations.NullMarked;
