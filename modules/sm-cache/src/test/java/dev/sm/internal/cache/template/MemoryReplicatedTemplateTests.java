package dev.sm.internal.cache.template;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.ReplicatedTemplateContractTests;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.storage.memory.MemoryNodeFactory;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;

/**
 * A replicated pool of memory nodes.
 */
class MemoryReplicatedTemplateTests extends ReplicatedTemplateContractTests {

	private List<String> urls = List.of();

	@Override
	protected Pools open() {
		String name = UUID.randomUUID().toString();
		this.urls = IntStream.range(0, 3).mapToObj((i) -> "memory:" + name + i).toList();
		return TestPools
			.open(TestPools.settings(this.urls, (pool) -> pool.type(PoolSettings.Type.REPLICATED).keyPrefix("app:")));
	}

	@Override
	protected int copies(String key) {
		int copies = 0;
		for (String url : this.urls) {
			try (NodeStorage node = new MemoryNodeFactory()
				.create(new NodeConfig("n", url, null, null, Duration.ofSeconds(1), null))) {
				NodeCommand.Get get = NodeCommand.Get.of(("app:" + key).getBytes(StandardCharsets.UTF_8));
				copies += (node.execute(get).toCompletableFuture().join().get(0) != null) ? 1 : 0;
			}
		}
		return copies;
	}

}
