package dev.sm.internal.coordination.redis;

import java.time.Duration;
import java.util.List;

import dev.sm.fixture.Ports;
import dev.sm.fixture.RedisServerFixture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.script.RedisScript;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

@Tag("full")
class OwnConnectionTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	@Test
	void firstRequestToAClusterWaitsForItsConnection() {
		RedisServerFixture.assumeVersion(7);
		try (RedisServerFixture server = RedisServerFixture.start("--cluster-enabled", "yes", "--cluster-port",
				"" + Ports.free(), "--cluster-announce-ip", "127.0.0.1")) {
			server.execute("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
			await().until(() -> server.execute("CLUSTER", "INFO").contains("cluster_state:ok"));
			RedisClusterConfiguration cluster = new RedisClusterConfiguration(List.of("127.0.0.1:" + server.port()));
			RedisScript<String> script = RedisScript.of("return 'answered'", String.class);
			try (OwnConnection connection = new OwnConnection(new LettuceConnectionFactory(cluster), TIMEOUT)) {
				String answer = connection.send(TIMEOUT, (redis) -> redis.execute(script, List.of("key")));
				assertThat(answer).isEqualTo("answered");
			}
		}
	}

}
