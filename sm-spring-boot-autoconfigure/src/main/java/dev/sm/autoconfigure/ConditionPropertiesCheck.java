package dev.sm.autoconfigure;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.autoconfigure.properties.BackplaneProperties;
import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.internal.start.StartFailureException;

import org.springframework.aot.AotDetector;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionBuilder;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;

/**
 * Check that the properties which select beans are still those that Spring's conditions
 * saw. AOT processing evaluates conditions at build time, and a
 * {@code DynamicPropertyRegistrar} runs after them.
 */
final class ConditionPropertiesCheck {

	static final String BEAN = "smConditionPropertiesCheck";

	ConditionPropertiesCheck(Map<String, String> seen, ApplicationContext context) {
		read(context.getEnvironment(), context).forEach((key, value) -> {
			if (!value.equalsIgnoreCase(seen.get(key))) {
				throw new StartFailureException(
						"The configuration makes '" + key + "' " + value + ", but it was " + seen.get(key)
								+ " when Spring selected the beans.",
						"Set '" + key + "=" + value + "' " + (AotDetector.useGeneratedArtifacts()
								? "for AOT processing too, and build again."
								: "in a configuration file or in the test's properties. A bean, such as a DynamicPropertyRegistrar, comes too late."));
			}
		});
	}

	private static Map<String, String> read(Environment environment, ListableBeanFactory beans) {
		Map<String, String> values = new TreeMap<>();
		values.put("sm.enabled", String.valueOf(SettingsBinder.isOn(environment, "sm.enabled", true)));
		values.put("sm.coordination.type", CoordinationChoice.text(CoordinationChoice.of(environment, beans).type()));
		values.put(SmSpringCacheAutoConfiguration.ENABLED,
				String.valueOf(SmSpringCacheAutoConfiguration.isEnabled(environment)));
		values.put("sm.backplane.caches.names", String.join(",", BackplaneProperties.Caches.of(environment).names()));
		for (String key : List.of("sm.console.enabled", "sm.pushgateway.enabled", "sm.coordination.raft.http.enabled",
				"sm.backplane.stomp.enabled")) {
			values.put(key, String.valueOf(SettingsBinder.isOn(environment, key, false)));
		}
		return values;
	}

	/**
	 * Registrar that keeps the values in the bean definition, which AOT processing
	 * preserves.
	 */
	static final class Registrar implements ImportBeanDefinitionRegistrar {

		private final Environment environment;

		private final ListableBeanFactory beans;

		Registrar(Environment environment, BeanFactory beans) {
			this.environment = environment;
			this.beans = (ListableBeanFactory) beans;
		}

		@Override
		public void registerBeanDefinitions(AnnotationMetadata importing, BeanDefinitionRegistry registry) {
			registry.registerBeanDefinition(BEAN,
					BeanDefinitionBuilder.rootBeanDefinition(ConditionPropertiesCheck.class)
						.addConstructorArgValue(read(this.environment, this.beans))
						.setLazyInit(false)
						.getBeanDefinition());
		}

	}

}
