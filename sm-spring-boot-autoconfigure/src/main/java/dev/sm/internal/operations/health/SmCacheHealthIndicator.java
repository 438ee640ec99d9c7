package dev.sm.internal.operations.health;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import dev.sm.cache.PoolDescription;
import dev.sm.cache.PoolDescription.NodeInfo;
import dev.sm.cache.ShardedTemplates;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.operations.operator.OperatorService;

import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/**
 * Health indicator for the pools. It sends a probe to every node and shows those that do
 * not respond. It is {@code DOWN} only if one of them has a share of the keys, because
 * these cannot be served. Thread-safe.
 */
public class SmCacheHealthIndicator extends AbstractHealthIndicator {

	private final Supplier<Optional<ShardedTemplates>> created;

	/**
	 * @param created supplies the pools once the application uses them; a health check
	 * must not create them
	 */
	public SmCacheHealthIndicator(Supplier<Optional<ShardedTemplates>> created) {
		super("Could not read the state of the pools");
		this.created = created;
	}

	@Override
	protected void doHealthCheck(Health.Builder builder) {
		builder.up();
		this.created.get().ifPresent((templates) -> check(templates, builder));
	}

	private static void check(ShardedTemplates templates, Health.Builder builder) {
		Map<String, CompletableFuture<PoolDescription>> probes = new LinkedHashMap<>();
		for (String name : new TreeSet<>(templates.names())) {
			probes.put(name, OperatorService.probe(templates.get(name)));
		}
		probes.forEach((name, probe) -> {
			PoolDescription pool = probe.join();
			if (pool.unserved() > 0) {
				builder.down();
			}
			builder.withDetail(name, details(pool, problems(templates, name)));
		});
	}

	private static List<String> problems(ShardedTemplates templates, String pool) {
		return (templates instanceof Pools pools) ? pools.problems(pool) : List.of();
	}

	private static Map<String, Object> details(PoolDescription pool, List<String> problems) {
		Map<String, Object> nodes = new LinkedHashMap<>();
		for (NodeInfo node : pool.nodes()) {
			nodes.put(node.name(), node.up() ? "UP" : "DOWN");
		}
		Map<String, Object> details = new LinkedHashMap<>();
		details.put("nodes", nodes);
		details.put("shareOfKeysDown", pool.unserved());
		if (!problems.isEmpty()) {
			details.put("problems", problems);
		}
		return details;
	}

}
