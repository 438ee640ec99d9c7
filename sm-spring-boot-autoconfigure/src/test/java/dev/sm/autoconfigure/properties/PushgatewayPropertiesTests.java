package dev.sm.autoconfigure.properties;

import java.util.Map;

import org.junit.jupiter.api.Test;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatNoException;

class PushgatewayPropertiesTests {

	@Test
	void aPushMustBeAbleToWaitForTheStabilizationWindow() {
		assertThatNoException().isThrownBy(() -> bind(true, "3001ms"));
		assertThatNoException().isThrownBy(() -> bind(false, "3s"));
		assertThatException().isThrownBy(() -> bind(true, "3s"))
			.havingRootCause()
			.withMessageContaining(
					"'sm.pushgateway.stabilization-window' must be shorter than 'sm.pushgateway.timeout'");
	}

	private static void bind(boolean enabled, String timeout) {
		new Binder(new MapConfigurationPropertySource(Map.of("proxy.enabled", enabled, "proxy.timeout", timeout)))
			.bindOrCreate("proxy", PushgatewayProperties.class);
	}

}
