package dev.sm.internal.cache.bootstrap;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.cache.MigrationRefusedException;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.PoolRefresh;
import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.migration.InitialWeights;
import dev.sm.internal.cache.migration.MigrationDriver;
import dev.sm.internal.cache.node.TimeoutDriver;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registry of the pools that an application has created, with their shared components.
 * Thread-safe.
 */
final class PoolRegistry {

	private static final Logger logger = LoggerFactory.getLogger(Pools.class);

	private final Map<String, Pool> pools;

	private final Map<String, ShardedTemplate> templates = new LinkedHashMap<>();

	private final PoolMigrations migrations;

	private final TimeoutDriver deadlines;

	private final @Nullable MigrationDriver driver;

	private final @Nullable PoolRefresher refresher;

	PoolRegistry(Map<String, Pool> pools, PoolBootstrap.Beside parts) {
		this.pools = pools;
		this.migrations = parts.migrations();
		this.deadlines = parts.deadlines();
		this.driver = parts.driver();
		this.refresher = parts.refresher();

		pools.forEach((name, pool) -> this.templates.put(name, new DefaultShardedTemplate(pool)));
	}

	ShardedTemplate template(String pool) {
		return Objects.requireNonNull(this.templates.get(pool));
	}

	PoolMigrations migrations() {
		return this.migrations;
	}

	/** Applies reloaded settings, see {@link Pools#refresh(Collection)}. */
	synchronized Map<String, PoolRefresh.Outcome> refresh(Collection<PoolSettings> settings) {
		Map<String, PoolRefresh.Outcome> outcomes = new LinkedHashMap<>();
		Set<String> gone = new TreeSet<>(this.pools.keySet());
		for (PoolSettings next : settings) {
			Pool pool = this.pools.get(next.name());
			gone.remove(next.name());
			outcomes.put(next.name(), (pool != null) ? refresh(pool, next)
					: PoolRefresher.refused(next.name(), "it is new. Restart the instances to create it"));
		}
		gone.forEach((name) -> outcomes.put(name, PoolRefresher.refused(name,
				"it was removed from the configuration. Restart the instances to remove it")));
		return outcomes;
	}

	private PoolRefresh.Outcome refresh(Pool pool, PoolSettings next) {
		return (this.refresher != null) ? this.refresher.apply(pool, next) : PoolRefresher.applyCredentials(pool, next);
	}

	/** Starts the migrations of pools whose {@code on-change} is {@code migrate}. */
	void migrateToConfigured() {
		if (!(this.migrations instanceof LivePoolMigrations live)) {
			return;
		}
		this.pools.values()
			.stream()
			.filter((pool) -> pool.settings().onChange() == PoolSettings.OnChange.MIGRATE)
			.filter((pool) -> pool.settings().type() == PoolSettings.Type.SHARDED)
			.forEach((pool) -> {
				try {
					live.beginAutomatically(pool.name(), InitialWeights.configured(pool.settings()));
				}
				catch (MigrationRefusedException ex) {
					logger.info("Pool '{}' cannot migrate to its configured weights now: {}", pool.name(),
							ex.getMessage());
				}
			});
	}

	List<String> problems(String pool) {
		return (this.migrations instanceof LivePoolMigrations live) ? live.problems(pool) : List.of();
	}

	void close() {
		if (this.driver != null) {
			this.driver.close();
		}
		this.pools.values().forEach(Pool::close);
		this.deadlines.close();
	}

}
