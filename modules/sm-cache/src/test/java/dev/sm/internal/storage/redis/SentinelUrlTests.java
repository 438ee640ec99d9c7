package dev.sm.internal.storage.redis;

import java.time.Duration;

import dev.sm.internal.storage.redis.RedisUrl.Address;
import dev.sm.storage.InvalidNodeException;
import dev.sm.storage.NodeConfig;
import io.lettuce.core.RedisCredentialsProvider.ImmediateRedisCredentialsProvider;
import io.lettuce.core.RedisURI;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.data.redis.connection.RedisSentinelConfiguration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class SentinelUrlTests {

	@ParameterizedTest
	@ValueSource(strings = { "redis-sentinel://me:p%40ss@one:7000,two/3#main",
			"rediss-sentinel://me:p%40ss@one:7000,two/3?sentinelMasterId=main" })
	void readsWhatLettuceReads(String text) {
		RedisUrl url = url(text);
		RedisURI same = RedisURI.create(text);
		assertThat(url.addresses()).containsExactly(new Address("one", 7000), new Address("two", 26379));
		assertThat(url.primary()).isEqualTo("main").isEqualTo(same.getSentinelMasterId());
		assertThat(url.database()).isEqualTo(3).isEqualTo(same.getDatabase());
		assertThat(url.password()).isEqualTo("p@ss");
		assertThat(url.username()).isEqualTo("me");
		assertThat(url.tls()).isEqualTo(same.isSsl());
	}

	@Test
	void primaryAndZoneArePercentEncoded() {
		RedisUrl url = url("redis-sentinel://[fe80::1%25eth0]:7000#a%23b");
		assertThat(url.addresses()).containsExactly(new Address("fe80::1%eth0", 7000));
		assertThat(url.primary()).isEqualTo("a#b");
	}

	@Test
	void sentinelsGetTheirOwnPasswordOrElseThePresentOneOfTheServer() {
		CurrentCredentials credentials = new CurrentCredentials(url("redis-sentinel://me:first@one#main"));
		var sentinels = (ImmediateRedisCredentialsProvider) credentials
			.createSentinelCredentialsProvider(new RedisSentinelConfiguration());
		assertThat(sentinels.resolveCredentialsNow().getUsername()).isNull();
		assertThat(sentinels.resolveCredentialsNow().getPassword()).isEqualTo("first".toCharArray());
		credentials.change(url("redis-sentinel://me:second@one?sentinelPassword=a%26b+c#main"));
		assertThat(sentinels.resolveCredentialsNow().getPassword()).isEqualTo("a&b+c".toCharArray());
		assertThat(credentials.resolveCredentialsNow().getPassword()).isEqualTo("second".toCharArray());
	}

	@Test
	void anotherUrlHasNoPrimary() {
		assertThat(url("redis://cache").primary()).isNull();
	}

	@Test
	void addressesMayBeOfVersionSix() {
		assertThat(url("redis-sentinel://[::1]:7000,[::2]#main").addresses()).containsExactly(new Address("::1", 7000),
				new Address("::2", 26379));
	}

	@ParameterizedTest
	@ValueSource(strings = { "redis-sentinel://:hidden@one", "redis-sentinel:", "redis-sentinel://:hidden@#main",
			"redis-sentinel://:hidden@one,,two#main", "redis-sentinel://:hidden@one:70000#main",
			"redis-sentinel://:hid@den@one/x#main", "redis-sentinel://:hidden@one:1;two:2#main",
			"redis-sentinel://:hidden@one:0#main", "redis-sentinel://:hidden@one?timeout=1s#main",
			"redis-sentinel://:hidden@one?sentinelMasterId=main&database=2", "redis-sentinel://me:hidden#main",
			"redis-sentinel://one?sentinelPassword=hid&den#main" })
	void badUrlIsRefusedWithoutShowingIt(String text) {
		assertThatExceptionOfType(InvalidNodeException.class).isThrownBy(() -> url(text))
			.withMessageContaining("node 'n1'")
			.satisfies((ex) -> assertThat(ex.toString()).doesNotContain("hid").doesNotContain("den"))
			.withNoCause();
	}

	private static RedisUrl url(String url) {
		return RedisUrl.of(new NodeConfig("n1", url, null, null, Duration.ofSeconds(1), null));
	}

}
