package dev.sm.autoconfigure.routing;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.continuum.ContinuumAlgorithm;
import dev.sm.continuum.ContinuumAlgorithms;
import dev.sm.internal.loadbalancer.KeyedService;
import dev.sm.internal.loadbalancer.RequestKey;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.start.StartFailureException;
import dev.sm.routing.KeyCanonicalizer;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the discovered services that are routed to by key, created from the
 * properties.
 */
final class KeyedServices {

	private final Map<String, KeyedService> services = new TreeMap<>();

	KeyedServices(SmProperties properties, List<KeyCanonicalizer> canonicalizers, List<ContinuumAlgorithm> algorithms) {
		ContinuumAlgorithms known = new ContinuumAlgorithms(algorithms);
		properties.loadBalancer().services().forEach((name, service) -> {
			String prefix = "sm.load-balancer.services." + name + ".";
			PropertyChecks.require(known.names().contains(service.continuum()), prefix + "continuum",
					service.continuum(), "one of " + known.names());
			KeyCanonicalizer canonicalizer = canonicalizer(prefix + "canonical", service.canonical(), canonicalizers);
			String zone = service.zoneAffinity() ? properties.participant().zone() : "";
			RequestKey key = canonical(parseKey(prefix + "key", service.key()), canonicalizer);
			this.services.put(name, new KeyedService(name, key, service.continuum(), known::create,
					service.keepInstances(), service.retries(), zone));
		});
	}

	private static @Nullable KeyCanonicalizer canonicalizer(String key, @Nullable String name,
			List<KeyCanonicalizer> canonicalizers) {
		if (name == null || name.isEmpty()) {
			return null;
		}
		return canonicalizers.stream()
			.filter((canonicalizer) -> canonicalizer.name().equals(name))
			.findFirst()
			.orElseThrow(() -> PropertyChecks.invalid(key, name,
					"one of " + canonicalizers.stream().map(KeyCanonicalizer::name).sorted().toList()
							+ ", the names of the beans of type " + KeyCanonicalizer.class.getName()));
	}

	private static RequestKey parseKey(String property, String text) {
		try {
			return RequestKey.parse(text);
		}
		catch (IllegalArgumentException ex) {
			throw new StartFailureException("'" + property + "' is not a valid key source: " + ex.getMessage() + ".",
					"Change '" + property + "' to one of these forms.");
		}
	}

	private static RequestKey canonical(RequestKey key, @Nullable KeyCanonicalizer canonicalizer) {
		return (request) -> {
			String found = key.of(request);
			return (found != null && canonicalizer != null) ? canonicalizer.canonical(found) : found;
		};
	}

	Map<String, KeyedService> byName() {
		return Collections.unmodifiableMap(this.services);
	}

}
