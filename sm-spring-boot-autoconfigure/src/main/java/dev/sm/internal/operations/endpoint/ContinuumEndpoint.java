package dev.sm.internal.operations.endpoint;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

import dev.sm.cache.PoolDescription;
import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.operations.operator.OperatorService;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.util.Assert;

/**
 * Actuator endpoint that shows the pools with their nodes, and the placement of a key.
 * Thread-safe.
 */
@Endpoint(id = "continuum", defaultAccess = Access.READ_ONLY)
public class ContinuumEndpoint {

	private final OperatorService operator;

	public ContinuumEndpoint(OperatorService operator) {
		this.operator = operator;
	}

	/** Probes the nodes first. A key is refused, because only a pool can place it. */
	@ReadOperation
	public WebEndpointResponse<OperationResponseBody> continua(@Nullable String key) {
		return EndpointResponses.of(() -> {
			Assert.isTrue(key == null, "'key' requires a pool, as in continuum/POOL?key=KEY");
			return Map.of("continua", pools());
		});
	}

	private Map<String, Pool> pools() {
		Map<String, CompletableFuture<PoolDescription>> probes = new LinkedHashMap<>();
		for (String name : new TreeSet<>(this.operator.pools())) {
			probes.put(name, OperatorService.probe(this.operator.pool(name)));
		}
		Map<String, Pool> pools = new LinkedHashMap<>();
		probes.forEach((name, probe) -> pools.put(name, Pool.of(probe.join())));
		return pools;
	}

	/** Returns one pool, or its placement of a key. */
	@ReadOperation
	public WebEndpointResponse<OperationResponseBody> placement(@Selector String pool, @Nullable String key) {
		return EndpointResponses.of(() -> {
			ShardedTemplate template = this.operator.pool(pool);
			return (key != null) ? template.explain(key) : Pool.of(OperatorService.probe(template).join());
		});
	}

	record Pool(String algorithm, List<Node> nodes) {

		private static Pool of(PoolDescription pool) {
			return new Pool(pool.algorithm(),
					pool.nodes()
						.stream()
						.map((node) -> new Node(node.name(), node.weight(), node.share(), node.up()))
						.toList());
		}

	}

	/**
	 * @param share its share of the key space: 0 to 1
	 */
	record Node(String name, int weight, double share, boolean up) {

	}

}
