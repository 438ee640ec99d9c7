package dev.sm.autoconfigure.properties;

import java.time.Duration;
import java.util.Map;

import dev.sm.internal.operations.diagnostics.PropertyChecks;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Load balancing of requests to other services by key.
 *
 * @param services Discovered services whose requests are routed by key, by name.
 */
public record LoadBalancerProperties(@DefaultValue Map<String, Service> services) {

	public LoadBalancerProperties {
		services.forEach((name, service) -> checkRouted("sm.load-balancer.services." + name + ".", service));
	}

	private static void checkRouted(String prefix, Service service) {
		PropertyChecks.notNegative(prefix + "keep-instances", service.keepInstances());
		PropertyChecks.between(prefix + "retries", service.retries(), 0, 10);
	}

	/**
	 * Discovered service whose requests are routed by key.
	 *
	 * @param key Source of the key: 'path', 'path:NUMBER' (a path segment),
	 * 'header:NAME', 'param:NAME', 'cookie:NAME', or an expression in '#{...}'.
	 * @param canonical Name of the rule that normalizes keys, such as pushgateway-group.
	 * @param continuum Consistent hashing algorithm that assigns keys to the service's
	 * instances.
	 * @param keepInstances Time to keep using the last known instances when service
	 * discovery returns none.
	 * @param retries Maximum number of other instances to try when a request of a
	 * RestClient or RestTemplate fails, from 0 to 10.
	 * @param zoneAffinity Whether to prefer instances in this instance's zone
	 * (sm.participant.zone).
	 */
	public record Service(@DefaultValue("path") String key, @Nullable String canonical,
			@DefaultValue("weighted") String continuum, @DefaultValue("1m") Duration keepInstances,
			@DefaultValue("1") int retries, @DefaultValue("false") boolean zoneAffinity) {

	}

}
