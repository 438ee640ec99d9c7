package dev.sm.autoconfigure;

import java.util.Map;
import java.util.TreeMap;

import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.manager.ShardManager;

/** Collection of the shard managers for all services of an application. */
public final class Managers {

	private Managers() {
	}

	public static Map<String, ShardManager> of(ShardingRuntime driver) {
		Map<String, ShardManager> managers = new TreeMap<>();
		driver.services().forEach((service) -> managers.put(service, driver.manager(service)));
		return managers;
	}

}
