package dev.sm.internal.cache.bootstrap;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import dev.sm.cache.MigrationRefusedException;
import dev.sm.cache.PoolDescription.NodeInfo;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.PoolRefresh;
import dev.sm.cache.ShardedTemplate;
import dev.sm.cache.ShardedTemplates;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.migration.InitialWeights;
import dev.sm.internal.cache.migration.MigrationRuntime;
import dev.sm.internal.cache.node.PoolTimer;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.concurrent.Futures;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The pools of an application, with the threads and the session that they share.
 * Thread-safe.
 */
public final class Pools implements ShardedTemplates, AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(Pools.class);

	private final Map<String, Pool> pools = new LinkedHashMap<>();

	private final Map<String, ShardedTemplate> templates = new LinkedHashMap<>();

	private final PoolTimer timer;

	private final MigrationRuntime runtime;

	private final LivePoolMigrations migrations;

	private final PoolRefresher refresher;

	private final CompletableFuture<Void> warmUp;

	private final @Nullable String warning;

	private final List<Runnable> refreshListeners = new CopyOnWriteArrayList<>();

	/**
	 * Creates the pools. Waits for the store, and briefly for the nodes if the store is
	 * shared.
	 * @param warning what health says about these settings, or {@code null}
	 * @throws InvalidPoolException if a pool cannot start with its settings
	 * @throws dev.sm.coordination.CoordinationException if the store did not respond in
	 * time
	 */
	public Pools(List<PoolSettings> settings, @Nullable String warning, PoolCoordination coordination,
			PoolComponents components) {
		this.warning = warning;
		this.timer = new PoolTimer(components.clock());
		this.runtime = new MigrationRuntime(coordination.store(), coordination.participantId(),
				coordination.sessionTtl());
		PoolFactory factory = new PoolFactory(coordination, components, this.timer, this.runtime);
		try {
			// A failover pool must exist before the pools that use it. It cannot have a
			// failover pool itself, so it is enough to create those without one first.
			settings.stream()
				.sorted(Comparator.comparing((pool) -> pool.failover() != null))
				.forEach((pool) -> this.pools.put(pool.name(), factory.create(pool, this.pools)));
		}
		catch (RuntimeException ex) {
			close();
			throw ex;
		}
		this.migrations = new LivePoolMigrations(new MigrationPlanner(this.pools, factory.continua()), coordination,
				this.runtime, factory::instances, null);
		this.refresher = new PoolRefresher(this.migrations, this.runtime, factory);
		// An application without pools needs no session for them.
		if (!this.pools.isEmpty()) {
			this.runtime.start();
		}
		for (Pool pool : this.pools.values()) {
			this.templates.put(pool.name(), new DefaultShardedTemplate(pool));
			pool.dispatcher().start();
			logNodes(pool);
		}

		this.warmUp = Futures.each(this.pools.values(), (pool) -> pool.warmUp()
			.completeOnTimeout(null, pool.settings().timeout().toMillis(), TimeUnit.MILLISECONDS));
		settings.forEach(this::migrateToConfigured);
	}

	private static void logNodes(Pool pool) {
		List<String> nodes = new ArrayList<>();
		Map<String, String> addresses = new HashMap<>();
		pool.settings().nodes().forEach((node) -> addresses.put(node.id(), node.address()));
		for (NodeInfo node : pool.describe().nodes()) {
			// Shares only order the nodes of a replicated pool, each of which has all
			// keys.
			double share = (pool.settings().type() == PoolSettings.Type.REPLICATED) ? Math.min(node.weight(), 1)
					: node.share();
			nodes.add(String.format(Locale.ROOT, "%s (%s, %.1f%% of the keys)", node.name(), addresses.get(node.name()),
					100 * share));
		}
		logger.info("Pool '{}' is {}, and has the nodes {}", pool.name(),
				pool.settings().type().name().toLowerCase(Locale.ROOT), String.join(", ", nodes));
	}

	/**
	 * Waits until every node has responded to a first ping, for at most its pool's
	 * timeout.
	 */
	public void awaitWarmUp() {
		this.warmUp.join();
	}

	private void migrateToConfigured(PoolSettings pool) {
		if (pool.migration().onChange() != PoolSettings.OnChange.MIGRATE || pool.type() != PoolSettings.Type.SHARDED) {
			return;
		}
		Map<String, Integer> configured = InitialWeights.configured(pool);
		try {
			this.migrations.beginAutomatically(pool.name(), configured);
		}
		catch (MigrationRefusedException ex) {
			// Usually the pool already has these weights, or another instance has begun
			// the migration. Neither deserves a warning.
			if (!configured.equals(this.migrations.status(pool.name()).to())) {
				logger.warn("Pool '{}' cannot migrate to its configured weights: {}", pool.name(), ex.getMessage());
			}
		}
	}

	@Override
	public Set<String> names() {
		return Collections.unmodifiableSet(this.pools.keySet());
	}

	@Override
	public ShardedTemplate get(String pool) {
		ShardedTemplate template = this.templates.get(pool);
		if (template == null) {
			throw new IllegalArgumentException(
					"there is no pool '" + pool + "'; there are " + String.join(", ", new TreeSet<>(names())));
		}
		return template;
	}

	public PoolMigrations migrations() {
		return this.migrations;
	}

	/** Applies reloaded settings, see {@link PoolRefresh}. */
	public synchronized Map<String, PoolRefresh.Outcome> refresh(Collection<PoolSettings> settings) {
		Map<String, PoolRefresh.Outcome> outcomes = new LinkedHashMap<>();
		Set<String> gone = new TreeSet<>(names());
		for (PoolSettings next : settings) {
			Pool pool = this.pools.get(next.name());
			gone.remove(next.name());
			outcomes.put(next.name(), (pool != null) ? this.refresher.apply(pool, next)
					: PoolRefresher.refused(next.name(), "it is new. Restart the instances to create it"));
		}
		gone.forEach((name) -> outcomes.put(name, PoolRefresher.refused(name,
				"it was removed from the configuration. Restart the instances to remove it")));
		this.refreshListeners.forEach(Runnable::run);
		return outcomes;
	}

	/** Adds a listener that runs after each refresh, which may have added nodes. */
	public void addRefreshListener(Runnable listener) {
		this.refreshListeners.add(listener);
	}

	/**
	 * Describes what an operator should correct, although the pool may serve all keys.
	 */
	public List<String> problems(String pool) {
		return Stream
			.concat(Stream.of(this.warning, this.migrations.status(pool).problem()).filter(Objects::nonNull),
					this.migrations.problems(pool).stream())
			.toList();
	}

	/** Closes all nodes. Operations in flight fail, as do all later ones. */
	@Override
	public void close() {
		this.runtime.close();
		this.pools.values().forEach(Pool::close);
		this.timer.close();
	}

}
