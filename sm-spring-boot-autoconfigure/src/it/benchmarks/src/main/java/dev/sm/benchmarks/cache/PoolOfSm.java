package dev.sm.benchmarks.cache;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

import dev.sm.cache.ShardedTemplate;

/**
 * A pool of sm.
 */
final class PoolOfSm implements Contender {

	private final PoolApplication pools;

	private final ShardedTemplate template;

	PoolOfSm(List<Integer> ports) {
		Map<String, Object> properties = new HashMap<>();
		for (int i = 0; i < ports.size(); i++) {
			properties.put("sm.cache.pools.p.nodes.n" + (i + 1) + ".url", "redis://127.0.0.1:" + ports.get(i));
		}
		this.pools = PoolApplication.start(properties);
		this.template = this.pools.get("p");
	}

	ShardedTemplate template() {
		return this.template;
	}

	@Override
	public String name() {
		return "sm, ShardedTemplate";
	}

	@Override
	public String get(String key) {
		return Objects.requireNonNull(this.template.get(key, String.class));
	}

	@Override
	public CompletionStage<String> getLater(String key) {
		return this.template.async().get(key, String.class);
	}

	@Override
	public Object getMany(List<String> keys) {
		return this.template.multiGet(keys, String.class);
	}

	@Override
	public int count(Object values) {
		return ((Map<?, ?>) values).size();
	}

	@Override
	public void close() {
		this.pools.close();
	}

}
