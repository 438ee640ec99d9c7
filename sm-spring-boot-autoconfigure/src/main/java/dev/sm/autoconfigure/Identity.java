package dev.sm.autoconfigure;

import java.util.UUID;

import org.jspecify.annotations.Nullable;

import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * Default name of this instance.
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

	private static String applicationName(Environment environment) {
		String name = environment.getProperty("spring.application.name");
		return StringUtils.hasText(name) ? name : APPLICATION;
	}

}
