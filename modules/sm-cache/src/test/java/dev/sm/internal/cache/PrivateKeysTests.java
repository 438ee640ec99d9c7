package dev.sm.internal.cache;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;

import com.fasterxml.jackson.annotation.JsonValue;
import dev.sm.cache.ShardedOperations;
import dev.sm.cache.ShardedRedisConnectionFactory;
import dev.sm.cache.ShardedTemplate;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.json.JsonCacheCodec;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.spring.PoolCacheWriter;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.schema.Sha256;
import dev.sm.internal.storage.Utf8;
import dev.sm.internal.storage.jdbc.JdbcNodeFactory;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import dev.sm.json.ValueMapper;
import dev.sm.storage.NodeFactory;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Drives operations into failures, and looks for their key in exceptions and in the log.
 */
@ExtendWith(OutputCaptureExtension.class)
class PrivateKeysTests {

	private static final String KEY = "ada@example.org";

	private static final String HASH = "key_hash " + Sha256.of(Utf8.bytes(KEY));

	private static final Duration HOUR = Duration.ofHours(1);

	private final SwitchedNodes nodes = new SwitchedNodes();

	@AutoClose
	private Pools pools;

	@AfterEach
	void logHasNoKey(CapturedOutput output) {
		assertHasNoKey(output.getAll());
	}

	@ParameterizedTest
	@EnumSource(PoolSettings.Type.class)
	void nodeIsDown(PoolSettings.Type type) {
		ShardedTemplate cache = open(List.of("switched:", "switched:"),
				(pool) -> pool.type(type).replicas(PoolSettingsBuilder.replicasThatWrite(ReplicaSettings.Write.ALL)));
		this.nodes.down.addAll(List.of("n1", "n2"));
		writes(cache, KEY).forEach((write) -> assertThat(failure(write)).containsAnyOf(HASH, "is not supported"));
		reads(cache, KEY).forEach(this::assertNamesOnlyTheHash);
		failure(() -> cache.scan(KEY).toList());
		RedisCacheWriter writer = new PoolCacheWriter((name) -> ((DefaultShardedTemplate) cache).pool());
		byte[] key = Utf8.bytes(KEY);
		assertNamesOnlyTheHash(() -> writer.get("c", key));
		assertNamesOnlyTheHash(() -> writer.evictIfPresent("c", key));
		assertNamesOnlyTheHash(() -> writer.store("c", key, key, HOUR).join());
		failure(() -> writer.invalidate("c", key));
		assertHasNoKey(cache.probe().join().toString());
	}

	@Test
	void nodeFailsDuringALoad() {
		ShardedTemplate cache = open(List.of("switched:"), UnaryOperator.identity());
		assertNamesOnlyTheHash(() -> cache.getOrLoad(KEY, String.class, HOUR, () -> {
			this.nodes.down.add("n1");
			return "v";
		}));
	}

	@Test
	void ownerIsFencedOff() {
		ShardedTemplate cache = open(List.of("switched:"), UnaryOperator.identity());
		cache.fencedBy(TestShard.held("1", 2)).delete(KEY);
		writes(cache.fencedBy(TestShard.held("1", 1)), KEY).forEach(this::assertNamesOnlyTheHash);
	}

	@Test
	void keyIsInvalid() {
		ShardedTemplate cache = open(List.of("switched:"), (pool) -> pool.keyPrefix(""));
		for (String key : List.of("sm:lease:" + KEY, KEY + "\uD83C", KEY.repeat(5000))) {
			writes(cache, key).forEach(this::failure);
			reads(cache, key).forEach(this::failure);
		}
	}

	@Test
	void valueIsInvalid(CapturedOutput output) {
		ShardedTemplate cache = open(List.of("switched:"), (pool) -> pool.values(new ValueSettings(100, null)));
		ParameterizedTypeReference<Map<Integer, Integer>> numbers = new ParameterizedTypeReference<>() {
		};
		assertNamesOnlyTheHash(() -> cache.set(KEY, KEY.repeat(10)));
		assertNamesOnlyTheHash(() -> cache.set(KEY, null));
		assertNamesOnlyTheHash(() -> cache.set(KEY, Map.of(KEY, new Unwritable(KEY))));
		assertNamesOnlyTheHash(() -> cache.getOrLoad(KEY, String.class, HOUR, () -> {
			throw new IOException("no row");
		}));
		cache.set(KEY, Map.of(KEY, KEY));
		assertNamesOnlyTheHash(() -> cache.increment(KEY, 1));
		assertNamesOnlyTheHash(() -> cache.get(KEY, numbers));
		assertNamesOnlyTheHash(() -> cache.multiGet(List.of(KEY), numbers));
		assertNamesOnlyTheHash(() -> cache.get(KEY, new ParameterizedTypeReference<Map<String, Integer>>() {
		}));
		cache.getOrLoad(KEY, numbers, HOUR, Map::of);
		assertThat(output).contains(HASH);
	}

