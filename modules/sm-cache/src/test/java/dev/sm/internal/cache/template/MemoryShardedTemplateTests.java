package dev.sm.internal.cache.template;

import dev.sm.internal.cache.ShardedTemplateContractTests;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;

/**
 * A pool of memory nodes.
 */
class MemoryShardedTemplateTests extends ShardedTemplateContractTests {

	@Override
	protected Pools open() {
		return TestPools.open(TestPools.memory(3, (pool) -> pool.keyPrefix("app:")));
	}

}
