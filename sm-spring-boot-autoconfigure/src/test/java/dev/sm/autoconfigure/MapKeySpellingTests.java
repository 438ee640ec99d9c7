package dev.sm.autoconfigure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.PoolRefresh;
import dev.sm.cache.PoolRefresh.Outcome;
import dev.sm.cache.PoolRefresh.Result;
import dev.sm.cache.ShardedTemplate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.env.ConfigTreePropertySource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

import static org.assertj.core.api.Assertions.assertThat;

/** Maps whose entries come from a file and from environment variables. */
class MapKeySpellingTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withPropertyValues("sm.cache.pools.user-sessions.nodes.redis-a.url=memory:");

	@ParameterizedTest
	@ValueSource(strings = { "USERSESSIONS_NODES_REDISA", "USER_SESSIONS_NODES_REDIS_A" })
	void variableChangesTheNodeOfTheFile(String spelling) {
		withVariables(Map.of("SM_CACHE_POOLS_" + spelling + "_WEIGHT", "7")).run((context) -> {
			assertThat(context.getBeansOfType(ShardedTemplate.class)).containsOnlyKeys("user-sessions");
			assertThat(context.getBean(PoolMigrations.class).status("user-sessions").to())
				.isEqualTo(Map.of("redis-a", 7));
			assertThat(context.getBean(PoolRefresh.class).refresh())
				.isEqualTo(Map.of("user-sessions", new Outcome(Result.UNCHANGED, null)));
		});
	}

	@Test
	void variablesAloneCanAddANode() {
		withVariables(Map.of("SM_CACHE_POOLS_USERSESSIONS_NODES_REDISB_URL", "memory:"))
			.run((context) -> assertThat(context.getBean(PoolMigrations.class).status("user-sessions").to())
				.containsOnlyKeys("redis-a", "redisb"));
	}

	@Test
	void sourceWithAHigherPrecedenceDoesNotRenameAnEntry() {
		this.runner
			.withInitializer((context) -> context.getEnvironment()
				.getPropertySources()
				.addFirst(new MapPropertySource("secrets",
						Map.of("sm.cache.pools.userSessions.nodes.redis_a.weight", "7"))))
			.run((context) -> assertThat(context.getBean(PoolMigrations.class).status("user-sessions").to())
				.isEqualTo(Map.of("redis-a", 7)));
	}

	@Test
	void passwordMayComeFromAConfigTree(@TempDir Path secrets) throws IOException {
		Files.writeString(secrets.resolve("sm.cache.pools.user-sessions.nodes.redis-a.password"), "secret");
		this.runner
			.withInitializer((context) -> context.getEnvironment()
				.getPropertySources()
				.addFirst(new ConfigTreePropertySource("secrets", secrets)))
			.run((context) -> assertThat(
					context.getBean(SmProperties.class).cache().pools().get("user-sessions").nodes())
				.containsOnlyKeys("redis-a")
				.allSatisfy((id, node) -> assertThat(node.password()).isEqualTo("secret")));
	}

	@Test
	void otherMapsHaveOneEntryToo() {
		withVariables(Map.of("SM_SHARDS_SERVICES_PAGEVIEWS_COUNT", "2", "SM_MESSAGES_INBOXES_ORDERMAILS_CONCURRENCY",
				"2", "SM_CACHE_CACHES_PRICELIST_POOL", "user-sessions"))
			.withPropertyValues("sm.shards.services.page-views.count=1",
					"sm.messages.inboxes.order-mails.concurrency=1", "sm.cache.caches.priceList.pool=other")
			.run((context) -> {
				SmProperties properties = context.getBean(SmProperties.class);
				assertThat(properties.shards().services()).containsOnlyKeys("page-views");
				assertThat(properties.messages().determineOwnWorkers()).isEqualTo(Map.of("order-mails", 2));
				assertThat(properties.cache().caches()).containsOnlyKeys("priceList");
			});
	}

	private ApplicationContextRunner withVariables(Map<String, Object> variables) {
		return this.runner.withInitializer((context) -> context.getEnvironment()
			.getPropertySources()
			.addFirst(new SystemEnvironmentPropertySource("test-systemEnvironment", variables)));
	}

}
