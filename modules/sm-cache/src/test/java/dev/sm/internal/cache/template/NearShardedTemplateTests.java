package dev.sm.internal.cache.template;

import java.time.Duration;
import java.util.List;

import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.cache.NearSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.ShardedTemplateContractTests;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.near.CaffeineNearCaching;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/**
 * A pool of three Redis servers whose values are kept inside the instance.
 */
@Tag("full")
class NearShardedTemplateTests extends ShardedTemplateContractTests {

	private static List<RedisServerFixture> servers = List.of();

	@BeforeAll
	static void startServers() {
		servers = List.of(RedisServerFixture.start(), RedisServerFixture.start(), RedisServerFixture.start());
	}

	@AfterAll
	static void stopServers() {
		servers.forEach(RedisServerFixture::close);
	}

	@Override
	protected Pools open() {
		servers.forEach((server) -> server.execute("FLUSHALL"));
		PoolSettings settings = TestPools.settings(servers.stream().map(RedisServerFixture::url).toList(),
				(pool) -> pool.keyPrefix("app:")
					.timeout(Duration.ofSeconds(20))
					.near(new NearSettings(100, Duration.ofSeconds(1))));
		return TestPools.builder(new RedisNodeFactory())
			.near(CaffeineNearCaching::new)
			.pools(List.of(settings))
			.build();
	}

}
