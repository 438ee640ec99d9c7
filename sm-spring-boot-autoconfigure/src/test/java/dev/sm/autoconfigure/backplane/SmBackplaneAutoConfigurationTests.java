package dev.sm.autoconfigure.backplane;

import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.routing.SmCallsAutoConfiguration;
import dev.sm.backplane.Broadcasts;
import dev.sm.backplane.ClientConnections;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

class SmBackplaneAutoConfigurationTests {

	private final AtomicReference<String> storedPrice = new AtomicReference<>("old");

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmCallsAutoConfiguration.class,
				SmBackplaneAutoConfiguration.class))
		.withBean(CaffeineCacheManager.class, () -> new CaffeineCacheManager("prices"))
		.withBean(Prices.class, this.storedPrice)
		.withPropertyValues("spring.application.name=" + UUID.randomUUID(), "sm.coordination.type=local",
				"sm.peers.port=0", "sm.backplane.caches.names=prices");

	@Test
	void applicationGetsBroadcastsAndClientConnections() {
		this.runner.run((context) -> assertThat(context).hasSingleBean(Broadcasts.class)
			.hasSingleBean(ClientConnections.class));
	}

	@Test
	void applicationWithoutOpenInViewGetsNoInterceptor() {
		this.runner.run((context) -> assertThat(context).doesNotHaveBean(SessionConnectionInterceptor.class));
	}

	@Test
	void evictionReachesTheListedCacheOfAnotherInstance() {
		this.runner.run((writer) -> this.runner.run((reader) -> {
			assertThat(reader.getBean(Prices.class).get("tea")).isEqualTo("old");
			this.storedPrice.set("new");
			writer.getBean(Prices.class).evict("tea");
			await().until(() -> reader.getBean(Prices.class).get("tea").equals("new"));
		}));
	}

	@EnableCaching
	static class Prices {

		private final AtomicReference<String> stored;

		Prices(AtomicReference<String> stored) {
			this.stored = stored;
		}

		@Cacheable("prices")
		public String get(String item) {
			return this.stored.get();
		}

		@CacheEvict("prices")
		public void evict(String item) {
		}

	}

}
