package dev.sm.internal.routing.forward;

import org.junit.jupiter.api.Tag;

/**
 * What {@link HostileClientTests} expects, with Jetty.
 */
@Tag("full")
class JettyHostileClientTests extends HostileClientTests {

	@Override
	RoutedApplication start(String prefix, String id, String... properties) {
		return RoutedApplication.startOnJetty(prefix + "-jetty", id, properties);
	}

}
