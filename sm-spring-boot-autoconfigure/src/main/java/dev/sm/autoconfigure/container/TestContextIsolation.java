package dev.sm.autoconfigure.container;

import java.util.List;
import java.util.Map;
import java.util.UUID;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;

/**
 * Factory for a customizer that gives each application context of Spring's test framework
 * its own {@code sm.coordination.prefix}, unless the test sets one. The framework keeps
 * contexts open for further tests. With the same prefix, they would share their shards.
 */
final class TestContextIsolation implements ContextCustomizerFactory {

	@Override
	public ContextCustomizer createContextCustomizer(Class<?> testClass,
			List<ContextConfigurationAttributes> configurations) {
		return new OwnPrefix();
	}

	/**
	 * Customizer that is the same for all tests, so that they can share a context.
	 */
	private record OwnPrefix() implements ContextCustomizer {

		@Override
		public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration test) {
			String prefix = "/sm-test-" + UUID.randomUUID();
			context.getEnvironment()
				.getPropertySources()
				.addLast(new MapPropertySource("smTest", Map.of("sm.coordination.prefix", prefix)));
		}

	}

}
