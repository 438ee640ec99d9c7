package dev.sm.internal.routing.forward;

import org.junit.jupiter.api.Tag;

/**
 * What {@link ForwardingTests} expects, with Spring WebFlux.
 */
@Tag("full")
class WebFluxForwardingTests extends ForwardingTests {

	@Override
	RoutedApplication start(String prefix, String id, String... properties) {
		return WebFluxApplication.start(prefix + "-webflux", id, properties);
	}

}
