package dev.sm.internal.cache.bootstrap;

import java.time.Duration;
import java.util.List;

import dev.sm.cache.MigrationRefusedException;
import dev.sm.cache.PoolRefresh.Outcome;
import dev.sm.cache.PoolRefresh.Result;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettings.OnChange;
import dev.sm.internal.cache.migration.InitialWeights;
import dev.sm.internal.cache.migration.MigrationParticipant;
import dev.sm.internal.cache.migration.MigrationRuntime;
import dev.sm.internal.cache.node.ConfiguredNodes;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.InvalidNodeException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies a refreshed configuration to a running pool: it changes credentials, adds
 * nodes, and starts a migration if the pool is set to do so. {@link Pools} calls it for
 * one pool at a time.
 */
final class PoolRefresher {

	private static final Logger logger = LoggerFactory.getLogger(PoolRefresher.class);

	private static final Duration ADOPTION_TIMEOUT = Duration.ofSeconds(10);

	private final LivePoolMigrations migrations;

	private final MigrationRuntime runtime;

	private final PoolFactory factory;

	PoolRefresher(LivePoolMigrations migrations, MigrationRuntime runtime, PoolFactory factory) {
		this.migrations = migrations;
		this.runtime = runtime;
		this.factory = factory;
	}

	Outcome apply(Pool pool, PoolSettings next) {
		MigrationParticipant participant = this.runtime.participant(pool.name());
		ConfiguredNodes configured = pool.configured();
		if (participant == null) {
			return applyCredentials(pool, next);
		}
		PoolChange change;
		List<PoolNode> added = List.of();
		try {
			change = PoolChange.of(configured.settings(), next, participant.known().phase());
			added = this.factory.addedNodes(change, configured, this.runtime.guardOf(pool.name()));
			// This changes the running pool, so nothing after it may refuse the refresh.
			NodeCredentials.apply(configured.settings(), next, configured.nodes());
		}
		catch (InvalidPoolException | InvalidNodeException ex) {
			added.forEach(PoolNode::close);
			return refused(pool.name(), String.valueOf(ex.getMessage()));
		}
		configured.change(change.settings(), added);
		added.forEach(PoolNode::warmUp);
		if (!added.isEmpty()) {
			this.factory.instances(pool.name()).onNodesAdded(change.settings());
		}
		Futures.await(participant.onConfigurationChanged(), ADOPTION_TIMEOUT);
		return applyWeights(pool.name(), change);
	}

	/** Refreshes a replicated pool, in which only credentials may change. */
	private static Outcome applyCredentials(Pool pool, PoolSettings next) {
		try {
			PoolChange.refuseAllButCredentials(pool.settings(), next);
			NodeCredentials.apply(pool.settings(), next, pool.topology().nodes());
			pool.configured().change(next, List.of());
			return new Outcome(Result.UNCHANGED, null);
		}
		catch (InvalidPoolException | InvalidNodeException ex) {
			return refused(pool.name(), String.valueOf(ex.getMessage()));
		}
	}

	/** Keeps the stored weights, or starts a migration to the configured ones. */
	private Outcome applyWeights(String pool, PoolChange change) {
		if (change.weightsMatch()) {
			return new Outcome(change.added().isEmpty() ? Result.UNCHANGED : Result.KEPT, null);
		}
		if (change.settings().migration().onChange() != OnChange.MIGRATE) {
			change.weights().warnings().forEach(logger::warn);
			return new Outcome(Result.KEPT, String.join("; ", change.weights().warnings()));
		}
		try {
			this.migrations.beginAutomatically(pool, InitialWeights.configured(change.settings()));
			return new Outcome(Result.MIGRATING, null);
		}
		catch (MigrationRefusedException ex) {
			String reason = "it cannot migrate to its configured weights now: " + ex.getMessage();
			logger.warn("Pool '{}': {}", pool, reason);
			return new Outcome(Result.KEPT, reason);
		}
	}

	static Outcome refused(String pool, String reason) {
		logger.error("The changed configuration of pool '{}' is invalid: {}", pool, reason);
		return new Outcome(Result.REFUSED, reason);
	}

}
