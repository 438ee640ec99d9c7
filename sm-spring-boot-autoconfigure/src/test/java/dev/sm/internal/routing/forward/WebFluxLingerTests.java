package dev.sm.internal.routing.forward;

import org.junit.jupiter.api.Tag;

/**
 * What {@link LingerTests} expects, with Spring WebFlux.
 */
@Tag("full")
class WebFluxLingerTests extends LingerTests {

	@Override
	RoutedApplication start(String prefix, String id, String... properties) {
		return WebFluxApplication.start(prefix, id, properties);
	}

}
