package dev.sm.autoconfigure;

import java.util.List;
import java.util.Set;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.operations.diagnostics.ClientLibrary;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Checks of the configuration that need the class path or the application context. The
 * records of {@link SmProperties} check everything that they can see by themselves.
 * <p>
 * A mistake gets a check only if many teams make it, and it would be silent and harmful.
 * A property that is merely unused gets none.
 */
final class StartChecks {

	static final String BEAN = "smStartChecks";

	private static final Logger logger = LoggerFactory.getLogger(StartChecks.class);

	StartChecks(SmProperties properties, ApplicationContext context) {
		Environment environment = context.getEnvironment();
		warnOfUnknownProperties(environment);
		if (!properties.enabled()) {
			// the binder reads 'off' and 'no' as false, but Spring's conditions do not
			throw PropertyChecks.invalid("sm.enabled", environment.getProperty("sm.enabled"), "true or false");
		}
		ApplicationContext parent = context.getParent();
		if (parent != null && parent.containsBean(ShardCallbacks.JOB_RUNTIME)) {
			throw new StartFailureException("Both an application context and its parent would run sm.",
					"Enable auto-configuration only in the context that has the handlers and jobs.");
		}
		requireLibraries(properties, context.getClassLoader());
		requireSecurityForRole(environment, context.getClassLoader());
	}

	/** Only a warning, because the next release may share this configuration. */
	private static void warnOfUnknownProperties(Environment environment) {
		try {
			Binder.get(environment)
				.bind("sm", Bindable.of(SmProperties.class), new MapKeyBindHandler(
						new NoUnboundElementsBindHandler(BindHandler.DEFAULT, new UnboundElementsSourceFilter())));
		}
		catch (BindException ex) {
			// any other failure is for the binding of the bean to report
			if (ex.getCause() instanceof UnboundConfigurationPropertiesException unbound) {
				unbound.getUnboundProperties()
					.stream()
					// Boot also counts a known property as unbound if its value is empty
					.filter((each) -> StringUtils.hasText(environment.resolvePlaceholders(each.getValue().toString())))
					.forEach((each) -> logger.warn("Unknown property '{}' (from {}). Correct its name, or remove it.",
							each.getName(), each.getOrigin()));
			}
		}
	}

	private static void requireLibraries(SmProperties properties, @Nullable ClassLoader classLoader) {
		Set<String> services = properties.loadBalancer().services().keySet();
		if (!services.isEmpty() && !ClientLibrary.LOAD_BALANCER.isPresent(classLoader)) {
			throw ClientLibrary.LOAD_BALANCER.missing("sm.load-balancer.services", services.iterator().next(),
					classLoader);
		}
		List<String> caches = properties.backplane().caches().names();
		if (!caches.isEmpty() && !ClientLibrary.BACKPLANE_CACHES.isPresent(classLoader)) {
			throw ClientLibrary.BACKPLANE_CACHES.missing("sm.backplane.caches.names", String.join(",", caches),
					classLoader);
		}
		if (properties.backplane().stomp().enabled() && !ClientLibrary.BACKPLANE_STOMP.isPresent(classLoader)) {
			throw ClientLibrary.BACKPLANE_STOMP.missing("sm.backplane.stomp.enabled", "true", classLoader);
		}
		if (properties.pushgateway().enabled() && !ClientLibrary.GATEWAY.isPresent(classLoader)) {
			throw ClientLibrary.GATEWAY.missing("sm.pushgateway.enabled", "true", classLoader);
		}
	}

	private static void requireSecurityForRole(Environment environment, @Nullable ClassLoader classLoader) {
		String key = "sm.console.operator-role";
		if (environment.containsProperty(key) && !ClassUtils
			.isPresent("org.springframework.security.core.context.SecurityContextHolder", classLoader)) {
			throw new StartFailureException(
					"'" + key + "' is set, but Spring Security is missing, so nothing would check the role.",
					"Add org.springframework.boot:spring-boot-starter-security, or remove '" + key + "'.");
		}
	}

}
