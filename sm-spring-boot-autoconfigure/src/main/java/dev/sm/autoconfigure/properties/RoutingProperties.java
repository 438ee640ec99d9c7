package dev.sm.autoconfigure.properties;

import java.time.Duration;
import java.util.List;
import java.util.Map;

import dev.sm.internal.operations.diagnostics.InvalidPropertyException;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.routing.key.KeyPlace;
import dev.sm.internal.routing.key.RequestKey;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Routing of requests by key.
 *
 * @param services Discovered services whose requests are routed by key, by name.
 * @param forward Forwarding of requests to the owner of their shard.
 */
public record RoutingProperties(@DefaultValue Map<String, Service> services, @DefaultValue Forward forward) {

	public RoutingProperties {
		services.forEach((name, service) -> checkRouted("sm.routing.services." + name + ".", service));
		checkForward("sm.routing.forward.", forward);
	}

	private static void checkRouted(String prefix, Service service) {
		checkKey(prefix + "key", service.key());
		PropertyChecks.require(!KeyPlace.of(service.key()).isVariable(), prefix + "key", service.key(),
				"a numbered segment such as 'path:2', because a client knows no path variables");
		PropertyChecks.notNegative(prefix + "keep-instances", service.keepInstances());
		Double maxLoad = service.maxLoad();
		PropertyChecks.require(maxLoad == null || (maxLoad > 1 && maxLoad <= 1000), prefix + "max-load", maxLoad,
				"more than 1 and at most 1000");
		PropertyChecks.between(prefix + "retries", service.retries(), 0, 10);
	}

	private static void checkForward(String prefix, Forward forward) {
		PropertyChecks.notNegative(prefix + "owner-wait", forward.ownerWait());
		PropertyChecks.positive(prefix + "timeout", forward.timeout());
		PropertyChecks.positive(prefix + "connect-timeout", forward.connectTimeout());
		PropertyChecks.notNegative(prefix + "drain-timeout", forward.drainTimeout());
		PropertyChecks.notNegative(prefix + "shutdown-grace-period", forward.shutdownGracePeriod());
		forward.routes().forEach((name, route) -> checkRoute(prefix + "routes." + name + ".", route));
	}

	private static void checkRoute(String prefix, Route route) {
		String path = route.path();
		PropertyChecks.require(path != null && path.startsWith("/"), prefix + "path", path,
				"a pattern such as '/carts/{id}'");
		PropertyChecks.require(route.key() != null, prefix + "key", null,
				"the source of the key, such as 'path:id' or 'header:X-Tenant'");
		checkKey(prefix + "key", String.valueOf(route.key()));
		PropertyChecks.require(route.idempotencyKey().isEmpty() || KeyPlace.isHeader(route.idempotencyKey()),
				prefix + "idempotency-key", route.idempotencyKey(), "the name of a header, such as 'Idempotency-Key'");
		try {
			KeyPlace.of(String.valueOf(route.key())).check(List.of(String.valueOf(path)));
		}
		catch (IllegalArgumentException ex) {
			throw new InvalidPropertyException(prefix + "key", "'" + prefix + "key' " + ex.getMessage() + ".",
					"Change '" + prefix + "key' or '" + prefix + "path'.");
		}
	}

	private static void checkKey(String key, String value) {
		try {
			RequestKey.parse(value);
		}
		catch (IllegalArgumentException ex) {
			throw new InvalidPropertyException(key, "'" + key + "' is not a valid key source: " + ex.getMessage() + ".",
					"Change '" + key + "' to one of these forms.");
		}
	}

	/**
	 * Forwarding of requests to the owner of their shard.
	 *
	 * @param enabled Whether to forward requests to the owner. If not, they are answered
	 * with 421.
	 * @param ownerWait Maximum time a request waits for a shard that currently has no
	 * owner.
	 * @param timeout Maximum time that the owner may be silent before it begins to
	 * respond.
	 * @param connectTimeout Maximum time to connect to the owner.
	 * @param drainTimeout Maximum time to wait for requests in flight before a shard is
	 * dropped. Limited to half of the shortest handler timeout.
	 * @param shutdownGracePeriod Maximum time that a stopping instance still forwards
	 * requests after the handoff of its shards, 0s or more. Ends early when requests stop
	 * arriving, and with "spring.lifecycle.timeout-per-shutdown-phase".
	 * @param exposeOwner Whether responses to clients of sm contain the owner's address,
	 * so that they can call it directly.
	 * @param ssl TLS settings for requests to other instances.
	 * @param routes Paths whose requests have a key, by name, in addition to annotated
	 * controller methods.
	 */
	public record Forward(@DefaultValue("true") boolean enabled, @DefaultValue("10s") Duration ownerWait,
			@DefaultValue("1m") Duration timeout, @DefaultValue("1s") Duration connectTimeout,
			@DefaultValue("5s") Duration drainTimeout, @DefaultValue("10s") Duration shutdownGracePeriod,
			@DefaultValue("false") boolean exposeOwner, @DefaultValue Ssl ssl,
			@DefaultValue Map<String, Route> routes) {

	}

	/**
	 * TLS settings for requests to other instances.
	 *
	 * @param bundle Name of the SSL bundle. The JVM's trust store by default.
	 */
	public record Ssl(@Nullable String bundle) {

	}

	/**
	 * Path whose requests have a key.
	 *
	 * @param path Path pattern, such as '/carts/{id}/**'.
	 * @param key Source of the key: 'path', 'path:NUMBER' (a path segment), 'path:NAME'
	 * (a path variable), 'header:NAME', 'param:NAME', 'cookie:NAME', or an expression in
	 * '#{...}'.
	 * @param service Service that owns the shards. The application's own by default.
	 * @param shardId Whether the key is the id of a shard.
	 * @param idempotencyKey Header that contains the idempotency key.
	 */
	public record Route(@Nullable String path, @Nullable String key, @DefaultValue("") String service,
			@DefaultValue("false") boolean shardId, @DefaultValue("") String idempotencyKey) {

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
	 * @param maxLoad Maximum in-flight requests of an instance, relative to the average.
	 * Must be greater than 1. Unlimited by default.
	 * @param retries Maximum number of other instances to try when an idempotent request
	 * fails, from 0 to 10.
	 * @param zoneAffinity Whether to prefer instances in this instance's zone
	 * (sm.participant.zone).
	 */
	public record Service(@DefaultValue("path") String key, @Nullable String canonical,
			@DefaultValue("weighted") String continuum, @DefaultValue("1m") Duration keepInstances,
			@Nullable Double maxLoad, @DefaultValue("1") int retries, @DefaultValue("false") boolean zoneAffinity) {

	}

}
