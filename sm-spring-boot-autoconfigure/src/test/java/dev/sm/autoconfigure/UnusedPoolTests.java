package dev.sm.autoconfigure;

import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import dev.sm.autoconfigure.operations.SmEndpointAutoConfiguration;
import dev.sm.autoconfigure.operations.SmEventAutoConfiguration;
import dev.sm.autoconfigure.operations.SmHealthAutoConfiguration;
import dev.sm.autoconfigure.operations.SmMetricsAutoConfiguration;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.ScriptedNodes;
import dev.sm.internal.operations.health.SmCacheHealthIndicator;
import dev.sm.storage.NodeCommand;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The default pool is created when the application uses it.
 */
@Timeout(60)
@Tag("full")
class UnusedPoolTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmMetricsAutoConfiguration.class))
		.withBean(SimpleMeterRegistry.class)
		// the local store outlives a context by the session that it may leave behind
		.withPropertyValues("sm.coordination.prefix=/" + UUID.randomUUID());

	private static boolean created(ConfigurableApplicationContext context) {
		return context.getBeanFactory().containsSingleton("smShardedTemplates");
	}

	@Test
	void healthMetricsAndEndpointsDoNotCreateIt() {
		this.runner
			.withConfiguration(AutoConfigurations.of(SmHealthAutoConfiguration.class, SmEndpointAutoConfiguration.class,
					SmEventAutoConfiguration.class))
			.withPropertyValues("management.endpoints.web.exposure.include=*")
			.run((context) -> {
				assertThat(context.getBeansWithAnnotation(Endpoint.class)).hasSize(5);
				assertThat(context.getBean(SmCacheHealthIndicator.class).health().getStatus()).isEqualTo(Status.UP);
				assertThat(created(context)).isFalse();
			});
	}

	@Test
	void itsMetersComeWithIt() {
		this.runner.run((context) -> {
			MeterRegistry registry = context.getBean(MeterRegistry.class);

			assertThat(registry.find("sm.cache.node.up").gauge()).isNull();
			context.getBean(ShardedTemplate.class).set("k", "v");
			assertThat(registry.get("sm.cache.node.up").tag("pool", "default").gauge().value()).isOne();
		});
	}

	@Test
	void theFirstOperationDoesNotPayForConnecting() {
		ScriptedNodes nodes = new ScriptedNodes();
		CompletableFuture<Object> connected = new CompletableFuture<>();
		nodes.script("n1", (command) -> {
			if (command instanceof NodeCommand.Ping) {
				return connected.completeOnTimeout(true, 300, TimeUnit.MILLISECONDS);
			}
			return null;
		});
		this.runner.withBean(ScriptedNodes.class, () -> nodes)
			.withPropertyValues("sm.cache.pools.default.nodes.n1.url=" + ScriptedNodes.URL,
					"sm.cache.pools.default.timeout=30s")
			.withInitializer((context) -> context
				.addBeanFactoryPostProcessor((beans) -> beans.getBeanDefinition("default").setLazyInit(true)))
			.run((context) -> {
				assertThat(created(context)).isFalse();
				context.getBean(ShardedTemplate.class);
				assertThat(connected).isDone();
			});
	}

	@Test
	void aBeanThatInjectsItCreatesIt() {
		this.runner.withUserConfiguration(Using.class).run((context) -> assertThat(created(context)).isTrue());
	}

	@Test
	void aConfiguredPoolIsCreatedByTheStart() {
		this.runner.withPropertyValues("sm.cache.pools.default.nodes.n1.url=memory:")
			.run((context) -> assertThat(created(context)).isTrue());
	}

	@Test
	void askingForItsMigrationCreatesIt() {
		this.runner.run((context) -> {
			assertThat(context.getBean(PoolMigrations.class).status("default").phase()).isEqualTo("STABLE");
			assertThat(created(context)).isTrue();
		});
	}

	@Configuration(proxyBeanMethods = false)
	static class Using {

		@Bean
		String node(ShardedTemplate template) {
			return template.nodeFor("k");
		}

	}

}
