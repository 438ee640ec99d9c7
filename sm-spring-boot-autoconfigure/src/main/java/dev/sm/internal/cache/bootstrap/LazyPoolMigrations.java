package dev.sm.internal.cache.bootstrap;

import java.util.Map;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationPlan;
import dev.sm.cache.MigrationStatus;
import dev.sm.cache.PoolMigrations;
import dev.sm.continuum.ContinuumSpec;
import org.jspecify.annotations.Nullable;

/**
 * Migrations of pools that are created on first use.
 */
record LazyPoolMigrations(Pools pools) implements PoolMigrations {

	private PoolMigrations migrations() {
		return this.pools.made().migrations();
	}

	@Override
	public MigrationPlan plan(String pool, Map<String, Integer> weights, @Nullable ContinuumSpec continuum) {
		return migrations().plan(pool, weights, continuum);
	}

	@Override
	public MigrationStatus begin(String pool, Map<String, Integer> weights, @Nullable ContinuumSpec continuum,
			MigrationMode mode) {
		return migrations().begin(pool, weights, continuum, mode);
	}

	@Override
	public MigrationStatus end(String pool) {
		return migrations().end(pool);
	}

	@Override
	public MigrationStatus abort(String pool) {
		return migrations().abort(pool);
	}

	@Override
	public MigrationStatus status(String pool) {
		return migrations().status(pool);
	}

}
