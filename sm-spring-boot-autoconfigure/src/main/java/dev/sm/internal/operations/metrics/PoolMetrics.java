package dev.sm.internal.operations.metrics;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

import dev.sm.cache.MigrationStatus;
import dev.sm.cache.NearCacheStatistics;
import dev.sm.cache.PoolDescription.NodeInfo;
import dev.sm.cache.PoolDescription.NodeState;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.ShardedTemplate;
import dev.sm.cache.ShardedTemplates;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.bootstrap.Pools;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.jspecify.annotations.Nullable;

/**
 * Metrics of the pools' nodes, as last known: reading them sends no request to a node.
 * Thread-safe.
 */
public final class PoolMetrics implements MeterBinder {

	private final ShardedTemplates templates;

	/** The pools' migrations, or {@code null} if there are none. */
	private final @Nullable PoolMigrations migrations;

	public PoolMetrics(ShardedTemplates templates, @Nullable PoolMigrations migrations) {
		this.templates = templates;
		this.migrations = migrations;
	}

	@Override
	public void bindTo(MeterRegistry registry) {
		Set<List<String>> boundNodes = ConcurrentHashMap.newKeySet();
		bindNodes(registry, boundNodes);
		if (this.templates instanceof Pools pools) {
			pools.addRefreshListener(() -> bindNodes(registry, boundNodes));
		}
		for (String pool : this.templates.names()) {
			ShardedTemplate template = this.templates.get(pool);
			template.near().ifPresent((counts) -> near(registry, template));
			if (this.migrations != null) {
				migration(registry, this.migrations, pool);
			}
		}
	}

	/**
	 * Registers the gauges of the nodes that have none yet.
	 * @param boundNodes the pool and the name of each node that has its gauges
	 */
	private void bindNodes(MeterRegistry registry, Set<List<String>> boundNodes) {
		for (String pool : this.templates.names()) {
			ShardedTemplate template = this.templates.get(pool);
			for (NodeInfo node : template.describe().nodes()) {
				if (!boundNodes.add(List.of(pool, node.name()))) {
					continue;
				}
				gauge(registry, template, node.name(), "sm.cache.node.up",
						"Whether the node responded to the last command: 1 or 0", (info) -> info.up() ? 1 : 0);
				gauge(registry, template, node.name(), "sm.cache.node.serving",
						"Whether the node receives operations: 1 or 0",
						(info) -> (info.state() == NodeState.SERVING) ? 1 : 0);
				gauge(registry, template, node.name(), "sm.cache.node.share", "Share of the keys: 0 to 1",
						NodeInfo::share);
				gauge(registry, template, node.name(), "sm.cache.node.weight", "Weight of the node", NodeInfo::weight);
			}
		}
	}

	private static void migration(MeterRegistry registry, PoolMigrations migrations, String pool) {
		Gauge
			.builder("sm.cache.migration.running",
					() -> migrations.status(pool).step() == MigrationPhase.STABLE ? 0 : 1)
			.description("Whether a migration is running: 1 or 0")
			.tag("pool", pool)
			.register(registry);
		Gauge.builder("sm.cache.migration.remaining", () -> remainingKeys(migrations.status(pool)))
			.description("Keys that still have to move; NaN while unknown")
			.tag("pool", pool)
			.register(registry);
	}

	private static double remainingKeys(MigrationStatus status) {
		if (status.step() == MigrationPhase.STABLE) {
			return 0;
		}
		Long remaining = status.remaining();
		return (remaining != null) ? remaining.doubleValue() : Double.NaN;
	}

	private static void near(MeterRegistry registry, ShardedTemplate template) {
		String reads = "Reads of a pool with a near cache";
		count(registry, template, "sm.cache.near.reads", reads, Tags.of("result", "hit"), NearCacheStatistics::hits);
		count(registry, template, "sm.cache.near.reads", reads, Tags.of("result", "miss"), NearCacheStatistics::misses);
		count(registry, template, "sm.cache.near.invalidations", "Keys that nodes invalidated", Tags.empty(),
				NearCacheStatistics::invalidations);
		count(registry, template, "sm.cache.near.losses", "How often all cached values of a node were dropped",
				Tags.empty(), NearCacheStatistics::losses);
	}

	private static void count(MeterRegistry registry, ShardedTemplate template, String name, String description,
			Tags tags, ToDoubleFunction<NearCacheStatistics> value) {
		FunctionCounter
			.builder(name, template, (pool) -> pool.near().map((counts) -> value.applyAsDouble(counts)).orElse(0.0))
			.description(description)
			.tag("pool", template.name())
			.tags(tags)
			.register(registry);
	}

	private static void gauge(MeterRegistry registry, ShardedTemplate template, String node, String name,
			String description, ToDoubleFunction<NodeInfo> value) {
		Supplier<Number> current = () -> template.describe()
			.nodes()
			.stream()
			.filter((info) -> info.name().equals(node))
			.mapToDouble(value)
			.findFirst()
			.orElse(0);
		Gauge.builder(name, current)
			.description(description)
			.tag("pool", template.name())
			.tag("node", node)
			.register(registry);
	}

}
