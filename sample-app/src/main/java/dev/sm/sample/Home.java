package dev.sm.sample;

import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.servlet.config.annotation.ViewControllerRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** Leads from {@code /} to the console, where it is on. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnBooleanProperty("sm.console.enabled")
class Home implements WebMvcConfigurer {

	@Override
	public void addViewControllers(ViewControllerRegistry registry) {
		registry.addRedirectViewController("/", "/sm/console/");
	}

}