	@Test
	void requestsDescribeThemselvesWithoutTheirKeys() {
		Pool pool = ((DefaultShardedTemplate) open(List.of("switched:"), UnaryOperator.identity())).pool();
		assertHasNoKey(pool.requests().delete(KEY) + " " + pool.requests().multiDelete(List.of(KEY)));
	}

	@Test
	void databaseQuotesTheRow() {
		String url = "jdbc:h2:mem:" + UUID.randomUUID();
		ShardedTemplate cache = open(List.of(url), UnaryOperator.identity());
		cache.set("other", "v");
		new JdbcTemplate(new DriverManagerDataSource(url))
			.execute("alter table sm_entry alter column entry_key set data type varbinary(10)");
		assertNamesOnlyTheHash(() -> cache.set(KEY, "v"));
		assertNamesOnlyTheHash(() -> cache.increment(KEY, 1));
	}

	@Test
	@Tag("full")
	void redisQuotesTheCommand() {
		try (RedisServerFixture server = RedisServerFixture.start("--rename-command", "PEXPIRE", "hidden")) {
			ShardedTemplate cache = open(List.of(server.url()), (pool) -> pool.timeout(Duration.ofSeconds(3)));
			assertNamesOnlyTheHash(() -> cache.expire(KEY, HOUR));
			StringRedisTemplate redis = new StringRedisTemplate(new ShardedRedisConnectionFactory(cache));
			assertThat(failure(() -> redis.opsForStream().pending(KEY, "group"))).contains("NOGROUP");
			redis.opsForStream().add(KEY, Map.of("a", "b"));
			assertThat(failure(() -> redis.opsForStream().consumers(KEY, "group"))).contains("NOGROUP");
			assertThat(failure(() -> redis.opsForSet().move(KEY, "v", "other"))).contains(HASH);
			server.kill();
			assertNamesOnlyTheHash(() -> redis.opsForValue().get(KEY));
			assertNamesOnlyTheHash(() -> cache.delete(KEY));
		}
	}

	private ShardedTemplate open(List<String> urls, UnaryOperator<PoolSettingsBuilder> change) {
		NodeFactory jdbc = new JdbcNodeFactory(new JdbcNodeFactory.Settings(null, 8, HOUR), () -> "sm_",
				(anyNode) -> null);
		this.pools = TestPools.builder(this.nodes, jdbc, new RedisNodeFactory())
			.codec(new JsonCacheCodec(new ValueMapper(ValueMapper.builder().build())))
			.pools(List.of(TestPools.settings(urls, (pool) -> change.apply(pool.keyPrefix("app:")))))
			.build();
		return this.pools.get("p");
	}

	private static List<ThrowingCallable> writes(ShardedOperations cache, String key) {
		return List.of(() -> cache.set(key, "v"), () -> cache.multiSet(Map.of(key, "v"), null), () -> cache.delete(key),
				() -> cache.evict(key), () -> cache.multiDelete(List.of(key)), () -> cache.expire(key, HOUR),
				() -> cache.setIfAbsent(key, "v", null), () -> cache.increment(key, 1),
				() -> cache.getOrLoad(key, String.class, HOUR, () -> "v"), () -> cache.async().set(key, "v").join(),
				() -> cache.async().getOrLoad(key, String.class, HOUR, () -> "v").join());
	}

	private static List<ThrowingCallable> reads(ShardedOperations cache, String key) {
		return List.of(() -> cache.get(key, String.class), () -> cache.multiGet(List.of(key), String.class),
				() -> cache.async().get(key, String.class).join(),
				() -> cache.async().multiGet(List.of(key), String.class).join());
	}

	private void assertNamesOnlyTheHash(ThrowingCallable operation) {
		assertThat(failure(operation)).contains(HASH);
	}

	/** Returns the stack trace of an operation's failure, which must not have the key. */
	private String failure(ThrowingCallable operation) {
		Throwable failure = catchThrowable(operation);
		assertThat(failure).isNotNull();
		StringWriter trace = new StringWriter();
		failure.printStackTrace(new PrintWriter(trace));
		assertHasNoKey(trace.toString());
		return trace.toString();
	}

	private static void assertHasNoKey(String text) {
		assertThat(text).doesNotContainIgnoringCase(KEY, HexFormat.of().formatHex(Utf8.bytes(KEY)));
	}

	record Unwritable(String content) {

		@JsonValue
		String json() {
			throw new IllegalStateException(this.content);
		}

	}

}
