package dev.sm.internal.cache.bootstrap;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import dev.sm.cache.PoolMigrations;
import dev.sm.continuum.ContinuumAlgorithms;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.cache.FailoverSettings;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.command.PlainCodec;
import dev.sm.internal.cache.migration.InitialPhaseLoader;
import dev.sm.internal.cache.migration.MigrationDriver;
import dev.sm.internal.cache.node.TimeoutDriver;
import dev.sm.internal.cache.pool.Pool;
import org.jspecify.annotations.Nullable;

/**
 * Startup of an application's pools, from the settings of a {@link PoolsBuilder}.
 */
final class PoolBootstrap {

	private final PoolsBuilder given;

	private final TimeoutDriver deadlines;

	private final NearPools near;

	private final TopologyFactory factory;

	private final PoolAssembler maker;

	PoolBootstrap(PoolsBuilder given) {
		this.given = given;
		this.deadlines = new TimeoutDriver(given.clock);
		this.near = new NearPools(given.near, this.deadlines.clock());
		this.factory = new TopologyFactory(new ContinuumAlgorithms(given.algorithms), given.factories,
				this.deadlines.clock(), this.near, given.decorator);
		this.maker = new PoolAssembler(this.factory, this.deadlines,
				(given.codec != null) ? given.codec : new PlainCodec(), given.listener, given.loadExecutor, given.zone);
	}

	PoolRegistry pools(boolean lazy) {
		CoordinationStore store = this.given.store;
		MigrationDriver driver = (store != null)
				? new MigrationDriver(store, this.given.participant, this.given.sessionTtl) : null;
		Map<String, Pool> pools = new LinkedHashMap<>();
		try {
			open(pools, driver, store);

		}
		catch (RuntimeException ex) {
			if (driver != null) {
				driver.close();
			}
			pools.values().forEach(Pool::close);
			throw ex;
		}
		PoolRegistry made = new PoolRegistry(pools, beside(pools, driver, store));
		pools.values().forEach((pool) -> pool.near(this.near.of(pool.name())));
		pools.values().forEach((pool) -> pool.failoverPools(pools));
		CompletableFuture<Void> ready = CompletableFuture
			.allOf(pools.values().stream().map(Pool::warmUp).toArray(CompletableFuture<?>[]::new));
		made.migrateToConfigured();
		if (lazy) {
			// an operation waits for the pools: loading the client must not use up its
			// time
			ready.join();
		}
		return made;
	}

	private void open(Map<String, Pool> pools, @Nullable MigrationDriver driver, @Nullable CoordinationStore store) {
		InitialPhaseLoader phases = (store != null)
				? new InitialPhaseLoader(store, this.given.storePrefix, this.given.startTimeout) : null;
		for (PoolSettings pool : this.given.settings) {
			if (pools.containsKey(pool.name())) {
				throw new InvalidPoolException(pool.name(), "is configured twice");
			}
			boolean migrates = pool.type() == PoolSettings.Type.SHARDED;
			checkFailoverPool(pool);
			pools.put(pool.name(), (migrates && store != null && driver != null && phases != null)
					? this.maker.shared(pool, phases, driver, store, this.given.storePrefix) : this.maker.alone(pool));
		}
	}

	private Beside beside(Map<String, Pool> pools, @Nullable MigrationDriver driver,
			@Nullable CoordinationStore store) {
		PoolMigrationsView view = new PoolMigrationsView(pools, this.factory);
		if (store == null || driver == null) {
			return new Beside(view, this.deadlines, driver, null);
		}
		driver.start();
		LivePoolMigrations live = new LivePoolMigrations(pools, view, store, this.given.storePrefix, driver,
				this.given.sharedStore);
		return new Beside(live, this.deadlines, driver, new PoolRefresher(live, driver, this.maker));
	}

	private void checkFailoverPool(PoolSettings pool) {
		FailoverSettings failover = pool.failover();
		if (failover == null) {
			return;
		}
		PoolSettings target = this.given.settings.stream()
			.filter((other) -> other.name().equals(failover.pool()))
			.findFirst()
			.orElseThrow(() -> new InvalidPoolException(pool.name(),
					"'failover-pool' must name a pool that is configured (was '" + failover.pool() + "')"));
		if (target.failover() != null || target.type() != PoolSettings.Type.SHARDED) {
			throw new InvalidPoolException(pool.name(), "'failover-pool' must name a pool of type 'sharded' without a"
					+ " failover pool of its own (was '" + failover.pool() + "')");
		}
	}

	/**
	 * Components that the pools share.
	 *
	 * @param driver takes part in migrations, or {@code null} without a store
	 * @param refresher applies reloaded configuration, or {@code null} without a store
	 */
	record Beside(PoolMigrations migrations, TimeoutDriver deadlines, @Nullable MigrationDriver driver,
			@Nullable PoolRefresher refresher) {

	}

}
