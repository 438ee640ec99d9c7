package dev.sm.internal.cache.spring;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.NearSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.RedisServers;
import dev.sm.internal.cache.ReplicaSettings;
import dev.sm.internal.cache.ValueSettings;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.storage.ResponseThread;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.cache.Cache;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.data.redis.cache.CacheStatistics;
import org.springframework.data.redis.cache.CacheStatisticsCollector;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Compares the writer with Spring's own.
 */
@Tag("full")
class PoolCacheWriterTests {

	@RegisterExtension
	static final RedisServers servers = new RedisServers(3);

	private static final Duration HOUR = Duration.ofHours(1);

	@AutoClose("destroy")
	private static LettuceConnectionFactory first;

	private final RedisCacheWriter ofSpring = RedisCacheWriter.create(first,
			(writer) -> writer.immediateWrites().collectStatistics());

	@BeforeAll
	static void connect() {
		first = new LettuceConnectionFactory("127.0.0.1", servers.get(0).port());
		first.start();
	}

	@Test
	void repliesAndCountsAsSpringsWriterDoes() {
		ShardedTemplate pool = servers.open(servers.urls().subList(1, 3), (settings) -> settings.keyPrefix("a*:"));
		servers.stream().skip(1).forEach((server) -> server.execute("SET", "ab:k1", "of another application"));
		assertThat(replies(writer(pool))).isEqualTo(replies(this.ofSpring));
		servers.stream().skip(1).forEach((server) -> assertThat(server.execute("EXISTS", "ab:k1")).isEqualTo(":1"));
	}

	@Test
	void aCacheAndAPoolWithoutPrefixesDoNotClearTheApplicationsKeys() {
		servers.get(0).execute("SET", "cart:1", "of the application");
		assertThatExceptionOfType(InvalidDataAccessApiUsageException.class)
			.isThrownBy(() -> writerOnFirst((settings) -> settings.ownsAllKeys(false)).clear("c", bytes("*")))
			.withMessageContaining("owns-all-keys");
		assertThat(servers.get(0).execute("DEL", "cart:1")).isEqualTo(":1");
	}

	@Test
	void clearingDoesNotDownloadTheNamesOfOtherKeys() {
		RedisCacheWriter writer = writerOnFirst((settings) -> settings);
		writer.put("c", bytes("c::k"), bytes("v"), HOUR);
		servers.get(0).execute("EVAL", "for i = 1, 20000 do redis.call('SET', 'spring:session:' .. i, '') end", "0");
		servers.get(0).execute("CONFIG", "RESETSTAT");
		assertThat(writer.invalidate("c", bytes("c::*"))).isTrue();
		assertThat(servers.get(0).statistic("total_net_output_bytes:")).isLessThan(20_000);
	}

	@Test
	void repliesTheSameWithReplicasAndANearCache() {
		ShardedTemplate pool = servers.open(servers.urls().subList(1, 3),
				(settings) -> settings.type(PoolSettings.Type.REPLICATED)
					.replicas(PoolSettingsBuilder.replicasThatWrite(ReplicaSettings.Write.ALL))
					.near(new NearSettings(100, Duration.ofSeconds(1))));
		assertThat(replies(writer(pool))).isEqualTo(replies(this.ofSpring));
	}

	private static List<String> replies(RedisCacheWriter writer) {
		Random random = new Random(1);
		List<Duration> ttls = Arrays.asList(null, Duration.ZERO, Duration.ofSeconds(-1), HOUR);
		List<String> patterns = List.of("*", "k1*", "k?", "k[1-3]*", "*[^2]", "k\\**");
		List<String> replies = new ArrayList<>();
		for (int i = 0; i < 1_000; i++) {
			byte[] key = bytes("k" + List.of("", "\u00ff\u0000", "*").get(random.nextInt(3)) + random.nextInt(5));
			byte[] value = bytes((i % 10 == 0) ? "" : "v" + i);
			Duration ttl = ttls.get(random.nextInt(ttls.size()));
			Object reply = switch (random.nextInt(8)) {
				case 0 -> writer.get("c", key, ttl);
				case 1 -> writer.retrieve("c", key, ttl).join();
				case 2 -> writer.get("c", key, () -> value, ttl, true);
				case 3 -> writer.putIfAbsent("c", key, value, ttl);
				case 4 -> writer.evictIfPresent("c", key);
				case 5 -> writer.invalidate("c", bytes(patterns.get(random.nextInt(patterns.size()))));
				default -> writer.store("c", key, value, ttl).join();
			};
			replies.add(i + ": " + Arrays.deepToString(new Object[] { reply }));
		}
		CacheStatistics counts = writer.getCacheStatistics("c");
		replies
			.add(List.of(counts.getGets(), counts.getHits(), counts.getMisses(), counts.getPuts(), counts.getDeletes())
				.toString());
		return replies;
	}

