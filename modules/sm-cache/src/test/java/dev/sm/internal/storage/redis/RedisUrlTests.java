package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.List;

import dev.sm.internal.storage.redis.RedisUrl.Address;
import dev.sm.storage.InvalidNodeException;
import dev.sm.storage.NodeConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class RedisUrlTests {

	@Test
	void hostIsEnough() {
		assertThat(url("redis://cache"))
			.isEqualTo(new RedisUrl(List.of(new Address("cache", 6379)), null, 0, null, null, null, false));
	}

	@Test
	void everythingCanBeSaid() {
		assertThat(url("rediss://me:p%40ss+w%2F@cache.example:7000/3")).isEqualTo(
				new RedisUrl(List.of(new Address("cache.example", 7000)), null, 3, "me", "p@ss+w/", "p@ss+w/", true));
	}

	@ParameterizedTest
	@ValueSource(strings = { "redis://:secret@cache", "redis://secret@cache" })
	void passwordNeedsNoUser(String url) {
		assertThat(url(url))
			.isEqualTo(new RedisUrl(List.of(new Address("cache", 6379)), null, 0, null, "secret", "secret", false));
	}

	@Test
	void addressMayBeOfVersionSix() {
		assertThat(url("redis://[::1]:7000").addresses()).containsExactly(new Address("::1", 7000));
	}

	@Test
	void schemeMayBeInUpperCase() {
		assertThat(url("REDISS://cache")).isEqualTo(url("rediss://cache"));
	}

	@Test
	void userNeedsNoPassword() {
		assertThat(url("redis://me:@cache").username()).isEqualTo("me");
	}

	@Test
	void encodedColonBelongsToThePassword() {
		assertThat(url("redis://s€%3Acr%C3%A9t@cache")).extracting(RedisUrl::username, RedisUrl::password)
			.containsExactly(null, "s€:crét");
	}

	@Test
	void configuredCredentialsGoBeforeThoseOfTheUrl() {
		RedisUrl url = RedisUrl
			.of(new NodeConfig("n1", "redis://me:mine@cache", "you", "yours", Duration.ofSeconds(1), null));
		assertThat(url)
			.isEqualTo(new RedisUrl(List.of(new Address("cache", 6379)), null, 0, "you", "yours", "yours", false));
	}

	@ParameterizedTest
	@ValueSource(strings = { "redis:", "redis://", "redis:///3", "http://:hidden@cache", "redis://:hidden@cache/x",
			"redis://:hidden@cache?timeout=1s", "redis://:hid#den@cache", "redis://:hid den@cache",
			"redis://:hidden%2@cache", "redis://:hidden%zz@cache", "redis://u:hidden@a_b@cache",
			"redis://:hidden@cache:99999999999", "redis://:hidden@cache:70000", "redis://:hidden@my_cache:70000",
			"redis://:hidden@cache:0", "redis://:hidden@one,two", "redis://me:1/hidden@cache",
			"redis://:hidden@cache/-1", "redis://:hidden@cache#main", "" })
	void badUrlIsRefusedWithoutShowingIt(String url) {
		assertThatExceptionOfType(InvalidNodeException.class).isThrownBy(() -> url(url))
			.withMessageContaining("node 'n1'")
			.withMessageContaining("must be redis://")
			.satisfies((ex) -> assertThat(ex.toString()).doesNotContain("hid").doesNotContain("den"))
			.withNoCause();
	}

	@Test
	void textContainsNoSecret() {
		assertThat(url("redis://me:secret@cache").toString()).doesNotContain("secret").contains("cache");
	}

	private static RedisUrl url(String url) {
		return RedisUrl.of(new NodeConfig("n1", url, null, null, Duration.ofSeconds(1), null));
	}

	@Test
	void hostMayContainUnderscores() {
		assertThat(url("redis://:secret@shop_redis:7000/2")).isEqualTo(
				new RedisUrl(List.of(new Address("shop_redis", 7000)), null, 2, null, "secret", "secret", false));
		assertThat(url("redis://shop_redis").addresses()).containsExactly(new Address("shop_redis", 6379));
		assertThat(url("redis-sentinel://shop_one:26379,shop_two:26380#main").addresses())
			.containsExactly(new Address("shop_one", 26379), new Address("shop_two", 26380));
	}

}
