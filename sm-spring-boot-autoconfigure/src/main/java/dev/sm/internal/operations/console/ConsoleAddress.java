package dev.sm.internal.operations.console;

import java.util.Map;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.Environment;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerMapping;

/**
 * Listener that logs the URL of the console once the web server has its port.
 */
public final class ConsoleAddress implements ApplicationListener<WebServerInitializedEvent> {

	private static final Logger logger = LoggerFactory.getLogger(ConsoleAddress.class);

	private final String path;

	private final ApplicationContext context;

	public ConsoleAddress(String path, ApplicationContext context) {
		this.path = path;
		this.context = context;
	}

	@Override
	public void onApplicationEvent(WebServerInitializedEvent event) {
		if (!this.context.equals(event.getApplicationContext())) {
			return;
		}
		Environment environment = this.context.getEnvironment();
		boolean secure = environment.getProperty("server.ssl.enabled", Boolean.class, true)
				&& (environment.containsProperty("server.ssl.bundle")
						|| environment.containsProperty("server.ssl.key-store")
						|| environment.containsProperty("server.ssl.certificate"));
		String prefix = prefix();
		String whole = environment
			.resolvePlaceholders("/${server.servlet.context-path:}/${spring.mvc.servlet.path:}/" + prefix + this.path)
			.replaceAll("/+", "/");
		logger.info("Console: {}://{}:{}{}/", secure ? "https" : "http",
				environment.getProperty("server.address", "localhost"), event.getWebServer().getPort(), whole);
		if (!prefix.isEmpty()) {
			logger.warn("A path prefix of the application moves the console to '{}'. Protect that path", whole);
		}
	}

	private String prefix() {
		return this.context.getBeanProvider(RequestMappingHandlerMapping.class)
			.stream()
			.flatMap((mapping) -> mapping.getPathPrefixes().entrySet().stream())
			.filter((prefix) -> prefix.getValue().test(ConsoleController.class))
			.map(Map.Entry::getKey)
			.findFirst()
			.orElse("");
	}

}
