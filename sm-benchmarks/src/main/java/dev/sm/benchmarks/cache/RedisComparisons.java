package dev.sm.benchmarks.cache;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.benchmarks.cache.ValueComparisons.Page;
import dev.sm.cache.ShardedRedisConnectionFactory;
import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.spring.PoolCacheWriter;
import dev.sm.internal.cache.template.DefaultShardedTemplate;

import org.springframework.cache.Cache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.core.ScanOptions;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;

/** A pool of Redis nodes, beside Spring Data Redis on one server. */
final class RedisComparisons {

	private static final int OTHER_KEYS = 100_000;

	private final ShardedTemplate pool;

	private final RedisConnectionFactory server;

	private final StringRedisTemplate onPool;

	private final StringRedisTemplate onServer;

	private final RedisCacheWriter poolWriter;

	private final RedisCacheWriter serverWriter;

	RedisComparisons(ShardedTemplate pool, RedisConnectionFactory server) {
		this.pool = pool;
		this.server = server;
		this.onPool = new StringRedisTemplate(new ShardedRedisConnectionFactory(pool));
		this.onServer = new StringRedisTemplate(server);
		this.poolWriter = new PoolCacheWriter((cache) -> ((DefaultShardedTemplate) pool).pool());
		// It waits for each write, as sm's does.
		this.serverWriter = RedisCacheWriter.create(server, (writer) -> writer.immediateWrites());
	}

	List<Comparison> all() {
		RedisTemplate<String, byte[]> bytes = new RedisTemplate<>();
		bytes.setConnectionFactory(this.server);
		bytes.setKeySerializer(RedisSerializer.string());
		bytes.setValueSerializer(RedisSerializer.byteArray());
		bytes.afterPropertiesSet();
		List<String> others = fill("other:", OTHER_KEYS, 100);
		// The scans come first, while the servers have no other keys than these.
		return Stream
			.of(Stream.of(scan(), clear(), multiGet("100 keys of 100 bytes", others.subList(0, Turn.MANY)),
					multiGet("10 keys of 100 kB", fill("long:", 10, 100_000))),
					ValueComparisons.of(this.pool, bytes.opsForValue()::get, bytes.opsForValue()::set),
					Stream.of(ValueComparisons.SMALL, ValueComparisons.LARGE).flatMap(this::synchronizedCache))
			.flatMap(Function.identity())
			.toList();
	}

	private List<String> fill(String prefix, int count, int length) {
		List<String> keys = IntStream.range(0, count).mapToObj((i) -> prefix + i).toList();
		String text = "x".repeat(length);
		var values = keys.stream().collect(Collectors.toMap(Function.identity(), (key) -> text));
		this.onPool.opsForValue().multiSet(values);
		this.onServer.opsForValue().multiSet(values);
		return keys;
	}

	private Comparison scan() {
		ScanOptions options = ScanOptions.scanOptions().match("other:*").count(1000).build();
		return new Comparison("`scan` of 100,000 keys, one caller", 1, (n) -> requireAll(this.pool.scan("other:")),
				(n) -> requireAll(this.onServer.scan(options).stream()));
	}

	private static void requireAll(Stream<String> keys) {
		try (keys) {
			Comparison.require(keys.count() >= OTHER_KEYS);
		}
	}

	private Comparison clear() {
		return onCaches("`allEntries` beside 100,000 keys, one caller", 1, ValueComparisons.TTL, (cache) -> (n) -> {
			cache.put(n, "value");
			Comparison.require(cache.invalidate());
		});
	}

	private Comparison multiGet(String what, List<String> keys) {
		Function<StringRedisTemplate, LongConsumer> read = (redis) -> (n) -> Comparison
			.require(!Objects.requireNonNull(redis.opsForValue().multiGet(keys)).contains(null));
		return new Comparison("`RedisTemplate.multiGet`, " + what, read.apply(this.onPool), read.apply(this.onServer));
	}

	private Stream<Comparison> synchronizedCache(Page value) {
		return Stream.of(
				onCaches("`sync = true`, hit, " + value.size(), SpeedBenchmark.THREADS, ValueComparisons.TTL,
						(cache) -> (n) -> value
							.check(cache.get(value.size() + n % ValueComparisons.WARM_KEYS, () -> value))),
				onCaches("`sync = true`, miss, " + value.size(), SpeedBenchmark.THREADS, ValueComparisons.BRIEF_TTL,
						(cache) -> (n) -> value.check(cache.get(n, () -> value))));
	}

	private Comparison onCaches(String title, int callers, Duration ttl, Function<Cache, LongConsumer> operation) {
		return new Comparison(title, callers, operation.apply(cache(this.poolWriter, ttl)),
				operation.apply(cache(this.serverWriter, ttl)));
	}

	private static Cache cache(RedisCacheWriter writer, Duration ttl) {
		return Objects.requireNonNull(RedisCacheManager.builder(writer)
			.cacheDefaults(RedisCacheConfiguration.defaultCacheConfig().entryTtl(ttl))
			.build()
			.getCache("pages"));
	}

}
