package dev.sm.autoconfigure;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.operations.diagnostics.UnknownPropertiesCheck;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;

/**
 * Registrar without beans, which logs a warning for unknown keys below {@code sm}. They
 * do not fail the start, because a newer version may know them.
 */
public final class UnknownPropertiesRegistrar implements ImportBeanDefinitionRegistrar {

	private static final Logger logger = LoggerFactory.getLogger(UnknownPropertiesRegistrar.class);

	UnknownPropertiesRegistrar(Environment environment) {
		UnknownPropertiesCheck.check(SmProperties.class, environment).forEach(logger::warn);
	}

}
