package dev.sm.internal.cache.template;

import java.util.List;

import dev.sm.internal.cache.ShardedTemplateContractTests;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeCommand;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A pool of memory nodes.
 */
class MemoryShardedTemplateTests extends ShardedTemplateContractTests {

	@Override
	protected Pools open() {
		return TestPools.open(TestPools.memory(3, (pool) -> pool.keyPrefix("app:")));
	}

	@Test
	void eachKeyIsStoredOnItsOwnNodeAndOnNoOther() {
		List<PoolNode> nodes = ((DefaultShardedTemplate) template()).pool().topology().nodes();
		for (PoolNode owner : nodes) {
			String key = TestPools.keyOn(template(), owner.id());
			template().set(key, "value");
			NodeCommand.Get get = NodeCommand.Get.of(Utf8.bytes("app:" + key));
			assertThat(nodes).filteredOn((node) -> node.send(get, null).join().get(0) != null).containsExactly(owner);
		}
	}

}
