package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationPhase;
import dev.sm.cache.ShardedTemplate;
import dev.sm.coordination.CoordinationStore;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import org.junit.jupiter.api.Test;

import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Native operations while migrations change their phases.
 */
class ExecuteMigrationTests {

	private static final int CALLERS = 4;

	private final AtomicBoolean stop = new AtomicBoolean();

	@Test
	void nativeOperationsDoNotFailWhenAPhaseChanges() {
		try (RedisServerFixture server = RedisServerFixture.start();
				CoordinationStore store = LocalCoordinationStore.shared("execute-migration");
				Pools pools = open(server, store)) {
			ShardedTemplate template = pools.get("p");
			List<CompletableFuture<Long>> callers = new ArrayList<>();
			for (int i = 0; i < CALLERS; i++) {
				String key = "counter" + i;
				callers
					.add(CompletableFuture.supplyAsync(() -> count(template, key), (task) -> new Thread(task).start()));
			}
			for (int weight : new int[] { 100, 0, 100, 0, 100, 0 }) {
				migrate(pools, weight);
			}
			this.stop.set(true);
			List<Long> counted = callers.stream().map(CompletableFuture::join).toList();
			assertThat(IntStream.range(0, CALLERS).mapToObj((i) -> template.increment("counter" + i, 0)))
				.containsExactlyElementsOf(counted);
		}
	}

	/** Counts what was answered; the first failure ends it. */
	private long count(ShardedTemplate template, String key) {
		long counted = 0;
		while (!this.stop.get()) {
			template.execute(key,
					(stored, operations) -> ((StringRedisTemplate) operations).opsForValue().increment(stored));
			counted++;
		}
		return counted;
	}

	private static void migrate(Pools pools, int weight) {
		pools.migrations().begin("p", Map.of("n1", 100, "n2", 100, "n3", 100, "n4", weight), MigrationMode.ACTIVE);
		await().atMost(Duration.ofSeconds(60)).ignoreExceptions().until(() -> {
			pools.migrations().end("p");
			return true;
		});
		await().atMost(Duration.ofSeconds(60))
			.until(() -> pools.migrations().status("p").step() == MigrationPhase.STABLE);
	}

	private static Pools open(RedisServerFixture server, CoordinationStore store) {
		PoolSettingsBuilder settings = PoolSettingsBuilder.named("p").timeout(Duration.ofSeconds(10));
		for (int i = 1; i <= 4; i++) {
			settings.node(NodeSettingsBuilder.of("n" + i, server.url() + "/" + (i - 1), (i < 4) ? 100 : 0));
		}
		return TestPools.builder(new RedisNodeFactory())
			.pools(List.of(settings.build()))
			.coordinationStore(store, "/sm", Duration.ofSeconds(5))
			.participant("i", Duration.ofSeconds(30))
			.build();
	}

}
