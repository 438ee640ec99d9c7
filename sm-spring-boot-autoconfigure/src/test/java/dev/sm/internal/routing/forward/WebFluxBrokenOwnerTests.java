package dev.sm.internal.routing.forward;

import org.junit.jupiter.api.Tag;

/**
 * What {@link BrokenOwnerTests} expects, with Spring WebFlux.
 */
@Tag("full")
class WebFluxBrokenOwnerTests extends BrokenOwnerTests {

	@Override
	RoutedApplication start(String prefix, String id, String... properties) {
		return WebFluxApplication.start(prefix, id, properties);
	}

}
