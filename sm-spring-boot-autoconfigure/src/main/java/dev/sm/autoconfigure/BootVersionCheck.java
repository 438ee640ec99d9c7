package dev.sm.autoconfigure;

import java.util.List;

import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Fails the start on Spring Boot 3, before a missing class does. It may only use types
 * that Spring Boot 3 has too.
 */
final class BootVersionCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {

	private static final String TOO_OLD = "[23]\\..*";

	private static final String ACTION = "Upgrade to Spring Boot 4, or remove sm-spring-boot-starter from the dependencies.";

	/** One type from each common module of Spring that sm's starter does not bring. */
	private static final List<String> OTHER_MODULES = List.of("org.springframework.http.HttpMessage",
			"org.springframework.jdbc.core.RowMapper", "org.springframework.messaging.Message",
			"org.springframework.mail.MailSender");

	@Override
	public void initialize(ConfigurableApplicationContext context) {
		check(SpringBootVersion.getVersion(), context.getEnvironment());
		if (!SpringBootVersion.getVersion().matches(TOO_OLD)) {
			checkOtherModules(context.getClassLoader());
		}
	}

	/**
	 * With Gradle's {@code platform()}, the newest version wins, so sm raises the core of
	 * a Spring Boot 3 application to version 4. Its other modules stay behind, and it
	 * would start without its web server or database, even if sm is switched off.
	 */
	private static void checkOtherModules(@Nullable ClassLoader loader) {
		for (String type : OTHER_MODULES) {
			if (ClassUtils.isPresent(type, loader)) {
				Package jar = ClassUtils.resolveClassName(type, loader).getPackage();
				String module = jar.getImplementationTitle() + " " + jar.getImplementationVersion();
				if (module.matches("spring-[a-z-]+ [56]\\..*")) {
					throw new StartFailureException("sm needs Spring Boot 4.0 or newer, but the application has "
							+ module + ", which belongs to an older Spring Boot.", ACTION, null);
				}
			}
		}
	}

	static void check(String version, Environment environment) {
		if (version.matches(TOO_OLD) && environment.getProperty("sm.enabled", Boolean.class, true)) {
			throw new StartFailureException(
					"sm needs Spring Boot 4.0 or newer, but the application runs on Spring Boot " + version + ".",
					ACTION, null);
		}
	}

}
