package dev.sm.internal.routing.forward;

import org.junit.jupiter.api.Tag;

/**
 * What {@link ForwardingTests} expects, with Spring WebFlux on one instance and Spring
 * MVC on the other.
 */
@Tag("full")
class MixedForwardingTests extends ForwardingTests {

	@Override
	RoutedApplication start(String prefix, String id, String... properties) {
		return id.equals("p1") ? WebFluxApplication.start(prefix + "-mixed", id, properties)
				: RoutedApplication.start(prefix + "-mixed", id, properties);
	}

}
