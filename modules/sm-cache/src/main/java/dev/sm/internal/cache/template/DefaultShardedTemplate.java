package dev.sm.internal.cache.template;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

import dev.sm.cache.NearCacheStatistics;
import dev.sm.cache.Placement;
import dev.sm.cache.PoolDescription;
import dev.sm.cache.ShardedTemplate;
import dev.sm.continuum.Explanation;
import dev.sm.internal.cache.NearCache;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.topology.TaggedContinuum;
import dev.sm.internal.cache.topology.Topology;

/**
 * The {@link ShardedTemplate} that applications get for a pool. It adds the methods that
 * describe the pool to the operations on its keys. Thread-safe.
 */
public final class DefaultShardedTemplate extends BlockingOperations implements ShardedTemplate {

	private final Pool pool;

	public DefaultShardedTemplate(Pool pool) {
		super(pool, pool.requests());
		this.pool = pool;
	}

	public Pool pool() {
		return this.pool;
	}

	@Override
	public String name() {
		return this.pool.name();
	}

	@Override
	public PoolDescription describe() {
		return this.pool.describe();
	}

	@Override
	public Placement explain(String key) {
		Topology topology = this.pool.topology();
		String stored = new String(this.pool.keys().encode(key), StandardCharsets.UTF_8);
		Explanation explanation = topology.continuum().explain(stored);
		List<String> nodes = explanation.candidates().stream().map((name) -> topology.named(name).id()).toList();
		Map<String, Object> why = new LinkedHashMap<>();
		why.put("placed", TaggedContinuum.placed(stored, topology.continuum().spec().hashTag()));
		why.putAll(explanation.why());
		why.put("candidates", String.join(", ", nodes));
		return new Placement(key, nodes.get(0), nodes, why);
	}

	@Override
	public CompletableFuture<PoolDescription> probe() {
		return this.pool.probe().thenApply((probed) -> describe());
	}

	@Override
	public Optional<NearCacheStatistics> near() {
		return Optional.ofNullable(this.pool.near()).map(NearCache::counts);
	}

	@Override
	public String toString() {
		return "ShardedTemplate[" + name() + "]";
	}

}
