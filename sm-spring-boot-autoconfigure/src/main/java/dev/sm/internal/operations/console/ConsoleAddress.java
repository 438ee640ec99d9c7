package dev.sm.internal.operations.console;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.Environment;

/**
 * Listener that logs the URL of the console once the web server has its port.
 */
public final class ConsoleAddress implements ApplicationListener<WebServerInitializedEvent> {

	private static final Logger logger = LoggerFactory.getLogger(ConsoleAddress.class);

	private final String path;

	private final Environment environment;

	public ConsoleAddress(String path, Environment environment) {
		this.path = path;
		this.environment = environment;
	}

	@Override
	public void onApplicationEvent(WebServerInitializedEvent event) {
		// a web server for the endpoints alone has a namespace
		if (!WebServerApplicationContext.hasServerNamespace(event.getApplicationContext(), "management")) {
			boolean secure = this.environment.containsProperty("server.ssl.bundle")
					|| this.environment.containsProperty("server.ssl.key-store")
					|| this.environment.containsProperty("server.ssl.certificate");
			logger.info("Console: {}://{}:{}{}{}/", secure ? "https" : "http",
					this.environment.getProperty("server.address", "localhost"), event.getWebServer().getPort(),
					this.environment.getProperty("server.servlet.context-path", "").replaceAll("/$", ""), this.path);
		}
	}

}
