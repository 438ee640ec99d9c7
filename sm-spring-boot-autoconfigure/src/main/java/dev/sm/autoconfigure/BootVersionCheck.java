package dev.sm.autoconfigure;

import dev.sm.internal.operations.diagnostics.StartFailureException;

import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;

/**
 * Fails the start on Spring Boot 3, before a missing class does. It may only use types
 * that Spring Boot 3 has too.
 */
final class BootVersionCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {

	@Override
	public void initialize(ConfigurableApplicationContext context) {
		check(SpringBootVersion.getVersion(), context.getEnvironment());
	}

	static void check(String version, Environment environment) {
		if (version.matches("[23]\\..*") && !"false".equalsIgnoreCase(environment.getProperty("sm.enabled"))) {
			throw new StartFailureException(
					"sm needs Spring Boot 4.0 or newer, but the application runs on Spring Boot " + version + ".",
					"Upgrade to Spring Boot 4, or remove sm-spring-boot-starter from the dependencies.", null);
		}
	}

}
