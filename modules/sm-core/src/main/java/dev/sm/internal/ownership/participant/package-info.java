/**
 * The participant: the part of an instance that holds shards. It registers in the store,
 * has the handler add and drop the shards that the controller assigns, and reports what
 * it holds in its status document.
 * <p>
 * Begin with {@code ParticipantStateMachine}, and then read {@code LocalShard}, which is
 * the life cycle of one shard. {@code StatusWrite} hands a dropped shard to its next
 * owner. These classes run on the event loop, and only request I/O and handler calls as
 * actions. Other threads see just the {@code OwnedShard}s.
 * <p>
 * The reasons for the design are in {@code design/decisions/0006-direct-handoff.md}.
 */
@NullMarked
package dev.sm.internal.ownership.participant;

import org.jspecify.annotations.NullMarked;
