package dev.sm.autoconfigure;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.autoconfigure.operations.SmEventAutoConfiguration;
import dev.sm.autoconfigure.operations.SmHealthAutoConfiguration;
import dev.sm.autoconfigure.operations.SmMetricsAutoConfiguration;
import dev.sm.autoconfigure.routing.SmWebFluxAutoConfiguration;
import dev.sm.autoconfigure.routing.SmWebRoutingAutoConfiguration;
import dev.sm.coordination.CoordinationStore;
import dev.sm.event.ParticipantEvent;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.operations.health.SmHealthIndicator;
import dev.sm.internal.operations.metrics.OwnershipMetrics;
import dev.sm.internal.ownership.lifecycle.UnpausedLifecycle;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.routing.forward.ForwardingInfo;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.routing.web.ShardKey;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.reactor.netty.autoconfigure.NettyReactiveWebServerAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.HttpHandlerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests for applications that do not use ownership during their start. Ownership starts
 * on its first use.
 */
@Timeout(60)
class UnusedOwnershipTests {

	private static final HttpClient client = HttpClient.newHttpClient();

	/** The local store is shared, and a prefix of its own would configure ownership. */
	private final String name = "spring.application.name=" + UUID.randomUUID();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmEventAutoConfiguration.class,
				SmHealthAutoConfiguration.class, SmMetricsAutoConfiguration.class))
		.withBean(SimpleMeterRegistry.class)
		.withPropertyValues(this.name);

	@Test
	void doesNotStart() {
		this.runner.run((context) -> {
			context.getBean(OwnershipMetrics.class).bindTo(context.getBean(MeterRegistry.class));
			assertThat(hasDriver(context)).isFalse();
		});
	}

	@Test
	void startsWithAHandler() {
		assertStartsWithApplication(this.runner.withBean(Handler.class));
	}

	@Test
	void startsWithALazyHandler() {
		assertStartsWithApplication(this.runner.withBean(Handler.class)
			.withInitializer((context) -> context
				.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor())));
	}

	@Test
	void startsWithABeanThatInjectsIt() {
		assertStartsWithApplication(this.runner.withBean(User.class));
	}

	@Test
	void startsWithTheStoreOfTheApplication() {
		assertStartsWithApplication(this.runner.withBean(CoordinationStore.class,
				() -> new ForwardingStore(LocalCoordinationStore.shared("unused"))));
	}

	@ParameterizedTest
	@ValueSource(strings = { "coordination.type=local", "participant.zone=a", "shards.count=64",
			"balance.tolerance=0.2", "routing.forward.max-hops=3" })
	void startsWithAProperty(String property) {
		assertStartsWithApplication(this.runner.withPropertyValues("sm." + property));
	}

	@Test
	void startsIfAnEarlierLifecycleAsksForIt() {
		assertStartsWithApplication(this.runner.withBean(EarlyUser.class));
	}

	@Test
	void aHealthCheckStartsIt() {
		this.runner.run((context) -> assertThat(context.getBean(SmHealthIndicator.class).health().getStatus())
			.isEqualTo(Status.UP));
	}

	@Test
	void aGaugeStartsIt() {
		this.runner.run((context) -> {
			MeterRegistry registry = context.getBean(MeterRegistry.class);
			context.getBean(OwnershipMetrics.class).bindTo(registry);
			assertThat(registry.get("sm.session.valid").gauge().value()).isOne();
		});
	}

	@Test
	void afterALateStartItOwnsShardsPublishesEventsAndStopsWithTheApplication() {
		this.runner.withBean(Events.class).run((context) -> {
			ShardRouter router = context.getBean(ShardRouter.class);
			await().until(() -> router.isOwner("key"));
			this.runner.withBean(Handler.class).run((other) -> {
				await().until(() -> !context.getBean(Events.class).seen.isEmpty());
				context.stop();
				assertThat(context.getBean(ShardingRuntime.class).status().valid()).isFalse();
				await().until(() -> other.getBean(ShardManager.class).held().size() == 64);
			});
		});
	}

	@Test
	void itsThreadsDoNotInheritTheClassLoaderOfTheFirstCaller() {
		this.runner.run((context) -> {
			ClassLoader ofServer = new FilteredClassLoader("unused");
			Thread caller = new Thread(() -> context.getBean(ShardManager.class));
			caller.setContextClassLoader(ofServer);
			caller.start();
			caller.join();
			assertThat(hasDriver(context)).isTrue();
			assertThat(Thread.getAllStackTraces().keySet()).filteredOn((thread) -> thread != caller)
				.noneMatch((thread) -> thread.getContextClassLoader() == ofServer);
		});
	}

	@Test
	void doesNotStartAfterTheApplicationHasStopped() {
		this.runner.run((context) -> {
			context.stop();
			assertThat(context.getBean(ShardingRuntime.class).status().valid()).isFalse();
		});
	}

	@ParameterizedTest
	@ValueSource(classes = { ServletApplication.class, ReactiveApplication.class })
	void onlyARequestWithAKeyStartsIt(Class<?> application) throws Exception {
		try (ConfigurableApplicationContext owner = start(application, Handler.class);
				ConfigurableApplicationContext unused = start(application)) {
			await().until(() -> owner.getBean(ShardManager.class).held().size() == 64);
			assertThat(get(unused, "/port")).isEqualTo(port(unused));
			assertThat(get(unused, "/port", ForwardingInfo.HEADER, "for.ged")).isEqualTo(port(unused));
			assertThat(hasDriver(unused)).isFalse();
			assertThat(get(unused, "/port/key")).isEqualTo(port(owner));
		}
	}

	private ConfigurableApplicationContext start(Class<?>... sources) {
		String type = (sources[0] == ServletApplication.class) ? "servlet" : "reactive";
		return new SpringApplicationBuilder(sources)
			.properties(this.name, "server.port=0", "server.address=127.0.0.1", "server.shutdown=immediate",
					"spring.main.banner-mode=off", "spring.main.web-application-type=" + type)
			.run();
	}

	private static String get(ApplicationContext context, String path, String... header) throws Exception {
		HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port(context) + path));
		HttpResponse<String> response = client.send(((header.length > 0) ? request.headers(header) : request).build(),
				BodyHandlers.ofString());
		assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
		return response.body();
	}

	private static String port(ApplicationContext context) {
		return context.getEnvironment().getRequiredProperty("local.server.port");
	}

	private static void assertStartsWithApplication(ApplicationContextRunner runner) {
		runner.run((context) -> {
			assertThat(hasDriver(context)).isTrue();
			assertThat(context.getBean(ShardingRuntime.class).status().valid()).isTrue();
		});
	}

	private static boolean hasDriver(ConfigurableApplicationContext context) {
		return context.getBeanFactory().containsSingleton("ownershipDriver");
	}

	@ShardHandler
	static class Handler {

	}

	record User(ShardManager manager) {

	}

	static class EarlyUser extends UnpausedLifecycle {

		private final ApplicationContext context;

		EarlyUser(ApplicationContext context) {
			this.context = context;
		}

		@Override
		public void start() {
			this.context.getBean(ShardManager.class);
		}

		@Override
		public int getPhase() {
			return 0;
		}

	}

	static class Events {

		final List<ParticipantEvent> seen = new CopyOnWriteArrayList<>();

		@EventListener
		void on(ParticipantEvent event) {
			this.seen.add(event);
		}

	}

	@RestController
	record Ports(ApplicationContext context) {

		@GetMapping("/port")
		String here() {
			return port(this.context);
		}

		@GetMapping("/port/{key}")
		String atOwner(@ShardKey @PathVariable String key) {
			return port(this.context);
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SmAutoConfiguration.class, SmWebRoutingAutoConfiguration.class,
			TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
			WebMvcAutoConfiguration.class })
	@Import(Ports.class)
	static class ServletApplication {

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SmAutoConfiguration.class, SmWebFluxAutoConfiguration.class,
			NettyReactiveWebServerAutoConfiguration.class, HttpHandlerAutoConfiguration.class,
			WebFluxAutoConfiguration.class })
	@Import(Ports.class)
	static class ReactiveApplication {

	}

}
