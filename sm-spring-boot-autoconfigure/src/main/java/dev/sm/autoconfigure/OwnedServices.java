package dev.sm.autoconfigure;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

import dev.sm.autoconfigure.properties.BalanceProperties;
import dev.sm.autoconfigure.properties.ShardsProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.Keys;
import dev.sm.internal.handler.ShardHandlers;
import dev.sm.internal.handler.ShardRefreshTimer;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.ownership.LoadTrackingSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.services.pushgateway.PushgatewayShard;
import dev.sm.internal.start.StartFailureException;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import org.jspecify.annotations.Nullable;

import org.springframework.context.ConfigurableApplicationContext;

/**
 * Services in which an application participates: its own, the configured ones, and those
 * whose handlers define the shards. The latter have no fixed shards.
 *
 * @param refreshIntervals how often each handler is asked for its shards, by service
 * @param programs the URLs of external processes that replace handlers, by service
 */
record OwnedServices(List<ServiceSettings> settings, Map<String, Duration> refreshIntervals,
		Map<String, URI> programs) {

	static OwnedServices of(SmProperties properties, String own, ConfigurableApplicationContext context) {
		ShardsProperties shards = properties.shards();
		if (shards.services().containsKey(own)) {
			throw new StartFailureException(
					"'sm.shards.services." + own + "' has the name of the application's own service.",
					"Move what is below it to 'sm.shards', or name another service.");
		}
		Map<String, ShardsProperties.Service> services = new TreeMap<>(shards.services());
		services.put(own, inheriting(null, shards.program()));
		if (properties.pushgateway().enabled()) {
			services.putIfAbsent(PushgatewayShard.SERVICE, inheriting(1, null));
		}
		Set<String> named = new TreeSet<>(ShardHandlers.servicesWithNamedShards(context.getBeanFactory(), own));
		for (String name : named) {
			PropertyChecks.checkService("@ShardHandler", name);
			ShardsProperties.Service service = services.computeIfAbsent(name, (key) -> inheriting(null, null));
			refuseCount("sm.shards.services." + name + ".count", service.count());
		}
		// further services may inherit the count
		if (named.contains(own) && shards.services().isEmpty()) {
			refuseCount("sm.shards.count", context.getEnvironment().getProperty("sm.shards.count", Integer.class));
		}
		OwnedServices owned = new OwnedServices(new ArrayList<>(), new TreeMap<>(), new TreeMap<>());
		services.forEach((name, service) -> {
			owned.settings.add(settings(name, named.contains(name), service, properties));
			if (named.contains(name)) {
				owned.refreshIntervals.put(name,
						Objects.requireNonNullElse(service.refreshInterval(), shards.refreshInterval()));
			}
			ShardsProperties.Program program = service.program();
			if (program != null && program.url() != null) {
				owned.programs.put(name, program.url());
			}
		});
		return owned;
	}

	/** A service has fixed shards or named ones, so the fixed ones would not exist. */
	private static void refuseCount(String key, @Nullable Integer count) {
		if (count != null && count > 0) {
			throw new StartFailureException(
					"'" + key + "' is " + count + ", but a @ShardIds method names the shards of this service.",
					"Give the handler another service with @ShardHandler(\"name\"), or remove '" + key + "'.");
		}
	}

	/**
	 * Returns the settings for the single jobs of a service. They are exclusive even if
	 * its shards are not.
	 */
	ServiceSettings forSingleJobs(String own, String name) {
		if (this.settings.stream().anyMatch((service) -> service.service().equals(name))) {
			throw new StartFailureException(
					"The service '" + name + "' has the name that sm uses for the single jobs of '" + own + "'.",
					"Give the service another name.");
		}
		ServiceSettings base = settings(own);
		return new ServiceSettings(name, 0, false, OwnershipMode.EXCLUSIVE, base.handlerTimeout(),
				DropTimeoutPolicy.WAIT, base.maxMovesInFlight(), base.tolerance(), base.recoveryGrace(),
				base.zoneSpread(), base.loads(), base.documentBytes());
	}

	/** Creates a timer for each service whose handler defines the shards. */
	List<ShardRefreshTimer> refreshTimers(ShardingRuntime runtime) {
		List<ShardRefreshTimer> timers = new ArrayList<>();
		for (ServiceSettings service : this.settings) {
			Duration interval = this.refreshIntervals.get(service.service());
			if (interval != null) {
				timers.add(new ShardRefreshTimer(runtime, service.service(), interval, service.handlerTimeout()));
			}
		}
		return timers;
	}

	private static ShardsProperties.Service inheriting(@Nullable Integer count,
			ShardsProperties.@Nullable Program program) {
		return new ShardsProperties.Service(count, null, null, null, null, program);
	}

	private static ServiceSettings settings(String name, boolean namedShards, ShardsProperties.Service service,
			SmProperties properties) {
		ShardsProperties shards = properties.shards();
		BalanceProperties balance = properties.balance();
		return new ServiceSettings(name, namedShards ? 0 : Objects.requireNonNullElse(service.count(), shards.count()),
				namedShards, Objects.requireNonNullElse(service.ownership(), shards.ownership()),
				Objects.requireNonNullElse(service.handlerTimeout(), shards.handlerTimeout()),
				Objects.requireNonNullElse(service.onDropTimeout(), shards.onDropTimeout()), balance.maxMovesInFlight(),
				balance.tolerance(), balance.recoveryGrace(), balance.zoneSpread(),
				new LoadTrackingSettings(balance.loadHalfLife(), balance.loadMaxAge(), balance.coolDown(),
						balance.measuredLoad()),
				Keys.MAX_VALUE_BYTES);
	}

	ServiceSettings settings(String service) {
		return settings().stream().filter((each) -> each.service().equals(service)).findFirst().orElseThrow();
	}

}
