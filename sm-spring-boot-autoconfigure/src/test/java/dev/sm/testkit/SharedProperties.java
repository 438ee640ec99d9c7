package dev.sm.testkit;

import java.util.List;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.support.TestPropertySourceUtils;

/** Gives the properties of an {@link SmTest} to the beans of the test's context too. */
record SharedProperties(List<String> properties) implements ContextCustomizer {

	@Override
	public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration test) {
		TestPropertySourceUtils.addInlinedPropertiesToEnvironment(context, this.properties.toArray(String[]::new));
	}

	static final class Factory implements ContextCustomizerFactory {

		@Override
		public ContextCustomizer createContextCustomizer(Class<?> test,
				List<ContextConfigurationAttributes> configurations) {
			return new SharedProperties(
					List.of(TestContextAnnotationUtils.findMergedAnnotation(test, SmTest.class).properties()));
		}

	}

}
