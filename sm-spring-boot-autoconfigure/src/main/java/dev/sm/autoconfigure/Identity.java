package dev.sm.autoconfigure;

import java.util.UUID;

import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.ownership.Application;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.boot.SpringBootConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Names of this instance and of its application.
 */
final class Identity {

	private static final String APPLICATION = "application";

	private static final int MAX_NAME = 180;

	private Identity() {
	}

	/** The configured id, else the application's name and a random part. */
	static String participantId(@Nullable String configured, Environment environment) {
		if (StringUtils.hasText(configured)) {
			return configured;
		}
		String name = applicationName(environment).replaceAll("[^\\p{L}\\p{N}._\\-:@+=]", "-");
		String random = UUID.randomUUID().toString().replace("-", "").substring(0, 12);
		return name.substring(0, Math.min(name.length(), MAX_NAME)) + "-" + random;
	}

	static Application application(SmProperties properties, ApplicationContext context) {
		String name = properties.determineService(context.getEnvironment());
		String[] main = context.getBeanNamesForAnnotation(SpringBootConfiguration.class);
		Class<?> type = (main.length > 0) ? context.getType(main[0]) : null;
		return (type == null || isNamed(properties, context.getEnvironment())) ? Application.named(name)
				: new Application(name, ClassUtils.getUserClass(type).getName());
	}

	static boolean isNamed(SmProperties properties, Environment environment) {
		return StringUtils.hasText(properties.service())
				|| StringUtils.hasText(SettingsBinder.applicationName(environment));
	}

	/** Stored state belongs to the name of the service, so a later name would hide it. */
	static void warnIfUnnamed(String state, SmProperties properties, Environment environment) {
		if (!isNamed(properties, environment)) {
			String service = properties.determineService(environment);
			LoggerFactory.getLogger(Identity.class)
				.warn("This application has no name, so {} belongs to the service '{}'. "
						+ "Set 'spring.application.name' now. "
						+ "To keep what is already stored, also set 'sm.service={}'", state, service, service);
		}
	}

	private static String applicationName(Environment environment) {
		String name = SettingsBinder.applicationName(environment);
		return StringUtils.hasText(name) ? name : APPLICATION;
	}

}
