package dev.sm.autoconfigure;

import java.io.File;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

import org.apache.catalina.webresources.TomcatURLStreamHandlerFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * What a start loads, in a class loader of its own: each class costs time, and a client
 * that nobody uses costs most.
 */
@Tag("full")
@Timeout(120)
class StartTests {

	private static final List<String> CLIENTS = List.of("io.lettuce.core.resource.DefaultClientResources",
			"io.lettuce.core.api.StatefulRedisConnection", "io.netty.channel.nio.NioEventLoopGroup");

	/** The starter does not bring it. */
	private static final String BOOTS_REDIS = "org.springframework.boot.data.redis.autoconfigure."
			+ "DataRedisAutoConfiguration";

	private static final List<String> POOLS = List.of("dev.sm.internal.cache.bootstrap.PoolNodeFactory",
			"dev.sm.continuum.WeightedContinuum");

	/** Shared by the starts that fail, because loading Spring anew takes seconds. */
	@AutoClose
	private static final Classes withoutOptionalModules = Classes.withoutOptionalModules();

	@Test
	void embeddedDefaultsLoadNoClientAndNoPartThatNobodyUses() throws Exception {
		try (Classes classes = Classes.afterAStart()) {
			assertThat(classes.isLoaded("dev.sm.internal.ownership.runtime.ShardingRuntime")).isTrue();
			assertThat(CLIENTS).noneMatch(classes::isLoaded);
			assertThat(POOLS).noneMatch(classes::isLoaded);

		}
	}

	@Test
	void aWebApplicationWithoutKeyedMethodsOpensNoPortForThem() throws Exception {
		try (Classes classes = Classes.afterAStart("--spring.main.web-application-type=servlet", "--server.port=0",
				"--server.address=127.0.0.1")) {
			assertThat(classes.isLoaded("dev.sm.internal.call.KeyedMethodAdvisor")).isTrue();
			assertThat(List.of("dev.sm.internal.peer.CallServer", "dev.sm.continuum.JumpContinuum"))
				.noneMatch(classes::isLoaded);
		}
	}

	@Test
	void aConfiguredPoolIsCreated() throws Exception {
		try (Classes classes = Classes.afterAStart("--sm.cache.pools.default.nodes.n1.url=memory:start-tests")) {
			assertThat(CLIENTS).noneMatch(classes::isLoaded);
			assertThat(POOLS).allMatch(classes::isLoaded);
			assertThat(classes.isLoaded("dev.sm.continuum.KetamaAlgorithm")).isFalse();
		}
	}

	@Test
	void switchedOffItLoadsNoConfigurationAndNoRuntime() throws Exception {
		try (Classes classes = Classes.afterAStart("--sm.enabled=false")) {

			assertThat(List.of("dev.sm.internal.ownership.runtime.ShardingRuntime",
					"dev.sm.internal.cache.bootstrap.Pools", "dev.sm.autoconfigure.OwnershipConfiguration",
					"dev.sm.autoconfigure.operations.SmEventAutoConfiguration"))
				.noneMatch(classes::isLoaded);
		}
	}

	/**
	 * Their clients are there, as in an application that uses them for something else.
	 */
	@Test
	void everythingElseStartsWithoutTheOptionalModules() throws Exception {
		try (Classes classes = Classes.withoutOptionalModules()) {
			classes.start("--spring.main.web-application-type=servlet", "--server.port=0", "--server.address=127.0.0.1",
					"--management.endpoints.web.exposure.include=*", "--sm.console.enabled=true",
					"--test.backplane=true");
			assertThat(classes.isLoaded("dev.sm.internal.operations.endpoint.ShardsEndpoint")).isTrue();
			assertThat(classes.isLoaded("dev.sm.internal.operations.metrics.OwnershipMetrics")).isTrue();
		}
	}

	@ParameterizedTest
	@CsvSource({ "sm.coordination.type=etcd, sm-etcd", "sm.coordination.raft.http.enabled=true, sm-raft",
			"sm.coordination.type=consul, sm-spring-cloud", "sm.pushgateway.enabled=true, sm-spring-cloud",
			"sm.load-balancer.services.items.key=path, sm-spring-cloud",
			"sm.backplane.caches.names=prices, sm-backplane", "sm.backplane.stomp.enabled=true, sm-backplane" })
	void aMissingModuleIsTheOneDependencyThatTheFailureNames(String property, String module) {
		assertThatException().isThrownBy(() -> withoutOptionalModules.start("--" + property))
			.havingRootCause()
			.extracting("action")
			.asString()
			.matches("Add dev.sm:" + module + ":\\S+ to the dependencies, .*");
	}

	/** Starts an application and ends it. */
	static final class Application {

		private Application() {
		}

		// called from another class loader
		@SuppressWarnings("unused")
		static void run(String... arguments) {
			// a JVM has one such factory, and the Tomcat of other tests sets it
			TomcatURLStreamHandlerFactory.disable();
			try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Configured.class)
				.properties("spring.main.web-application-type=none", "spring.main.banner-mode=off",
						"spring.cloud.consul.enabled=false", "spring.main.register-shutdown-hook=false",
						"spring.autoconfigure.exclude=" + BOOTS_REDIS)
				.run(arguments)) {
				assertThat(context.isRunning()).isTrue();
			}
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	static class Configured {

	}

	/** Knows which classes it has loaded. */
	private static final class Classes extends URLClassLoader {

		private Classes(Predicate<String> included) {
			super(classPath(included), ClassLoader.getPlatformClassLoader());
		}

		static Classes afterAStart(String... arguments) throws ReflectiveOperationException, IOException {
			Classes classes = new Classes((entry) -> true);
			classes.start(arguments);
			return classes;
		}

		/** Unlike a FilteredClassLoader, this also hides them from sm's own classes. */
		static Classes withoutOptionalModules() {
			return new Classes((entry) -> !entry.matches(".*sm-(backplane|etcd|raft|spring-cloud).*"));
		}

		void start(String... arguments) throws ReflectiveOperationException {
			Thread thread = Thread.currentThread();
			ClassLoader before = thread.getContextClassLoader();
			thread.setContextClassLoader(this);
			try {
				var run = loadClass(Application.class.getName()).getDeclaredMethod("run", String[].class);
				run.setAccessible(true);
				run.invoke(null, (Object) arguments);
			}
			finally {
				thread.setContextClassLoader(before);
			}
		}

		boolean isLoaded(String name) {
			return findLoadedClass(name) != null;
		}

		private static URL[] classPath(Predicate<String> included) {
			return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
				.filter(included)
				.map(Classes::url)
				.toArray(URL[]::new);
		}

		private static URL url(String entry) {
			try {
				return Path.of(entry).toUri().toURL();
			}
			catch (MalformedURLException ex) {
				throw new IllegalArgumentException(ex);
			}
		}

	}

}
