package dev.sm.internal.cache.bootstrap;

import java.time.Duration;
import java.util.List;

import dev.sm.cache.PoolRefresh.Outcome;
import dev.sm.cache.PoolRefresh.Result;
import dev.sm.cache.ShardedTemplate;
import dev.sm.coordination.CoordinationStore;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.dao.DataAccessResourceFailureException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Pools whose Redis servers get a new password while they are in use.
 */
@Tag("full")
class NewPasswordTests {

	@ParameterizedTest
	@EnumSource
	void aNewPasswordNeedsNoRestart(PoolSettings.Type type) {
		try (RedisServerFixture server = RedisServerFixture.start();
				CoordinationStore store = LocalCoordinationStore.shared("new-password")) {
			server.execute("ACL", "SETUSER", "app", "on", ">first", "~*", "&*", "+@all");
			try (Pools pools = TestPools.builder(new RedisNodeFactory())
				.pools(List.of(settings(type, server, "first")))
				.coordinationStore(store, "/sm", Duration.ofSeconds(5))
				.participant("i", Duration.ofSeconds(30))
				.build()) {
				ShardedTemplate template = pools.get("p");
				template.set("k", "v");
				server.execute("ACL", "SETUSER", "app", "<first", ">second");
				assertThat(template.get("k", String.class)).isEqualTo("v");
				server.execute("CLIENT", "KILL", "USER", "app");
				await().untilAsserted(() -> assertThatExceptionOfType(DataAccessResourceFailureException.class)
					.isThrownBy(() -> template.get("k", String.class))
					.withMessageContaining("WRONGPASS"));
				assertThat(pools.refresh(List.of(settings(type, server, "second"))).get("p"))
					.isEqualTo(new Outcome(Result.UNCHANGED, null));
				await().ignoreExceptions().until(() -> "v".equals(template.get("k", String.class)));
			}
		}
	}

	/** One node has its password in the URL, the other one beside it. */
	private static PoolSettings settings(PoolSettings.Type type, RedisServerFixture server, String password) {
		String host = "127.0.0.1:" + server.port();
		return PoolSettingsBuilder.named("p")
			.type(type)
			// A command may wait this long for a new connection before it fails.
			.timeout(Duration.ofSeconds(5))
			.node(NodeSettingsBuilder.of("n1", "redis://app:" + password + "@" + host + "/1", 100))
			.node(new NodeSettings("n2", "redis://" + host + "/2", 100, null, null, "app", password, null, null,
					List.of()))
			.build();
	}

}
