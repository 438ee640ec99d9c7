package dev.sm.autoconfigure;

import java.io.IOException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.concurrent.DaemonThreads;

import org.springframework.aot.AotDetector;
import org.springframework.boot.autoconfigure.preinitialize.BackgroundPreinitializer;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.classreading.CachingMetadataReaderFactory;
import org.springframework.core.type.classreading.MetadataReaderFactory;

/**
 * Initializer that reads sm's usual configurations and the types of their beans on
 * another thread, while Spring is busy with those of Boot. This only loads classes and
 * fills caches. It follows the rules of Boot's {@link BackgroundPreinitializer}, but is
 * not one, because those also run if sm is disabled.
 */
final class SmPreinitializer implements ApplicationContextInitializer<ConfigurableApplicationContext> {

	static final String PACKAGE = "dev.sm.autoconfigure.";

	/**
	 * The configurations that apply to most applications. A missing one only costs time.
	 */
	static final List<String> CONFIGURATIONS = List.of("SmAutoConfiguration",
			"coordination.LocalCoordinationConfiguration", "ownership.OwnershipConfiguration",
			"ownership.StatesConfiguration", "ownership.StatesConfiguration$Web", "cache.JsonCodecConfiguration",
			"cache.CacheConfiguration", "SmClientRoutingAutoConfiguration", "SmObservationAutoConfiguration",
			"SmEventAutoConfiguration", "SmEndpointAutoConfiguration", "web.BodyLimitConfiguration",
			"SmHealthAutoConfiguration", "SmMetricsAutoConfiguration", "ForwardingConfiguration",
			"SmWebRoutingAutoConfiguration", "SmWebRoutingAutoConfiguration$TomcatConfiguration");

	private static final AtomicBoolean started = new AtomicBoolean();

	@Override
	public void initialize(ConfigurableApplicationContext context) {
		if (isUseful(context.getEnvironment()) && started.compareAndSet(false, true)) {
			MetadataReaderFactory metadata = new CachingMetadataReaderFactory(context);
			DaemonThreads.create("sm-preinit", () -> preinitialize(metadata)).start();
		}
	}

	/** Does not fail for an invalid value, which {@link OnEnabledCondition} reports. */
	private static boolean isUseful(Environment environment) {
		return Runtime.getRuntime().availableProcessors() > 1 && !AotDetector.useGeneratedArtifacts()
				&& !Boolean.getBoolean("spring.backgroundpreinitializer.ignore")
				&& "true".equalsIgnoreCase(environment.resolvePlaceholders("${" + OnEnabledCondition.KEY + ":true}"));
	}

	private static void preinitialize(MetadataReaderFactory metadata) {
		for (String name : CONFIGURATIONS) {
			try {
				metadata.getMetadataReader(PACKAGE + name);
				introspect(Class.forName(PACKAGE + name, false, SmPreinitializer.class.getClassLoader()));
			}
			catch (IOException | ClassNotFoundException | LinkageError ex) {
				// it needs a library that this application does not have
			}
		}
		// loads the binder for records, and the default values
		new Binder().bindOrCreate("sm", SmProperties.class);
	}

	private static void introspect(Class<?> configuration) {
		for (Method method : configuration.getDeclaredMethods()) {
			method.getAnnotations();
			if (method.getReturnType().getName().startsWith("dev.sm.")) {
				method.getReturnType().getDeclaredMethods();
				method.getReturnType().getDeclaredFields();
			}
		}
	}

}
