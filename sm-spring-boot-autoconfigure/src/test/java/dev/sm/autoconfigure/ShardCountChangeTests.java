package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Real applications whose number of fixed shards changes. */
@Tag("full")
@Timeout(180)
class ShardCountChangeTests {

	private static final int KEYS = 60;

	private final List<ConfigurableApplicationContext> running = new ArrayList<>();

	private final String prefix = "/" + UUID.randomUUID();

	private final Owners owners = new Owners();

	private int starts;

	@AfterEach
	void stopAll() {
		while (!this.running.isEmpty()) {
			stopOldest();
		}
	}

	@Test
	void eachKeyHasOneOwnerThroughRollingRestarts() {
		start(4);
		awaitShards(4);
		for (int count : List.of(9, 4)) {
			int old = this.running.size();
			start(count);
			start(count);
			for (int i = 0; i < old; i++) {
				stopOldest();
			}
			awaitShards(count);
			assertThat(this.owners.byKey.values()).allSatisfy((shard) -> {
				assertThat(shard.retired().count()).isEqualTo((count == 9) ? 4 : 9);
				assertThat(shard.retired().lastEpoch()).isPositive().isLessThan(shard.epoch());
			});
		}
		assertThat(this.owners.sharedKeys).isEmpty();
	}

	private void awaitShards(int count) {
		await().atMost(Duration.ofSeconds(60))
			.until(() -> this.owners.byKey.values().stream().filter((shard) -> shard.count() == count).count() == KEYS);
	}

	private void start(int count) {
		this.running.add(new SpringApplicationBuilder(Worker.class).web(WebApplicationType.NONE)
			.initializers((context) -> context.getBeanFactory().registerSingleton("owners", this.owners))
			.properties("spring.application.name=notes", "spring.main.banner-mode=off", "sm.shards.count=" + count,
					"sm.participant.id=p" + this.starts++, "sm.coordination.prefix=" + this.prefix)
			.run());
	}

	private void stopOldest() {
		this.running.remove(0).close();
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration(SmAutoConfiguration.class)
	static class Worker {

	}

	/** The handler of all instances. */
	@ShardHandler
	static class Owners {

		final Map<String, ManagedShard> byKey = new ConcurrentHashMap<>();

		final Set<String> sharedKeys = ConcurrentHashMap.newKeySet();

		@OnShardAdd
		void add(Shard shard) {
			ManagedShard counted = (ManagedShard) shard;
			keys(counted).filter((key) -> this.byKey.put(key, counted) != null).forEach(this.sharedKeys::add);
		}

		@OnShardDrop
		void drop(Shard shard) {
			keys((ManagedShard) shard).forEach(this.byKey::remove);
		}

		private static Stream<String> keys(ManagedShard shard) {
			return IntStream.range(0, KEYS).mapToObj((key) -> "k" + key).filter(shard::contains);
		}

	}

}
