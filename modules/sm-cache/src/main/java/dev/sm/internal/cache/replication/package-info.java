/**
 * Replicated pools, with quorum writes, hedged reads and the repair of missed writes.
 * Begin with {@code Replicas}. {@code ReadReplicaRouter} is separate: it reads from
 * replicas that the servers themselves keep up to date.
 */
@NullMarked
package dev.sm.internal.cache.replication;

import org.jspecify.annotations.NullMarked;
