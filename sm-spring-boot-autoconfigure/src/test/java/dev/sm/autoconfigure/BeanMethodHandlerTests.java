package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SmTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** {@link ShardHandler} on a {@link Bean} method. */
@Tag("full")
class BeanMethodHandlerTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, RefreshAutoConfiguration.class))
		.withPropertyValues("sm.coordination.prefix=/" + UUID.randomUUID());

	private final ApplicationContextRunner enabled = this.runner.withPropertyValues("cleanup.enabled=true");

	@ParameterizedTest
	@ValueSource(classes = { SharedModule.class, LazyModule.class, RefreshedModule.class })
	void theMethodNamesTheService(Class<?> module) {
		this.enabled.withUserConfiguration(module).run((context) -> awaitEachJobOnce(context.getBean(Cleanup.class)));
	}

	@Test
	void aConditionKeepsTheJobsOfASharedModuleInOneApplication() {
		ApplicationContextRunner api = this.runner.withPropertyValues("spring.application.name=api");
		ApplicationContextRunner office = this.enabled.withPropertyValues("spring.application.name=office");
		api.withUserConfiguration(SharedModule.class).run((first) -> {
			office.withUserConfiguration(SharedModule.class).run((second) -> {
				awaitEachJobOnce(second.getBean(Cleanup.class));
				assertThat(first.getBean(Jobs.class).status()).isEmpty();
			});
		});
	}

	@Test
	void withoutAConditionEachApplicationRunsASharedJob() {
		SingleJob job = new SingleJob();
		ApplicationContextRunner both = this.runner.withBean(SingleJob.class, () -> job);
		both.withPropertyValues("spring.application.name=api").run((first) -> {
			both.withPropertyValues("spring.application.name=office")
				.run((second) -> await().untilAsserted(() -> assertThat(job.runs()).hasSize(2)));
		});
	}

	private static void awaitEachJobOnce(Cleanup cleanup) {
		await().untilAsserted(() -> assertThat(cleanup.runs()).containsExactlyInAnyOrder("single", "tenants/acme"));
	}

	@Nested
	@SmTest(value = SharedModule.class, properties = "cleanup.enabled=true")
	class Simulated {

		@Test
		void theMethodNamesTheService(SimulatedCluster cluster) {
			cluster.start("only");
			cluster.advance(Duration.ofMinutes(90));
			assertThat(cluster.participant("only").bean(Cleanup.class).runs()).contains("tenants/acme");
		}

	}

	static class SharedModule {

		@Bean
		@ShardHandler("tenants")
		@ConditionalOnBooleanProperty("cleanup.enabled")
		Cleanup cleanup() {
			return new Cleanup();
		}

	}

	static class LazyModule {

		@Bean
		@Lazy
		@ShardHandler("tenants")
		static Cleanup cleanup() {
			return new Cleanup();
		}

	}

	static class RefreshedModule {

		@Bean
		@RefreshScope
		@ShardHandler("tenants")
		Cleanup cleanup() {
			return new Cleanup();
		}

	}

	static class SingleJob {

		private final List<String> runs = new CopyOnWriteArrayList<>();

		@ShardScheduled(name = "cleanup", fixedDelayString = "1h")
		void single() {
			this.runs.add("single");
		}

		List<String> runs() {
			return this.runs;
		}

	}

	static class Cleanup extends SingleJob {

		@ShardIds
		List<String> tenants() {
			return List.of("acme");
		}

		@ShardScheduled(fixedDelayString = "1h")
		void each(Shard tenant) {
			runs().add(tenant.service() + "/" + tenant.id());
		}

	}

}