	@Test
	void sharesEntriesWithSpringsWriter() {
		RedisCacheWriter writer = writerOnFirst(
				(settings) -> settings.defaultTtl(HOUR).values(new ValueSettings(null, 10)));
		byte[] key = bytes("c::" + "k".repeat(5_000));
		// it starts like a compressed value
		byte[] value = bytes("\u0000\u00ffsz" + "v".repeat(1_000));
		writer.put("c", key, value, Duration.ZERO);
		assertThat(this.ofSpring.get("c", key)).isEqualTo(value);
		assertThat(ttl(key)).isBetween(1L, HOUR.toSeconds());
		this.ofSpring.put("c", key, value, HOUR);
		assertThat(writer.get("c", key, Duration.ofDays(1))).isEqualTo(value);
		await().until(() -> ttl(key) > HOUR.toSeconds());
	}

	@Test
	void evictionsOfAnotherInstanceCancelALoad() {
		RedisCacheWriter writer = writerOnFirst(UnaryOperator.identity());
		RedisCacheWriter other = writerOnFirst(UnaryOperator.identity());
		byte[] key = bytes("c::\u00ff");
		for (Runnable eviction : List.<Runnable>of(() -> other.evict("c", key),
				() -> other.clear("c", bytes("c::*")))) {
			assertThat(writer.get("c", key, () -> {
				eviction.run();
				return bytes("old");
			}, HOUR, false)).isEqualTo(bytes("old"));
			assertThat(this.ofSpring.get("c", key)).isNull();
		}
		writer.get("c", key, () -> {
			other.clear("d", bytes("d::*"));
			return bytes("new");
		}, HOUR, false);
		assertThat(this.ofSpring.get("c", key)).isEqualTo(bytes("new"));
	}

	@Test
	void clearsTheCacheOfThatVeryName() {
		RedisCacheWriter writer = writerOnFirst(UnaryOperator.identity());
		writer.put("a[1]", bytes("a[1]::k"), bytes("v"), null);
		writer.put("a1", bytes("a1::k"), bytes("v"), null);
		writer.clear("a[1]", bytes("a[1]::*"));
		assertThat(writer.get("a[1]", bytes("a[1]::k"))).isNull();
		assertThat(writer.get("a1", bytes("a1::k"))).isNotNull();
	}

	@Test
	void neverBlocksAnEventLoopAndLeavesItForTheCaller() throws InterruptedException {
		RedisCacheWriter writer = writerOnFirst(UnaryOperator.identity());
		writer.put("c", bytes("evicted"), bytes("v"), null);
		writer.put("c", bytes("cleared"), bytes("v"), null);
		servers.get(0).pause();
		Thread loop = new EventLoop(() -> {
			writer.evict("c", bytes("evicted"));
			writer.clear("c", bytes("cl*"));
			writer.put("c", bytes("put"), bytes("v"), null);
		});
		loop.start();
		loop.join();
		CompletableFuture<byte[]> blocking = writer.retrieve("c", bytes("evicted"))
			.thenApply((missing) -> (missing == null) ? writer.get("c", bytes("put")) : null);
		servers.get(0).resume();
		assertThat(blocking.join()).isEqualTo(bytes("v"));
		await().until(() -> writer.get("c", bytes("cleared")) == null);
	}

	@ParameterizedTest
	@CsvSource({ "false, false", "false, true", "true, false", "true, true" })
	void transactionLeavesTheSameEntriesAsWithSpringsWriter(boolean transactionAware, boolean sync) {
		RedisCacheWriter ofPool = writer(servers.open(servers.urls().subList(1, 3), UnaryOperator.identity()));
		assertThat(seenInTransactions(ofPool, transactionAware, sync))
			.isEqualTo(seenInTransactions(this.ofSpring, transactionAware, sync));
	}

	/** Evicts and reads a key, as the annotations do, and returns what the cache has. */
	private static List<String> seenInTransactions(RedisCacheWriter writer, boolean transactionAware, boolean sync) {
		RedisCacheManager manager = RedisCacheManager.builder(writer).build();
		manager.setTransactionAware(transactionAware);
		Cache cache = manager.getCache("prices");
		TransactionTemplate transactions = new TransactionTemplate(
				new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
		List<String> seen = new ArrayList<>();
		for (String key : List.of("cached, commit", "cached, rollback", "absent, commit", "absent, rollback")) {
			if (key.startsWith("cached")) {
				cache.put(key, "old");
			}
			transactions.executeWithoutResult((status) -> {
				cache.evict(key);
				if (sync) {
					cache.get(key, () -> "new");
				}
				else if (cache.get(key) == null) {
					cache.put(key, "new");
				}
				seen.add(key + ", before: " + cache.get(key, String.class));
				if (key.endsWith("rollback")) {
					status.setRollbackOnly();
				}
			});
			seen.add(key + ", after: " + cache.get(key, String.class));
		}
		return seen;
	}

	private long ttl(byte[] key) {
		return this.ofSpring.execute((connection) -> connection.keyCommands().ttl(key));
	}

	private static RedisCacheWriter writerOnFirst(UnaryOperator<PoolSettingsBuilder> change) {
		return writer(servers.open(servers.urls().subList(0, 1), change));
	}

	private static RedisCacheWriter writer(ShardedTemplate template) {
		return new PoolCacheWriter((cacheName) -> ((DefaultShardedTemplate) template).pool())
			.withStatisticsCollector(CacheStatisticsCollector.create());
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.ISO_8859_1);
	}

	private static final class EventLoop extends Thread implements ResponseThread {

		private EventLoop(Runnable task) {
			super(task);
		}

	}

}
