package dev.sm.internal.storage.redis;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;

import dev.sm.fixture.RedisServerFixture;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static dev.sm.internal.storage.TestCommands.putOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * A primary that sentinels lead to, seen as one node.
 */
@Tag("full")
class RedisSentinelTests {

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void nodeFollowsTheSentinelsToTheNewPrimary(boolean byUrl, @TempDir Path directory) throws Exception {
		try (RedisServerFixture primary = RedisServerFixture.start("--repl-diskless-sync-delay", "0");
				RedisServerFixture replica = RedisServerFixture.start("--replicaof", "127.0.0.1",
						Integer.toString(primary.port()));
				RedisServerFixture sentinel = RedisServerFixture.start(configuration(directory, primary.port()),
						"--sentinel");
				NodeStorage node = byUrl ? byUrl(sentinel.port()) : byConnectionFactory(sentinel.port())) {
			await().atMost(Duration.ofSeconds(20))
				.until(() -> sentinel.execute("SENTINEL", "CKQUORUM", "main").startsWith("+OK")
						&& replica.execute("INFO", "replication").contains("master_link_status:up"));
			put(node, "before");
			assertThat(primary.execute("GET", "k")).isEqualTo("before");
			await().atMost(Duration.ofSeconds(20)).until(() -> "before".equals(replica.execute("GET", "k")));
			await().until(() -> sentinel.execute("CLIENT", "LIST").contains(" sub=2 "));
			await().atMost(Duration.ofSeconds(30))
				.until(() -> sentinel.execute("SENTINEL", "FAILOVER", "main").startsWith("+OK"));
			// the old primary still accepts writes, so only the announcement can end them
			await().atMost(Duration.ofSeconds(30)).until(() -> !primary.execute("CLIENT", "LIST").contains("resp=3"));
			put(node, "after");
			assertThat(replica.execute("GET", "k")).isEqualTo("after");
			assertThat(primary.execute("INFO", "replication")).contains("role:master");
		}
	}

	@ParameterizedTest
	@CsvSource({ "'', ''", "secret, ''", "own, ?sentinelPassword=own" })
	void nodeConnectsWhateverPasswordItsSentinelsHave(String password, String parameter, @TempDir Path directory)
			throws Exception {
		try (RedisServerFixture primary = RedisServerFixture.start();
				RedisServerFixture sentinel = RedisServerFixture.start(configuration(directory, primary.port()),
						"--sentinel")) {
			primary.execute("ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all");
			if (!password.isEmpty()) {
				sentinel.execute("ACL", "SETUSER", "default", ">" + password);
			}
			String url = "redis-sentinel://app:secret@127.0.0.1:" + sentinel.port() + parameter + "#main";
			try (NodeStorage node = new RedisNodeFactory()
				.create(new NodeConfig("n1", url, null, null, Duration.ofSeconds(10), null))) {
				put(node, "connected");
			}
			assertThat(primary.execute("GET", "k")).isEqualTo("connected");
		}
	}

	private static NodeStorage byUrl(int port) {
		return new RedisNodeFactory()
			.create(new NodeConfig("n1", "redis-sentinel://127.0.0.1:1,127.0.0.1:" + port + "/0#main", null, null,
					Duration.ofSeconds(10), null));
	}

	private static NodeStorage byConnectionFactory(int port) {
		return RedisNodes.ofConnectionFactory(
				new LettuceConnectionFactory(new RedisSentinelConfiguration("main", Set.of("127.0.0.1:" + port))),
				Duration.ofSeconds(10));
	}

	private static String configuration(Path directory, int primary) throws Exception {
		Path file = directory.resolve("sentinel.conf");
		return Files.writeString(file, "sentinel monitor main 127.0.0.1 " + primary + " 1\n").toString();
	}

	private static void put(NodeStorage node, String value) {
		node.execute(putOf(bytes("k"), bytes(value))).toCompletableFuture().join();
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

}
