package dev.sm.autoconfigure.ownership;

import java.util.Map;
import java.util.TreeMap;

import dev.sm.manager.ShardManager;
import dev.sm.manager.runtime.OwnershipDriver;

/** Collection of the shard managers for all services of an application. */
public final class Managers {

	private Managers() {
	}

	public static Map<String, ShardManager> of(OwnershipDriver driver) {
		Map<String, ShardManager> managers = new TreeMap<>();
		driver.services().forEach((service) -> managers.put(service, driver.manager(service)));
		return managers;
	}

}
