package dev.sm.sample;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.servlet.config.annotation.ViewControllerRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** Leads from {@code /} to the console, where it is on. */
@Configuration(proxyBeanMethods = false)
class Home implements WebMvcConfigurer {

	private final boolean console;

	Home(@Value("${sm.console.enabled:false}") boolean console) {
		this.console = console;
	}

	@Override
	public void addViewControllers(ViewControllerRegistry registry) {
		if (this.console) {
			registry.addRedirectViewController("/", "/sm/console/");
		}
	}

}
