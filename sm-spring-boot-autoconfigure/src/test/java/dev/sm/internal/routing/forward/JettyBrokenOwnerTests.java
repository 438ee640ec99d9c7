package dev.sm.internal.routing.forward;

import org.junit.jupiter.api.Tag;

/**
 * What {@link BrokenOwnerTests} expects, with Jetty.
 */
@Tag("full")
class JettyBrokenOwnerTests extends BrokenOwnerTests {

	@Override
	RoutedApplication start(String prefix, String id, String... properties) {
		return RoutedApplication.startOnJetty(prefix, id, properties);
	}

}
