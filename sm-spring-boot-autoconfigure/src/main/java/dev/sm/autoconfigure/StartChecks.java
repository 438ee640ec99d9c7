package dev.sm.autoconfigure;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.operations.diagnostics.ClientLibrary;
import dev.sm.internal.start.NearestName;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.ApplicationContext;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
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

	private final Map<ConfigurationPropertyName, String> spaced = new LinkedHashMap<>();

	StartChecks(SmProperties properties, ApplicationContext context) {
		Environment environment = context.getEnvironment();
		checkPropertyNames(environment);
		ApplicationContext parent = context.getParent();
		if (parent != null && parent.containsBean(ShardCallbacks.JOB_RUNTIME)) {
			throw new StartFailureException("Both an application context and its parent would run sm.",
					"Enable auto-configuration only in the context that has the handlers and jobs.");
		}
		requireLibraries(properties, context.getClassLoader());
		requireSecurityForRole(environment, context.getClassLoader());
	}

	/** Returns the values whose spaces were dropped, as they are written. */
	Map<ConfigurationPropertyName, String> spaced() {
		return this.spaced;
	}

	/** Leaves out environment variables, because platforms set their own with SM_. */
	private void checkPropertyNames(Environment environment) {
		try {
			Binder.get(environment)
				.bind("sm", Bindable.of(SmProperties.class),
						SettingsBinder.handler(
								new NoUnboundElementsBindHandler(BindHandler.DEFAULT,
										(source) -> !(source
											.getUnderlyingSource() instanceof SystemEnvironmentPropertySource)),
								this.spaced::put));
		}
		catch (BindException ex) {
			// any other failure is for the binding of the bean to report
			if (ex.getCause() instanceof UnboundConfigurationPropertiesException unbound) {
				unbound.getUnboundProperties()
					.stream()
					// Boot also counts a known property as unbound if its value is empty
					.filter((each) -> StringUtils.hasText(environment.resolvePlaceholders(each.getValue().toString())))
					.forEach(StartChecks::reportUnknown);
			}
		}
	}

	/**
	 * Fails the start for a misspelt name. Any other name gets only a warning, because it
	 * may belong to the application, or to the next release of sm.
	 */
	private static void reportUnknown(ConfigurationProperty property) {
		ConfigurationPropertyName full = property.getName();
		ConfigurationPropertyName name = full.isNumericIndex(full.getNumberOfElements() - 1) ? full.getParent() : full;
		String nearest = names("sm", ResolvableType.forClass(SmProperties.class), name, 1)
			.min(Comparator.comparingInt((real) -> NearestName.distance(name.toString(), real)))
			.orElseThrow();
		int distance = NearestName.distance(name.toString(), nearest);
		String unknown = "Unknown property '" + full + "' (from " + property.getOrigin() + ").";
		if (distance == 1 || distance == 2) {
			throw new StartFailureException(unknown, "Correct its name to '" + nearest + "', or remove it.");
		}
		logger.warn("{} Correct its name, or remove it.", unknown);
	}

	/** Returns the real names below a prefix, with the map keys of the unknown name. */
	private static Stream<String> names(String prefix, ResolvableType type, ConfigurationPropertyName unknown,
			int depth) {
		if (type.toClass() == Map.class && depth < unknown.getNumberOfElements()) {
			String key = unknown.chop(depth + 1).toString().substring(unknown.chop(depth).toString().length());
			return names(prefix + key, type.getGeneric(1), unknown, depth + 1);
		}
		if (!type.toClass().isRecord()) {
			return Stream.of(prefix);
		}
		return Stream.of(type.toClass().getRecordComponents())
			.flatMap((each) -> names(prefix + "." + DataObjectPropertyName.toDashedForm(each.getName()),
					ResolvableType.forType(each.getGenericType()), unknown, depth + 1));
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
