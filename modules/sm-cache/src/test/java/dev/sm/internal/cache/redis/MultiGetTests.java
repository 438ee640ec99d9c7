package dev.sm.internal.cache.redis;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import dev.sm.cache.ShardedRedisConnectionFactory;
import dev.sm.internal.cache.RedisServers;
import dev.sm.internal.storage.Utf8;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import org.springframework.data.redis.connection.RedisStringCommands;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/** An {@code MGET} whose keys are on several nodes. */
class MultiGetTests {

	@RegisterExtension
	static final RedisServers servers = new RedisServers(2);

	private static final List<String> KEYS = IntStream.range(0, 100).mapToObj((i) -> "key" + i).toList();

	private final StringRedisTemplate redis = open(servers.urls());

	private static StringRedisTemplate open(List<String> urls) {
		return new StringRedisTemplate(
				new ShardedRedisConnectionFactory(servers.open(urls, (pool) -> pool.timeout(Duration.ofMinutes(1)))));
	}

	@Test
	void eachNodeGetsOneCommandAndTheValuesKeepTheOrderOfTheirKeys() {
		KEYS.stream().skip(1).forEach((key) -> this.redis.opsForValue().set(key, key));
		servers.stream().forEach((server) -> server.execute("CONFIG", "RESETSTAT"));
		List<String> values = this.redis.opsForValue().multiGet(KEYS);
		assertThat(values.getFirst()).isNull();
		assertThat(values.subList(1, 100)).isEqualTo(KEYS.subList(1, 100));
		assertThat(servers.stream().map((server) -> server.execute("INFO", "commandstats")))
			.allMatch((statistics) -> statistics.contains("cmdstat_mget:calls=1,"));
	}

	@Test
	void pipelineKeepsAWriteBetweenTwoReads() {
		List<Object> replies = this.redis.executePipelined((RedisCallback<?>) (connection) -> {
			RedisStringCommands commands = connection.stringCommands();
			commands.mGet(Utf8.bytes("a"), Utf8.bytes("b"), Utf8.bytes("a"));
			commands.incr(Utf8.bytes("a"));
			commands.mGet(Utf8.bytes("a"), Utf8.bytes("b"), Utf8.bytes("a"));
			return null;
		});
		assertThat(replies).hasToString("[[null, null, null], 1, [1, null, 1]]");
	}

	@Test
	void errorOfANodeFailsTheCommand() {
		servers.stream()
			.forEach((server) -> server.execute("ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all", "-mget"));
		StringRedisTemplate denied = open(
				servers.urls().stream().map((url) -> url.replace("//", "//app:secret@")).toList());
		assertThatException().isThrownBy(() -> denied.executePipelined((RedisCallback<?>) (connection) -> {
			connection.stringCommands().get(Utf8.bytes("a"));
			connection.stringCommands().mGet(Utf8.bytes("a"), Utf8.bytes("b"));
			connection.stringCommands().get(Utf8.bytes("a"));
			return null;
		})).withStackTraceContaining("NOPERM");
	}

}
