package dev.sm.internal.cache.migration;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.cache.node.ConfiguredNodes;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.cache.topology.TopologyHistory;

/**
 * What a {@link MigrationParticipant} needs to know about its pool.
 *
 * @param instance the participant id of this instance
 * @param names the keys of the pool's documents
 * @param connections the name of this instance's connections
 * @param topology creates the topology of a view
 * @param confirmationTimeoutNanos the time that a participant has to confirm a phase, in
 * nanoseconds
 * @param rejoinTimeNanos the time in which all instances notice that their sessions are
 * lost, in nanoseconds
 * @param addressCheck fails while instances disagree about the address of a node
 */
public record MigrationContext(String pool, String instance, PoolNames names, String connections,
		CoordinationStore store, TopologyHistory topologies, Function<Phase.View, Topology> topology,
		ConfiguredNodes nodes, long confirmationTimeoutNanos, long rejoinTimeNanos,
		Supplier<CompletableFuture<?>> addressCheck) {

}
