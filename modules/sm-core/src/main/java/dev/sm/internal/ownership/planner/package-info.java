/**
 * Computes which participant should own each shard, so that the load is even and few
 * shards move. This is a pure function, which the controller calls: it knows no store,
 * session or clock. Begin with {@link dev.sm.internal.ownership.planner.Planner}, and
 * then read {@code Model}.
 * <p>
 * A shard's <em>owner</em> has it now, and its <em>target</em> should have it. Its
 * <em>size</em> is its weight, or its measured load. Each <em>group</em> of shards is
 * balanced by itself. A <em>cohort</em> is the part of a group that the same participants
 * may own. A participant's <em>even share</em> is what it would get, according to its
 * weight, if shards could be divided freely.
 */
@NullMarked
package dev.sm.internal.ownership.planner;

import org.jspecify.annotations.NullMarked;
