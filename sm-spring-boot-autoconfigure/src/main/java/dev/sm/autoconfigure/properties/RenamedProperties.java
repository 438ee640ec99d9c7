package dev.sm.autoconfigure.properties;

import java.util.HashMap;
import java.util.Map;

import org.apache.commons.logging.Log;

import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Support for the former names of properties. They keep working, with a warning that
 * contains the new name. If both are set, the new name wins.
 */
final class RenamedProperties implements EnvironmentPostProcessor, Ordered {

	/** New names by former names. */
	static final Map<String, String> NAMES = Map.of("sm.pushgateway.settle", "sm.pushgateway.stabilization-window",
			"sm.routing.forward.drain", "sm.routing.forward.drain-timeout", "sm.routing.forward.linger",
			"sm.routing.forward.shutdown-grace-period", "sm.routing.forward.tell-owner",
			"sm.routing.forward.expose-owner");

	private final Log logger;

	RenamedProperties(DeferredLogFactory logs) {
		this.logger = logs.getLog(RenamedProperties.class);
	}

	@Override
	public void postProcessEnvironment(ConfigurableEnvironment environment, SpringApplication application) {
		Map<String, Object> values = new HashMap<>();
		NAMES.forEach((former, name) -> {
			String value = environment.getProperty(former);
			if (value != null) {
				this.logger.warn("Property '" + former + "' is deprecated. Use '" + name + "' instead.");
				values.put(name, value);
			}
		});
		if (!values.isEmpty()) {
			environment.getPropertySources().addLast(new MapPropertySource("smRenamedProperties", values));
		}
	}

	@Override
	public int getOrder() {
		return Ordered.LOWEST_PRECEDENCE;
	}

}
