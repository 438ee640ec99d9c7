package dev.sm.cache;

import java.util.Map;

import dev.sm.continuum.ContinuumSpec;
import org.jspecify.annotations.Nullable;

/**
 * Starts, ends and observes migrations. A <em>migration</em> moves keys between the nodes
 * of a cache pool while the application keeps using them, for example to fill a new
 * server. You give each node, by its name in the configuration, a weight, which decides
 * its share of the keys. A node that you omit holds no keys afterwards.
 * <p>
 * A migration can also change the <em>continuum</em>, which is the rule that maps a key
 * to its node. Thread-safe.
 */
public interface PoolMigrations {

	/**
	 * Estimates what a migration would move.
	 * @param pool the pool
	 * @param weights the weight of each node afterwards
	 * @return the estimate, with the share of all possible keys per pair of nodes
	 * @throws MigrationRefusedException if the migration is not possible
	 */
	default MigrationPlan plan(String pool, Map<String, Integer> weights) {
		return plan(pool, weights, null);
	}

	/**
	 * Estimates what a migration to another continuum would move.
	 * @param pool the pool
	 * @param weights the weight of each node afterwards; empty for the current weights
	 * @param continuum the new algorithm, hash and hash tag, without nodes, or {@code
	 * null} for the current ones
	 * @return the estimate, with the share of all possible keys per pair of nodes
	 * @throws MigrationRefusedException if the migration is not possible
	 */
	MigrationPlan plan(String pool, Map<String, Integer> weights, @Nullable ContinuumSpec continuum);

	/**
	 * Starts a migration.
	 * @param pool the pool
	 * @param weights the weight of each node afterwards
	 * @param mode the mode of the migration
	 * @return the status
	 * @throws MigrationRefusedException if the migration is not possible
	 */
	default MigrationStatus begin(String pool, Map<String, Integer> weights, MigrationMode mode) {
		return begin(pool, weights, null, mode);
	}

	/**
	 * Starts a migration to another continuum, such as {@code
	 * ContinuumSpec.of("weighted")}.
	 * @param pool the pool
	 * @param weights the weight of each node afterwards; empty for the current weights
	 * @param continuum the new algorithm, hash and hash tag, without nodes, or {@code
	 * null} for the current ones
	 * @param mode the mode of the migration
	 * @return the status
	 * @throws MigrationRefusedException if the migration is not possible
	 */
	default MigrationStatus begin(String pool, Map<String, Integer> weights, @Nullable ContinuumSpec continuum,
			MigrationMode mode) {
		return begin(pool, weights, continuum, mode, false);
	}

	/**
	 * Starts a migration, also of a pool without a {@code key-prefix}. Such a pool cannot
	 * tell its keys from other data in Redis, which a migration would move or delete.
	 * @param pool the pool
	 * @param weights the weight of each node afterwards; empty for the current weights
	 * @param continuum the new algorithm, hash and hash tag, without nodes, or {@code
	 * null} for the current ones
	 * @param mode the mode of the migration
	 * @param ownsAllKeys whether you confirm that the old and the new nodes hold no other
	 * data; not needed if the pool has a {@code key-prefix} or {@code owns-all-keys}
	 * @return the status
	 * @throws MigrationRefusedException if the migration is not possible
	 */
	MigrationStatus begin(String pool, Map<String, Integer> weights, @Nullable ContinuumSpec continuum,
			MigrationMode mode, boolean ownsAllKeys);

	/**
	 * Ends a migration, as you must do for a {@linkplain MigrationMode#PASSIVE passive}
	 * one.
	 * @param pool the pool
	 * @return the status
	 * @throws MigrationRefusedException if it cannot end now
	 */
	MigrationStatus end(String pool);

	/**
	 * Aborts a migration and moves the keys back. The status then says that it is
	 * {@linkplain MigrationStatus#aborting() aborting}, until it ends by itself. Another
	 * abort meanwhile changes nothing.
	 * @param pool the pool
	 * @return the status
	 * @throws MigrationRefusedException if it cannot be aborted now
	 */
	MigrationStatus abort(String pool);

	/**
	 * Returns the status of a pool's migration.
	 * @param pool the pool
	 * @return the status, with phase {@code STABLE} if no migration is running
	 * @throws MigrationRefusedException if the pool does not exist
	 */
	MigrationStatus status(String pool);

}
