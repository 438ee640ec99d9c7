package dev.sm.internal.routing.forward;

import org.junit.jupiter.api.Tag;

/**
 * What {@link KindsOfRequestTests} expects, with Jetty.
 */
@Tag("full")
class JettyKindsOfRequestTests extends KindsOfRequestTests {

	@Override
	RoutedApplication start(String prefix, String id, String... properties) {
		return RoutedApplication.startOnJetty(prefix + "-jetty", id, properties);
	}

}
