package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.Set;

import dev.sm.storage.InvalidNodeException;
import dev.sm.storage.NodeConfig;
import io.lettuce.core.RedisURI;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class SentinelUrlTests {

	@ParameterizedTest
	@ValueSource(strings = { "redis-sentinel://me:p%40ss@one:7000,two/3#main",
			"rediss-sentinel://me:p%40ss@one:7000,two/3?sentinelMasterId=main" })
	void readsWhatLettuceReads(String text) {
		SentinelUrl url = url(text);
		RedisURI same = RedisURI.create(text);
		assertThat(url).isNotNull();
		assertThat(url.sentinels()).isEqualTo(Set.of("one:7000", "two:26379"))
			.allMatch((sentinel) -> same.getSentinels()
				.stream()
				.anyMatch((uri) -> sentinel.equals(uri.getHost() + ":" + uri.getPort())));
		assertThat(url.primary()).isEqualTo("main").isEqualTo(same.getSentinelMasterId());
		assertThat(url.server().database()).isEqualTo(3).isEqualTo(same.getDatabase());
		assertThat(url.server().password()).isEqualTo("p@ss");
		assertThat(url.server().username()).isEqualTo("me");
		assertThat(url.server().tls()).isEqualTo(same.isSsl());
	}

	@Test
	void anotherUrlIsNone() {
		assertThat(url("redis://cache")).isNull();
	}

	@ParameterizedTest
	@ValueSource(strings = { "redis-sentinel://:hidden@one", "redis-sentinel:", "redis-sentinel://:hidden@#main",
			"redis-sentinel://:hidden@one,,two#main", "redis-sentinel://:hidden@one:70000#main",
			"redis-sentinel://:hid@den@one/x#main" })
	void badUrlIsRefusedWithoutShowingIt(String text) {
		assertThatExceptionOfType(InvalidNodeException.class).isThrownBy(() -> url(text))
			.withMessageContaining("node 'n1'")
			.satisfies((ex) -> assertThat(ex.toString()).doesNotContain("hid").doesNotContain("den"));
	}

	private static SentinelUrl url(String url) {
		return SentinelUrl.of(new NodeConfig("n1", url, null, null, Duration.ofSeconds(1), null));
	}

}
