package dev.sm.autoconfigure;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/** Tests for {@link SmPreinitializer}, which ignores a name that no longer exists. */
class SmPreinitializerTests {

	@Test
	void readsTheConfigurationsOfAWebApplicationWithActuator() {
		Class<?>[] all = ImportCandidates.load(AutoConfiguration.class, null)
			.getCandidates()
			.stream()
			.filter((name) -> name.startsWith(SmPreinitializer.PACKAGE))
			.map((name) -> ClassUtils.resolveClassName(name, null))
			.toArray(Class<?>[]::new);
		new WebApplicationContextRunner().withConfiguration(AutoConfigurations.of(all))
			.withBean(SimpleMeterRegistry.class)
			.withBean(ObservationRegistry.class, ObservationRegistry::create)
			.run((context) -> assertThat(SmPreinitializer.CONFIGURATIONS)
				.allSatisfy((name) -> assertThat(context).hasBean(SmPreinitializer.PACKAGE + name)));
	}

}
