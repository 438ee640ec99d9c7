package dev.sm.autoconfigure;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;

/**
 * Registrar without beans, which logs a warning for unknown keys below {@code sm}. They
 * do not fail the start, because a newer version may know them. A registrar runs before
 * the properties are bound, so the warning also comes if they are invalid.
 */
final class UnknownPropertiesRegistrar implements ImportBeanDefinitionRegistrar {

	private static final Logger logger = LoggerFactory.getLogger(UnknownPropertiesRegistrar.class);

	UnknownPropertiesRegistrar(Environment environment) {
		UnknownPropertiesCheck.check(environment).forEach(logger::warn);
	}

}
