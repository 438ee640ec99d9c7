package dev.sm.internal.routing.forward;

import org.junit.jupiter.api.Tag;

/**
 * What {@link HostileClientTests} expects, with Spring WebFlux.
 */
@Tag("full")
class WebFluxHostileClientTests extends HostileClientTests {

	@Override
	RoutedApplication start(String prefix, String id, String... properties) {
		return WebFluxApplication.start(prefix + "-webflux", id, properties);
	}

	@Override
	boolean decodesCookies() {
		return false;
	}

}
