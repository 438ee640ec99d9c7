package dev.sm.internal.operations.console;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import dev.sm.cache.MigrationStatus;
import dev.sm.cache.PoolDescription;
import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumDiff;
import dev.sm.continuum.ContinuumDiff.Move;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.internal.operations.operator.MigrationView;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ConcurrentLruCache;

/**
 * Factory for the flows of migrations. It computes the flows between nodes once for each
 * pair of weights, and caches them.
 */
final class MigrationFlows {

	private final ConcurrentLruCache<Change, List<Move>> moves = new ConcurrentLruCache<>(64,
			(change) -> ContinuumDiff.between(continuum(change.from()), continuum(change.to())).moves());

	List<MigrationFlow> of(ConsoleView view) {
		List<MigrationFlow> flows = new ArrayList<>();
		view.migrations().forEach((pool, status) -> flows.add(of(pool, status, view.pools().get(pool))));
		return flows;
	}

	private MigrationFlow of(String pool, MigrationStatus status, @Nullable PoolDescription description) {
		Change change = new Change(status.from(), status.to());
		// only for the default algorithm do the weights determine the pairs; for others,
		// the page shows the total flow of each node
		boolean pairsKnown = status.mode() != null && !status.from().equals(status.to()) && description != null
				&& description.algorithm().equals("weighted");
		return new MigrationFlow(pool, MigrationView.of(status), MigrationView.versionOf(status),
				pairsKnown ? this.moves.get(change) : List.of());
	}

	private static Continuum continuum(Map<String, Integer> weights) {
		return Continuum.of(new ContinuumSpec("weighted", weights, null, null));
	}

	/**
	 * @param version what a request passes back, so that it applies only to this state
	 * @param flows the flow between each pair of nodes; empty if that is unknown
	 */
	record MigrationFlow(String pool, MigrationView status, String version, List<Move> flows) {

	}

	/** Change of weights by a migration. */
	private record Change(Map<String, Integer> from, Map<String, Integer> to) {

	}

}
