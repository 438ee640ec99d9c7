package dev.sm.internal.routing.forward;

import org.junit.jupiter.api.Tag;

/**
 * What {@link ForwardingTests} expects, with Jetty.
 */
@Tag("full")
class JettyForwardingTests extends ForwardingTests {

	@Override
	RoutedApplication start(String prefix, String id, String... properties) {
		return RoutedApplication.startOnJetty(prefix + "-jetty", id, properties);
	}

}
