package dev.sm.autoconfigure;

import dev.sm.internal.ownership.runtime.ShardingRuntime;

/**
 * Connection of another feature to the ownership driver. A feature that injected the
 * driver would create it, also in applications that do not use ownership.
 */
@FunctionalInterface
public interface DriverWiring {

	/**
	 * Connects the feature, once, before the driver starts.
	 * @param driver the driver, whose bean may still be in creation
	 */
	void connect(ShardingRuntime driver);

}
