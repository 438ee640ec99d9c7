package dev.sm.autoconfigure.properties;

import dev.sm.internal.operations.diagnostics.InvalidPropertyException;
import dev.sm.internal.routing.key.RequestKey;

/** Checks for the properties of routing. */
public final class RoutingPropertyChecks {

	public static final String SERVICES = "sm.routing.services.";

	public static final String FORWARD = "sm.routing.forward.";

	public static final String ROUTES = FORWARD + "routes.";

	private RoutingPropertyChecks() {
	}

	static void check(RoutingProperties routing) {
		routing.services().forEach((name, service) -> checkService(SERVICES + name + ".", service));
		checkForward(routing.forward());
	}

	private static void checkForward(RoutingProperties.Forward forward) {
		PropertyChecks.require(!forward.ownerWait().isNegative(), FORWARD + "owner-wait",
				PropertyChecks.text(forward.ownerWait()), "0s or more");
		PropertyChecks.positive(FORWARD + "timeout", forward.timeout());
		PropertyChecks.positive(FORWARD + "connect-timeout", forward.connectTimeout());
		PropertyChecks.require(!forward.drainTimeout().isNegative(), FORWARD + "drain-timeout",
				PropertyChecks.text(forward.drainTimeout()), "0s or more");
		PropertyChecks.require(!forward.shutdownGracePeriod().isNegative(), FORWARD + "shutdown-grace-period",
				PropertyChecks.text(forward.shutdownGracePeriod()), "0s or more");
		PropertyChecks.require(forward.maxHops() >= 1 && forward.maxHops() <= 10, FORWARD + "max-hops",
				forward.maxHops(), "between 1 and 10");
		forward.routes().forEach((name, route) -> {
			String prefix = ROUTES + name + ".";
			String path = route.path();
			PropertyChecks.require(path != null && path.startsWith("/"), prefix + "path", path,
					"a pattern such as '/carts/{id}'");
			PropertyChecks.require(route.key() != null, prefix + "key", null,
					"the source of the key, such as 'path:id' or 'header:X-Tenant'");
			checkKey(prefix + "key", String.valueOf(route.key()));
		});
	}

	private static void checkService(String prefix, RoutingProperties.Service service) {
		checkKey(prefix + "key", service.key());
		PropertyChecks.require(!service.keepInstances().isNegative(), prefix + "keep-instances",
				PropertyChecks.text(service.keepInstances()), "0s or more");
		Double maxLoad = service.maxLoad();
		PropertyChecks.require(maxLoad == null || maxLoad > 1 && maxLoad <= 1000, prefix + "max-load", maxLoad,
				"more than 1 and at most 1000");
		PropertyChecks.require(service.retries() >= 0 && service.retries() <= 10, prefix + "retries", service.retries(),
				"between 0 and 10");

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

}
