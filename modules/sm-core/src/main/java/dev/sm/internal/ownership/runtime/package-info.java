/**
 * Runs shard ownership: connects the participant and the controller to threads, the
 * clock, the coordination store and the application's handlers.
 * <p>
 * Begin with {@code ShardingRuntime}, which has one {@code ServiceDriver} for each
 * service. The driver feeds events to an {@code OwnershipStateMachine}, and performs the
 * resulting actions through {@code StoreActions} and {@code HandlerActions}. Applications
 * and operators use {@code DefaultShardManager}, on their own threads. Calls ask
 * {@code ShardLookup} about their shards.
 */
@NullMarked
package dev.sm.internal.ownership.runtime;

import org.jspecify.annotations.NullMarked;
