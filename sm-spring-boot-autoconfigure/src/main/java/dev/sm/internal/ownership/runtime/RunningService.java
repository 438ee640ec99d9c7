package dev.sm.internal.ownership.runtime;

import java.util.Map;
import java.util.function.Supplier;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Source of a service's snapshots that also works before the start.
 *
 * @param driver returns its driver, or {@code null} before the start
 * @param look notes requests for the whole service before the start
 */
record RunningService(String service, Supplier<@Nullable ServiceDriver> driver,
		Runnable look) implements ServiceSnapshot.Source {

	@Override
	public ServiceSnapshot published() {
		ServiceDriver driver = this.driver.get();
		return (driver != null) ? driver.published() : ServiceSnapshot.nothing(this.service);
	}

	@Override
	public ServiceSnapshot whole() {
		ServiceDriver driver = this.driver.get();
		if (driver == null) {
			this.look.run();
		}
		return (driver != null) ? driver.whole() : ServiceSnapshot.nothing(this.service);
	}

	@Override
	public Map<String, Shard> owned() {
		ServiceDriver driver = this.driver.get();
		return (driver != null) ? driver.owned() : Map.of();
	}

}
