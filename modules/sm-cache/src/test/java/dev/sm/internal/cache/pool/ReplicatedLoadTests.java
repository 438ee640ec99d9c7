package dev.sm.internal.cache.pool;

import java.util.List;
import java.util.UUID;

import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;

/**
 * Loads of several instances that share the nodes of a replicated pool.
 */
class ReplicatedLoadTests extends LoadContractTests {

	private final String name = UUID.randomUUID().toString();

	@Override
	protected List<String> urls() {
		return List.of("memory:" + this.name + "-1", "memory:" + this.name + "-2");
	}

	@Override
	protected PoolSettingsBuilder customize(PoolSettingsBuilder pool) {
		return pool.type(PoolSettings.Type.REPLICATED);
	}

}
