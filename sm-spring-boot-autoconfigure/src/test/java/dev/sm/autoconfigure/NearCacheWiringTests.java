package dev.sm.autoconfigure;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.sm.autoconfigure.operations.SmMetricsAutoConfiguration;
import dev.sm.cache.ShardedTemplates;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NearCache;
import dev.sm.internal.cache.near.CaffeineNearCaching;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

class NearCacheWiringTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmMetricsAutoConfiguration.class))
		.withPropertyValues("sm.cache.pools.p.nodes.n1.url=redis://127.0.0.1:1",
				"sm.cache.pools.p.near-cache.enabled=true");

	@Test
	void keepsValuesAndCounts() {
		try (RedisServerFixture server = RedisServerFixture.start()) {
			this.runner.withBean(SimpleMeterRegistry.class)
				.withPropertyValues("sm.cache.pools.p.nodes.n1.url=" + server.url(), "sm.cache.pools.p.timeout=60s")
				.run((context) -> {
					ShardedTemplates pools = context.getBean(ShardedTemplates.class);
					pools.get("p").set("k", "v");
					MeterRegistry registry = context.getBean(MeterRegistry.class);

					await().until(() -> {
						pools.get("p").get("k", String.class);
						return registry.get("sm.cache.near.reads").tag("result", "hit").functionCounter().count() > 0;
					});
				});
		}
	}

	@Test
	void namesTheLibraryThatIsMissing() {
		this.runner.withClassLoader(new FilteredClassLoader(Caffeine.class))
			.run((context) -> assertThat(context).getFailure()
				.rootCause()
				.isInstanceOf(InvalidPoolException.class)
				.hasMessageContaining("com.github.ben-manes.caffeine:caffeine"));
	}

	@Test
	void backsOffFromAnApplicationsOwn() {
		this.runner
			.withBean(NearCache.Factory.class, () -> (settings, clock) -> new CaffeineNearCaching(settings, clock))
			.run((context) -> assertThat(context).hasSingleBean(NearCache.Factory.class).hasNotFailed());
	}

	@Test
	void isOffUnlessAsked() {
		this.runner.withPropertyValues("sm.cache.pools.p.near-cache.enabled=false")
			.run((context) -> assertThat(context.getBean(ShardedTemplates.class).get("p").near()).isEmpty());
	}

}
