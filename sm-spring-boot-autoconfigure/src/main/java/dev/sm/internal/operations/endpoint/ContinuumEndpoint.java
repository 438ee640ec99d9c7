package dev.sm.internal.operations.endpoint;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import dev.sm.cache.Placement;
import dev.sm.cache.PoolDescription;
import dev.sm.cache.ShardedTemplate;
import dev.sm.cache.ShardedTemplates;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/**
 * Actuator endpoint that shows the pools with their nodes, and the placement of a key.
 * Thread-safe.
 */
@Endpoint(id = "continuum", defaultAccess = Access.READ_ONLY)
public class ContinuumEndpoint {

	private static final long PROBE_SECONDS = 5;

	private final ShardedTemplates templates;

	public ContinuumEndpoint(ShardedTemplates templates) {
		this.templates = templates;
	}

	/** Probes the nodes first. A key is refused, because only a pool can place it. */
	@ReadOperation
	public WebEndpointResponse<OperationResponseBody> continua(@Nullable String key) {
		return EndpointResponses.of(() -> {
			if (key != null) {
				throw new IllegalArgumentException("'key' requires a pool, as in continuum/POOL?key=KEY");
			}
			return pools();
		});
	}

	private Continua pools() {
		Map<String, CompletableFuture<PoolDescription>> probes = new LinkedHashMap<>();
		for (String name : new TreeSet<>(this.templates.names())) {
			probes.put(name, probe(this.templates.get(name)));
		}
		Map<String, Pool> pools = new LinkedHashMap<>();
		probes.forEach((name, probe) -> pools.put(name, Pool.of(probe.join())));
		return new Continua(pools);
	}

	/**
	 * Returns one pool, or its placement of a key.
	 * @param key the key, or {@code null} for the pool
	 * @return the placement of the key; without a key, the pool
	 */
	@ReadOperation
	public WebEndpointResponse<OperationResponseBody> placement(@Selector String pool, @Nullable String key) {
		return EndpointResponses.of(() -> {
			if (!this.templates.names().contains(pool)) {
				throw EndpointResponses.unknown("pool", pool, this.templates.names());
			}
			ShardedTemplate template = this.templates.get(pool);
			return (key != null) ? KeyPlacement.of(template.explain(key)) : Pool.of(probe(template).join());
		});
	}

	private static CompletableFuture<PoolDescription> probe(ShardedTemplate template) {
		return template.probe()
			.completeOnTimeout(template.describe(), PROBE_SECONDS, TimeUnit.SECONDS)
			.exceptionally((any) -> template.describe());
	}

	/** Response with all pools. */
	public record Continua(Map<String, Pool> continua) implements OperationResponseBody {

	}

	/** Response for a pool. */
	public record Pool(String algorithm, List<Node> nodes) implements OperationResponseBody {

		private static Pool of(PoolDescription pool) {
			return new Pool(pool.algorithm(),
					pool.nodes()
						.stream()
						.map((node) -> new Node(node.name(), node.weight(), node.share(), node.up()))
						.toList());
		}

	}

	/**
	 * Node of a pool.
	 *
	 * @param share its share of the key space: 0 to 1
	 */
	public record Node(String name, int weight, double share, boolean up) {

	}

	/**
	 * Placement of a key.
	 *
	 * @param nodes the nodes in the order of preference
	 */
	public record KeyPlacement(String key, String node, List<String> nodes,
			Map<String, Object> why) implements OperationResponseBody {

		private static KeyPlacement of(Placement placement) {
			return new KeyPlacement(placement.key(), placement.node(), placement.nodes(), placement.why());
		}

	}

}
