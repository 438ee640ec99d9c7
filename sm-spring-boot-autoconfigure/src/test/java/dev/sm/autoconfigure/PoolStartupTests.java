package dev.sm.autoconfigure;

import dev.sm.autoconfigure.operations.SmHealthAutoConfiguration;
import dev.sm.cache.ShardedRedisConnectionFactory;
import dev.sm.cache.ShardedTemplate;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.operations.health.SmCacheHealthIndicator;
import dev.sm.internal.ownership.OwnershipSettings;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** What startup says about pools, and which ones it refuses. */
@ExtendWith(OutputCaptureExtension.class)
class PoolStartupTests {

	private static final String POOL = "sm.cache.pools.default.";

	private static final String FALLBACK = "is in the memory of this instance";

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmHealthAutoConfiguration.class));

	@Test
	void logNamesTheNodesWithoutTheirSecrets(CapturedOutput output) {
		this.runner
			.withPropertyValues(POOL + "nodes.a.url=redis://:hidden@127.0.0.1:1/2", POOL + "nodes.b.url=memory:",
					POOL + "nodes.b.weight=0", POOL + "allow-private-nodes=true")
			.run((context) -> assertThat(output)
				.contains("Pool 'default' is sharded", "a (redis://127.0.0.1:1/2, 100.0% of the keys)",
						"b (memory:, 0.0% of the keys)")
				.doesNotContain("hidden", "has no effect"));
	}

	@ParameterizedTest
	@CsvSource({ "port=1, redis://localhost:1/0", "cluster.nodes=127.0.0.1:1, the cluster of [127.0.0.1:1]" })
	void logNamesTheApplicationsOwnRedis(String property, String address, CapturedOutput output) {
		this.runner.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
			.withPropertyValues("spring.data.redis." + property)
			.run((context) -> {
				context.getBean(ShardedTemplate.class);
				assertThat(output).contains("has the nodes redis (" + address + ",");
			});
	}

	@Test
	void fallbackToMemoryIsReportedOnceThePoolIsUsed(CapturedOutput output) {
		this.runner.withPropertyValues("spring.redis.host=cache").run((context) -> {
			SmCacheHealthIndicator health = context.getBean(SmCacheHealthIndicator.class);
			assertThat(health.health().getDetails()).isEmpty();
			assertThat(output).doesNotContain(FALLBACK);
			context.getBean(ShardedTemplate.class);
			assertThat(output).contains(FALLBACK, "'spring.data.redis.host'");
			assertThat(health.health().getDetails().toString()).contains(FALLBACK);
		});
	}

	@Test
	void memoryThatIsConfiguredGetsNoWarning(CapturedOutput output) {
		this.runner.withPropertyValues(POOL + "nodes.memory.url=memory:")
			.run((context) -> assertThat(output).contains("has the nodes memory").doesNotContain(FALLBACK));
	}

	@Test
	void privateNodeBesideAServerIsRefused(CapturedOutput output) {
		assertThat(FailedStart.of(output, "--" + POOL + "nodes.a.url=redis://127.0.0.1:1",
				"--" + POOL + "nodes.b.url=memory:"))
			.contains("The node 'b'", "other nodes are servers", POOL + "allow-private-nodes");
	}

	@Test
	void twoNodesOnOneDatabaseAreRefused(CapturedOutput output) {
		assertThat(FailedStart.of(output, "--" + POOL + "nodes.a.url=redis://127.0.0.1:1",
				"--" + POOL + "nodes.b.url=redis://:hidden@127.0.0.1:1/0"))
			.contains("have the same server and database")
			.doesNotContain("hidden");
	}

	@ParameterizedTest
	@CsvSource({ "sharded, write=majority, write", "sharded, read.hedge-budget=9%, read",
			"sharded, failover-ttl=1s, failover-ttl", "replicated, on-change=migrate, on-change",
			"replicated, migration.rate=1, migration" })
	void settingThatDoesNotApplyIsReported(String type, String setting, String reported, CapturedOutput output) {
		this.runner.withPropertyValues(POOL + "nodes.a.url=memory:", POOL + "type=" + type, POOL + setting)
			.run((context) -> assertThat(output).contains("'" + POOL + reported + "' has no effect"));
	}

	@Test
	void connectionFactoryReportsTheSettingsThatItsCommandsIgnore(CapturedOutput output) {
		this.runner.withPropertyValues(POOL + "nodes.a.url=redis://127.0.0.1:1", POOL + "default-ttl=1m")
			.withBean(ShardedRedisConnectionFactory.class)
			.run((context) -> assertThat(output).contains("The settings [default-ttl] of pool 'default' do not apply"));
	}

	@Test
	void poolsNameTheInstanceAsTheConsoleDoes() {
		this.runner.withPropertyValues("sm.coordination.prefix=/pool-instance-name", POOL + "nodes.a.url=memory:")
			.run((context) -> {
				String id = context.getBean(OwnershipSettings.class).participantId();
				CoordinationStore store = context.getBean(CoordinationStore.class);
				await().untilAsserted(() -> assertThat(store.list("/pool-instance-name/pools/default/participants")
					.toCompletableFuture()
					.join()
					.entries()).anyMatch((confirmation) -> confirmation.key().contains(id)));
			});
	}

}
