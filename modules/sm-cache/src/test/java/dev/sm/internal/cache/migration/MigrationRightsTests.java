package dev.sm.internal.cache.migration;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationPlan;
import dev.sm.cache.MigrationRefusedException;
import dev.sm.cache.ShardedRedisConnectionFactory;
import dev.sm.cache.ShardedTemplate;
import dev.sm.coordination.CoordinationStore;
import dev.sm.event.MigrationPhase;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.fixture.SourceTree;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings.MigrationFence;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * What a user of a real Redis must be allowed for a migration, and what happens where it
 * is not.
 */
@Tag("full")
class MigrationRightsTests {

	private static RedisServerFixture server;

	private final CoordinationStore store = LocalCoordinationStore.shared("rights-" + UUID.randomUUID());

	private final List<Pools> opened = new ArrayList<>();

	@BeforeAll
	static void startServer() {
		server = RedisServerFixture.start();
	}

	@AfterAll
	static void stopServer() {
		if (server != null) {
			server.close();
		}
	}

	@BeforeEach
	void clear() {
		server.execute("FLUSHALL");
		server.execute("CONFIG", "RESETSTAT");
	}

	@AfterEach
	void close() {
		this.opened.forEach(Pools::close);
		this.store.close();
	}

	@Test
	void listedRightsAreEnough() throws IOException {
		allowWhatTheGuideLists();
		Pools pools = open(MigrationFence.CONNECTION);
		ShardedTemplate template = pools.get("p");
		fill(template);
		StringRedisTemplate redis = new StringRedisTemplate(new ShardedRedisConnectionFactory(template));
		redis.opsForHash().put("hash", "field", "value");
		MigrationPlan plan = pools.migrations().plan("p", Map.of("n1", 100, "n2", 100, "n3", 100));
		assertThat(plan.keys()).isPositive();
		assertThat(plan.bytes()).isPositive();
		migrate(pools);
		assertFilled(template);
		assertThat(redis.opsForHash().get("hash", "field")).isEqualTo("value");
		assertThat(server.execute("INFO", "errorstats")).doesNotContain("NOPERM");
	}

	@Test
	void whoMayNotEndConnectionsIsInformedBeforeAnythingBegins() throws IOException {
		allowWhatTheGuideLists();
		server.execute("ACL", "SETUSER", "app", "-client|kill");
		Pools pools = open(MigrationFence.CONNECTION);
		fill(pools.get("p"));
		assertThatExceptionOfType(MigrationRefusedException.class)
			.isThrownBy(
					() -> pools.migrations().begin("p", Map.of("n1", 100, "n2", 100, "n3", 100), MigrationMode.ACTIVE))
			.withMessageContainingAll("node 'n1' of pool 'p' cannot take part", "client|kill", "migration.fence");
		assertThat(pools.migrations().status("p").step()).isEqualTo(MigrationPhase.STABLE);
		assertFilled(pools.get("p"));
	}

	@Test
	void scriptsNeedNoRightToEndConnections() throws IOException {
		allowWhatTheGuideLists();
		server.execute("ACL", "SETUSER", "app", "-client|kill", "-client|list");
		Pools first = open(MigrationFence.SCRIPT);
		Pools second = open(MigrationFence.SCRIPT);
		fill(first.get("p"));
		migrate(first);
		assertFilled(first.get("p"));
		assertFilled(second.get("p"));
		assertThat(second.get("p").increment("counter", 2)).isEqualTo(2);
		assertThat(first.get("p").increment("counter", 2)).isEqualTo(4);
	}

	private static void allowWhatTheGuideLists() throws IOException {
		Matcher rule = Pattern.compile("`ACL SETUSER app on >PASSWORD (.*)`")
			.matcher(Files.readString(SourceTree.ROOT.resolve("docs/cache-nodes.md")));
		assertThat(rule.find()).isTrue();
		server.execute(("ACL SETUSER app reset on >secret " + rule.group(1)).split(" "));
	}

	private static void fill(ShardedTemplate template) {
		for (int i = 0; i < 300; i++) {
			template.set("key" + i, "value" + i);
		}
	}

	private static void assertFilled(ShardedTemplate template) {
		for (int i = 0; i < 300; i++) {
			assertThat(template.get("key" + i, String.class)).isEqualTo("value" + i);
		}
	}

	private static void migrate(Pools pools) {
		pools.migrations().begin("p", Map.of("n1", 100, "n2", 100, "n3", 100), MigrationMode.ACTIVE);
		await().atMost(Duration.ofSeconds(60)).ignoreExceptions().until(() -> {
			pools.migrations().end("p");
			return true;
		});
		await().atMost(Duration.ofSeconds(60))
			.until(() -> pools.migrations().status("p").step() == MigrationPhase.STABLE);
	}

	private Pools open(MigrationFence fence) {
		PoolSettingsBuilder settings = PoolSettingsBuilder.named("p")
			.keyPrefix("app:")
			.migrationFence(fence)
			.timeout(Duration.ofSeconds(60));
		for (int i = 1; i <= 3; i++) {
			settings.node(new NodeSettings("n" + i, server.url() + "/" + i, (i < 3) ? 100 : 0, null, null, "app",
					"secret", null, null, List.of()));
		}
		Pools pools = TestPools.builder(new RedisNodeFactory())
			.pools(List.of(settings.build()))
			.coordinationStore(this.store, "/sm", Duration.ofSeconds(20))
			.participant("i" + this.opened.size(), Duration.ofSeconds(30))
			.build();
		this.opened.add(pools);
		return pools;
	}

}
