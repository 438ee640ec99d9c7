package dev.sm.internal.operations.console;

import java.util.List;
import java.util.Map;

import dev.sm.continuum.ContinuumDiff;
import org.jspecify.annotations.Nullable;

/**
 * Migration of a pool as a flow between nodes.
 *
 * @param phase its phase, {@code STABLE} if none is running
 * @param remaining the number of remaining keys, if that is known
 * @param share the share of the key space that moves
 * @param startedAt when it started, in milliseconds since 1970
 * @param flows the flow between each pair of nodes; empty if that is unknown
 */
record MigrationFlow(String pool, String phase, @Nullable String mode, Map<String, Integer> from,
		Map<String, Integer> to, long moved, @Nullable Long remaining, double share, @Nullable Long startedAt,
		List<ContinuumDiff.Move> flows) {

}
