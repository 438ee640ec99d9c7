package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationRefusedException;
import dev.sm.cache.ShardedTemplate;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.coordination.CoordinationStore;
import dev.sm.event.MigrationPhase;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Pools that go over from the continuum of another client to {@code weighted}, and back.
 */
class ContinuumChangeTests {

	private static final Map<String, Integer> SAME = Map.of();

	private final String run = UUID.randomUUID().toString();

	private final CoordinationStore store = LocalCoordinationStore.shared(this.run);

	private final List<Pools> opened = new ArrayList<>();

	@AfterEach
	void close() {
		this.opened.forEach(Pools::close);
		this.store.close();
	}

	@Test
	void keysGoOverToWeightedAndConfigurationMayFollowLater() {
		Pools pools = open("twemproxy-ketama", "fnv1a_64", "memory:" + this.run);
		ShardedTemplate template = pools.get("p");
		fill(template, 300);
		String before = template.explain("{user}0").why().get("placed").toString();
		double planned = pools.migrations().plan("p", SAME, ContinuumSpec.of("weighted")).share();
		migrate(pools, ContinuumSpec.of("weighted"));
		assertThat(planned).isBetween(0.5, 0.8);
		assertThat(before).isEqualTo("{user}0");
		assertThat(template.explain("{user}0").why()).containsEntry("algorithm", "weighted")
			.containsEntry("placed", "user");
		assertThat(template.describe().algorithm()).isEqualTo("weighted");
		assertFilled(template, 300);
		for (String[] configured : new String[][] { { "twemproxy-ketama", "fnv1a_64" }, { "weighted", null } }) {
			ShardedTemplate other = open(configured[0], configured[1], "memory:" + this.run).get("p");
			assertFilled(other, 300);
			assertThat(other.nodeFor("{user}0")).isEqualTo(template.nodeFor("{user}299"));
		}
		migrate(pools, ContinuumSpec.of("jump"));
		this.opened.forEach((each) -> {
			await().until(() -> each.get("p").describe().algorithm().equals("jump"));
			assertFilled(each.get("p"), 300);
		});
	}

	@Test
	void anotherContinuumNeedsAMigration() {
		Pools pools = open("modulo", null, "memory:" + this.run);
		assertThatExceptionOfType(InvalidPoolException.class)
			.isThrownBy(() -> open("weighted", null, "memory:" + this.run))
			.withMessageContainingAll("'continuum' was 'modulo' and is 'weighted'", "start a migration");
		assertRefused(pools, ContinuumSpec.of("modulo"), "already has these weights and this continuum");
		assertRefused(pools, ContinuumSpec.of("roulette"), "must be one of");
		assertRefused(pools, ContinuumSpec.of("weighted").hash("md5"), "md5");
	}

	private static void assertRefused(Pools pools, ContinuumSpec continuum, String reason) {
		assertThatExceptionOfType(MigrationRefusedException.class)
			.isThrownBy(() -> pools.migrations().begin("p", SAME, continuum, MigrationMode.ACTIVE))
			.withMessageContaining(reason);
	}

	@ParameterizedTest
	@Tag("full")
	@CsvSource({ "twemproxy-ketama,fnv1a_64", "libketama,", "sharded-jedis,", "modulo,java", "redis-cluster," })
	void twoInstancesCountWhileTheirKeysGoOverOnRedis(String algorithm, String hash) {
		try (RedisServerFixture server = RedisServerFixture.start()) {
			Pools first = open(algorithm, hash, server.url() + "/");
			Pools second = open(algorithm, hash, server.url() + "/");
			fill(first.get("p"), 3000);
			AtomicBoolean stop = new AtomicBoolean();
			List<CompletableFuture<Long>> workers = List.of(count(first.get("p"), stop), count(second.get("p"), stop));
			migrate(first, ContinuumSpec.of("weighted"));
			migrate(second, ContinuumSpec.of(algorithm).hash(hash));
			migrate(first, ContinuumSpec.of("weighted"));
			stop.set(true);
			long counted = workers.stream().mapToLong(CompletableFuture::join).sum();
			long found = second.get("p")
				.multiGet(IntStream.range(0, 50).mapToObj((i) -> "counter" + i).toList(), Long.class)
				.values()
				.stream()
				.mapToLong(Long::longValue)
				.sum();
			assertThat(found).isEqualTo(counted).isPositive();
			assertFilled(second.get("p"), 3000);
			this.opened.forEach(Pools::close);
			this.opened.clear();
		}
	}

	private static CompletableFuture<Long> count(ShardedTemplate template, AtomicBoolean stop) {
		return CompletableFuture.supplyAsync(() -> {
			long counted = 0;
			while (!stop.get()) {
				template.increment("counter" + counted % 50, 1);
				counted++;
				LockSupport.parkNanos(300_000);
			}
			return counted;
		}, (task) -> new Thread(task).start());
	}

	private static void fill(ShardedTemplate template, int count) {
		keys(count).forEach((key) -> template.set(key, "of " + key));
	}

	private static void assertFilled(ShardedTemplate template, int count) {
		Map<String, String> found = template.multiGet(keys(count).toList(), String.class);
		assertThat(found).hasSize(count).allSatisfy((key, value) -> assertThat(value).isEqualTo("of " + key));
	}

	/** Of every third, the hash tag says where it is. */
	private static Stream<String> keys(int count) {
		return IntStream.range(0, count).mapToObj((i) -> (i % 3 == 0) ? "{user}" + i : "key" + i);
	}

	private static void migrate(Pools pools, ContinuumSpec continuum) {
		pools.migrations().begin("p", SAME, continuum, MigrationMode.ACTIVE);
		await().atMost(Duration.ofSeconds(60)).ignoreExceptions().until(() -> {
			pools.migrations().end("p");
			return true;
		});
		await().atMost(Duration.ofSeconds(60))
			.until(() -> pools.migrations().status("p").step() == MigrationPhase.STABLE);
	}

	private Pools open(String algorithm, String hash, String url) {
		PoolSettingsBuilder settings = PoolSettingsBuilder.named("p")
			.algorithm(algorithm)
			.hash(hash)
			.timeout(Duration.ofSeconds(60));
		for (int i = 0; i < 3; i++) {
			settings.node(NodeSettingsBuilder.of("n" + i, url + i, 100).label("10.0.0." + i + ":6379").index(i));
		}
		Pools pools = TestPools.builder(new RedisNodeFactory())
			.pools(List.of(settings.build()))
			.coordinationStore(this.store, "/sm", Duration.ofSeconds(20))
			.participant("i" + this.opened.size(), Duration.ofSeconds(30))
			.build();
		this.opened.add(pools);
		return pools;
	}

}
