package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

import dev.sm.autoconfigure.properties.BalanceProperties;
import dev.sm.autoconfigure.properties.ShardsProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.handler.ShardHandlers;
import dev.sm.internal.operations.diagnostics.InvalidPropertyException;
import dev.sm.internal.ownership.LoadTrackingSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.services.pushgateway.PushgatewayShard;

import org.springframework.context.ConfigurableApplicationContext;

/**
 * Services in which an application participates: its own, the configured ones, and those
 * whose handlers define the shards. The latter have no fixed shards.
 *
 * @param settings the settings of each service
 * @param refreshIntervals how often each handler is asked for its shards, by service
 */
record OwnedServices(List<ServiceSettings> settings, Map<String, Duration> refreshIntervals) {

	static OwnedServices of(SmProperties properties, ConfigurableApplicationContext context) {
		ShardsProperties own = properties.shards();
		List<ServiceSettings> services = new ArrayList<>();
		String name = properties.determineService(context.getEnvironment());
		Set<String> named = ShardHandlers.servicesWithNamedShards(context.getBeanFactory(), name);
		services.add(service(name, own, ShardsProperties.Service.NONE, properties.balance(), named));
		if (properties.pushgateway().enabled()) {
			services.add(service(PushgatewayShard.SERVICE, own, ShardsProperties.Service.NONE.withCount(1),
					properties.balance(), named));
		}
		own.services().forEach((further, service) -> {
			if (further.equals(name)) {
				throw new InvalidPropertyException("sm.shards.services." + further,
						"'sm.shards.services." + further + "' has the name of the application's own service.",
						"Move what is below it to 'sm.shards', or name another service.");
			}
			services.add(service(further, own, service, properties.balance(), named));
		});
		Set<String> configured = services.stream().map(ServiceSettings::service).collect(Collectors.toSet());
		named.stream()
			.filter((other) -> !configured.contains(other))
			.forEach((other) -> services
				.add(service(other, own, ShardsProperties.Service.NONE, properties.balance(), named)));
		Map<String, Duration> intervals = new TreeMap<>();
		for (String service : named) {
			ShardsProperties.Service further = own.services().getOrDefault(service, ShardsProperties.Service.NONE);
			intervals.put(service, Optional.ofNullable(further.refreshInterval()).orElse(own.refreshInterval()));
		}
		return new OwnedServices(services, intervals);
	}

	private static ServiceSettings service(String name, ShardsProperties own, ShardsProperties.Service service,
			BalanceProperties balance, Set<String> named) {
		int count = named.contains(name) ? 0 : Optional.ofNullable(service.count()).orElse(own.count());
		return new ServiceSettings(name, count, Optional.ofNullable(service.ownership()).orElse(own.ownership()),
				Optional.ofNullable(service.handlerTimeout()).orElse(own.handlerTimeout()),
				Optional.ofNullable(service.onDropTimeout()).orElse(own.onDropTimeout()), balance.maxMovesInFlight(),
				balance.tolerance(), balance.recoveryGrace(), balance.zoneSpread(),
				new LoadTrackingSettings(balance.loadHalfLife(), balance.loadMaxAge(), balance.coolDown()))
			.withMaxRemoval(Optional.ofNullable(service.maxRemoval()).orElse(own.maxRemoval()));
	}

}
