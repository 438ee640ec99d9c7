package dev.sm.autoconfigure.routing;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.operations.diagnostics.StartFailureException;
import dev.sm.internal.routing.ShardKeys;

/** Check that an application with a keyed route runs on a server that can forward. */
final class SupportedServers {

	private SupportedServers() {
	}

	/**
	 * Fails the start if the application has a keyed route.
	 * @param framework the web framework, which is not supported on its server
	 * @param server the name of the server
	 */
	static void refuse(ShardKeys keys, SmProperties properties, String framework, String server) {
		if (!keys.services().isEmpty() || !properties.routing().forward().routes().isEmpty()) {
			throw new StartFailureException(
					"The application routes requests by key (@ShardKey or 'sm.routing.forward.routes'), "
							+ "but sm does not forward requests with " + framework + " on " + server + ".",
					"Use Spring MVC on Tomcat or Jetty, or Spring WebFlux on Reactor Netty. For WebFlux, add "
							+ "spring-boot-starter-reactor-netty, and remove the starters of Tomcat and Jetty.",
					null);
		}
	}

}
