package dev.sm.autoconfigure;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;

import dev.sm.autoconfigure.operations.SmEventAutoConfiguration;
import dev.sm.autoconfigure.operations.SmHealthAutoConfiguration;
import dev.sm.autoconfigure.operations.SmMetricsAutoConfiguration;
import dev.sm.coordination.CoordinationStore;
import dev.sm.event.ParticipantEvent;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.operations.health.SmHealthIndicator;
import dev.sm.internal.operations.metrics.OwnershipMetrics;
import dev.sm.internal.ownership.lifecycle.ShutdownPhases;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.Shard;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import jakarta.servlet.ServletContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.DefaultLifecycleProcessor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests for applications that have no handler and configure nothing.
 */
@Timeout(60)
@Tag("full")
class WithoutHandlerTests {

	private final String name = "spring.application.name=" + UUID.randomUUID();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmEventAutoConfiguration.class,
				SmHealthAutoConfiguration.class, SmMetricsAutoConfiguration.class))
		.withBean(SimpleMeterRegistry.class)
		.withPropertyValues(this.name);

	@Test
	void ownershipStartsWithTheApplication() {
		this.runner.run((context) -> {
			assertThat(context.getBean(SmHealthIndicator.class).health().getStatus()).isEqualTo(Status.UP);
			MeterRegistry registry = context.getBean(MeterRegistry.class);
			context.getBean(OwnershipMetrics.class).bindTo(registry);
			assertThat(registry.get("sm.session.valid").gauge().value()).isOne();
		});
	}

	@Test
	void startWaitsForAStopThatOutlastsItsPhase() {
		this.runner.withBean(SlowDrop.class)
			.withPropertyValues("sm.shards.count=1", "spring.lifecycle.timeout-per-shutdown-phase=5s")
			.run((context) -> {
				ShardManager manager = context.getBean(ShardManager.class);
				await().until(() -> context.getBean(SlowDrop.class).added);
				Shard before = manager.held("0").orElseThrow();
				DefaultLifecycleProcessor phases = context.getBean(DefaultLifecycleProcessor.class);
				phases.setTimeoutForShutdownPhase(ShutdownPhases.OWNERSHIP, 1);
				context.stop();
				phases.setTimeoutForShutdownPhase(ShutdownPhases.OWNERSHIP, 30_000);
				context.getBean(SlowDrop.class).mayEnd.countDown();
				context.start();
				await().until(() -> manager.held().stream().anyMatch((shard) -> shard.epoch() > before.epoch()));
			});
	}

	@Test
	void lazyInitializationChangesNothing() {
		this.runner
			.withInitializer(
					(context) -> context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
			.run((context) -> {
				assertThat(context.getBean(ShardingRuntime.class).status().valid()).isTrue();
				assertThat(context.getBeanFactory().containsSingleton("smOwnershipEvents")).isTrue();
				assertThat(context.getBeanFactory().containsSingleton("smPreStopDelay")).isTrue();
			});
	}

	@Test
	void itOwnsShardsOnceAskedPublishesEventsAndStopsWithTheApplication() {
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
	void theStoreMayNeedTheServletContext() {
		try (ConfigurableApplicationContext context = start(ServletApplication.class, StoreInContainer.class)) {
			assertThat(context.getBean(ShardingRuntime.class).status().valid()).isTrue();
		}
	}

	private ConfigurableApplicationContext start(Class<?>... sources) {
		return new SpringApplicationBuilder(sources)
			.properties(this.name, "server.port=0", "server.address=127.0.0.1", "server.shutdown=immediate",
					"spring.main.banner-mode=off", "spring.main.web-application-type=servlet")
			.run();
	}

	@ShardHandler
	static class SlowDrop {

		final CountDownLatch mayEnd = new CountDownLatch(1);

		volatile boolean added;

		@OnShardAdd
		void add() {
			this.added = true;
		}

		@OnShardDrop
		void drop() throws InterruptedException {
			this.mayEnd.await();
		}

	}

	@ShardHandler
	static class Handler {

	}

	@Configuration(proxyBeanMethods = false)
	static class StoreInContainer {

		@Bean
		CoordinationStore store(ServletContext servletContext) {
			return LocalCoordinationStore.shared(servletContext.getServerInfo());
		}

	}

	static class Events {

		final List<ParticipantEvent> seen = new CopyOnWriteArrayList<>();

		@EventListener
		void on(ParticipantEvent event) {
			this.seen.add(event);
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SmAutoConfiguration.class, TomcatServletWebServerAutoConfiguration.class,
			DispatcherServletAutoConfiguration.class, WebMvcAutoConfiguration.class })
	static class ServletApplication {

	}

}
