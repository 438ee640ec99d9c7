package dev.sm.internal.cache.loading;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

import dev.sm.cache.ShardedTemplate;
import dev.sm.cache.StaleEpochException;
import dev.sm.continuum.Continuum;
import dev.sm.fixture.Ports;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.cache.FailoverSettings;
import dev.sm.internal.cache.NearSettings;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.RecordedRedis;
import dev.sm.internal.cache.RedisServers;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.spring.PoolCacheWriter;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.storage.Resending;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeUnavailableException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import org.springframework.dao.DataAccessResourceFailureException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Loads on a single Redis server, and on nodes that cannot run their scripts. */
class LeaseScriptsTests {

	@RegisterExtension
	static final RedisServers servers = new RedisServers(2);

	private static final Duration TTL = Duration.ofHours(1);

	private static final String KEY = "k";

	private static final String LEASE = "sm:lease:k";

	private final RecordedRedis nodes = new RecordedRedis();

	private final RedisServerFixture server = servers.get(0);

	private ShardedTemplate cache;

	@BeforeEach
	void open() {
		this.cache = open(List.of(this.server.url()), UnaryOperator.identity());
	}

	@Test
	void missTakesTwoRoundTripsAndHitTakesOne() {
		assertThat(this.nodes.sentBy(() -> load(() -> "loaded"))).hasSize(2);
		assertThat(this.nodes.sentBy(() -> assertThat(load(() -> "unused")).isEqualTo("loaded"))).hasSize(1);
		assertThat(Long.parseLong(this.server.execute("TTL", KEY).substring(1))).isBetween(3000L, 3600L);
	}

	@Test
	void keyThatHadAValueGetsAPlainReadUntilItMisses() {
		this.cache.set(KEY, "v");
		load(() -> "unused");
		assertThat(this.nodes.sentBy(() -> load(() -> "unused"))).singleElement().isInstanceOf(NodeCommand.Get.class);
		this.cache.delete(KEY);
		assertThat(this.nodes.sentBy(() -> load(() -> "loaded"))).hasSize(3);
		this.server.execute("DEL", KEY, LEASE);
		assertThat(this.nodes.sentBy(() -> load(() -> "loaded"))).hasSize(2);
	}

	@Test
	void asynchronousMissTakesTwoRoundTrips() {
		assertThat(this.nodes.sentBy(() -> this.cache.async().getOrLoad(KEY, String.class, TTL, () -> "loaded").join()))
			.hasSize(2);
		assertThat(stored()).isEqualTo("loaded");
	}

	@Test
	void missOfSpringsCacheTakesTwoRoundTrips() {
		PoolCacheWriter writer = new PoolCacheWriter((name) -> pool());
		assertThat(this.nodes.sentBy(() -> writer.get("c", Utf8.bytes(KEY), () -> Utf8.bytes("loaded"), null, false)))
			.hasSize(2);
		assertThat(stored()).isEqualTo("loaded");
		assertThat(this.server.execute("TTL", KEY)).isEqualTo(":-1");
	}

	/**
	 * Redis 6, which the default build may use, counts {@code CLIENT ID} as dangerous.
	 */
	@Test
	@Tag("full")
	void missTakesTwoRoundTripsWithThePermissionsFromTheGuide() {
		this.cache = openAs("~sm:* ~app:* +@read +@write +@scripting +@connection +@transaction -@dangerous"
				+ " +info +time +restore +client|list +client|kill");
		assertThat(this.nodes.sentBy(() -> load(() -> "loaded"))).hasSize(2);
		assertThat(stored()).isEqualTo("loaded");
	}

	@Test
	void secondCallerWaitsForTheLoadOfTheFirst() {
		Lease lease = acquire();
		CompletableFuture<String> second = this.cache.async().getOrLoad(KEY, String.class, TTL, () -> "unused");
		this.cache.get("other", String.class);
		assertThat(lease.store(Utf8.bytes("loaded"), TTL).join()).isTrue();
		assertThat(second.join()).isEqualTo("loaded");
	}

	@Test
	void loadThatAnEvictionOverlapsStoresNothing() {
		Lease lease = acquire();
		this.cache.delete(KEY);
		assertThat(lease.store(Utf8.bytes("stale"), TTL).join()).isFalse();
		assertThat(stored()).isNull();
	}

	@Test
	void loadDoesNotReplaceAValueThatWasWrittenMeanwhile() {
		Lease lease = acquire();
		this.cache.set(KEY, "written");
		assertThat(lease.store(Utf8.bytes("stale"), TTL).join()).isFalse();
		assertThat(stored()).isEqualTo("written");
	}

	@Test
	void evictionDeletesAValueThatWasLoadedAfterItsFirstDelete() {
		Lease lease = acquire();
		CompletableFuture<Void> loaded = new CompletableFuture<>();
		this.nodes.intercept((readOfLease) -> loaded.thenCompose((now) -> readOfLease.get()));
		CompletableFuture<Boolean> evicted = this.cache.async().delete(KEY);
		assertThat(lease.store(Utf8.bytes("stale"), TTL).join()).isTrue();
		loaded.complete(null);
		evicted.join();
		assertThat(stored()).isNull();
	}

	@Test
	void claimThatIsResentAfterALostConnectionDoesNotWaitForItself() {
		this.nodes.intercept((claim) -> claim.get().thenCompose((lost) -> claim.get()));
		assertThat(this.nodes.sentBy(this::acquire)).singleElement().matches(Resending::isIdempotent);
	}

	@Test
	void claimWhoseResponseIsLostDoesNotBlockTheKey() {
		this.nodes.intercept((claim) -> claim.get()
			.thenCompose((lost) -> CompletableFuture.failedFuture(new NodeUnavailableException("lost", null))));
		assertThatExceptionOfType(DataAccessResourceFailureException.class).isThrownBy(() -> load(() -> "unused"));
		awaitEndOfLease();
	}

	@Test
	void callerThatCancelsDuringItsClaimDoesNotBlockTheKey() {
		CompletableFuture<Void> cancelled = new CompletableFuture<>();
		this.nodes.intercept((claim) -> cancelled.thenCompose((now) -> claim.get()));
		this.cache.async().getOrLoad(KEY, String.class, TTL, () -> "unused").cancel(false);
		cancelled.complete(null);
		awaitEndOfLease();
		assertThat(stored()).isNull();
	}

	@Test
	void loaderThatAsksForItsOwnEvictedKeyStoresNothing() {
		load(() -> {
			this.cache.delete(KEY);
			this.server.execute("DEL", LEASE);
			load(() -> "inner");
			assertThat(stored()).isNull();
			return "outer";
		});
	}

	@Test
	void formerOwnerDoesNotStoreItsLoad() {
		assertThatExceptionOfType(StaleEpochException.class)
			.isThrownBy(() -> this.cache.fencedBy(TestShard.held("1", 1)).getOrLoad(KEY, String.class, TTL, () -> {
				this.cache.fencedBy(TestShard.held("1", 2)).get(KEY, String.class);
				return "stale";
			}));
		assertThat(stored()).isNull();
	}

	@Test
	void hitComesFromTheNearCache() {
		this.cache = servers.open(List.of(this.server.url()),
				(pool) -> pool.timeout(Duration.ofMinutes(1)).near(new NearSettings(100, Duration.ofMinutes(1))));
		this.server.execute("SET", KEY, "v");
		await().until(() -> pool().topology().nodes().getFirst().isSingleRedisServer());
		load(() -> "unused");
		assertThat(pool().topology().nodes().getFirst().getIfPresent(List.of(Utf8.bytes(KEY)))).map(Utf8::text)
			.containsExactly("v");
	}

	@Test
	void replicatedPoolStoresTheValueOnEachNode() {
		this.cache = open(servers.urls(), (pool) -> pool.type(PoolSettings.Type.REPLICATED));
		assertThat(new Lease(pool(), Utf8.bytes(KEY), null).readOrClaim()).isNull();
		load(() -> "loaded");
		assertThat(servers.stream().map((each) -> each.execute("GET", KEY))).containsExactly("loaded", "loaded");
	}

	/** The failover pool would get neither the lease nor the value. */
	@Test
	void poolWithAFailoverPoolGetsNoScript() {
		this.cache = open(
				TestPools.settings(List.of(this.server.url()),
						(pool) -> pool.timeout(Duration.ofMinutes(1)).failover(new FailoverSettings("spare", TTL))),
				PoolSettingsBuilder.named("spare")
					.node(NodeSettingsBuilder.of("s1", servers.get(1).url(), 100))
					.build());
		assertThat(new Lease(pool(), Utf8.bytes(KEY), null).readOrClaim()).isNull();
	}

	/** The script would go to a replica, which cannot create the lease. */
	@Test
	void readOfANodeWithReplicasGetsNoScript() {
		this.cache = open(List.of(), (pool) -> pool.node(
				NodeSettingsBuilder.of("n1", this.server.url(), 100).index(0).readFrom(List.of(servers.get(1).url()))));
		assertThat(new Lease(pool(), Utf8.bytes(KEY), null).readOrClaim()).isNull();
	}

	/** The new node may be a database, which runs no scripts. */
	@Test
	void keyThatIsMovingGetsNoScript() {
		this.cache = open(servers.urls(), (pool) -> pool.keyPrefix("two:"));
		Topology stable = pool().topology();
		byte[] key = pool().keys().encode(TestPools.keyOn(this.cache, "n1"));
		pool().topologies()
			.adopt(new Topology(2, stable.continuum(), Continuum.of(stable.continuum().spec().without("n1")),
					stable.nodes(), stable.weights(), stable.weights()));
		assertThat(new Lease(pool(), key, null).readOrClaim()).isNull();
		assertThat(pool().topologies().drained()).isTrue();
	}

	/** A proxy could run the script on another server than the one with the lease. */
	@Test
	void nodeThatRejectsClientIdGetsNoScriptWithTwoKeys() {
		// Redis 6 can allow a subcommand, but cannot deny one
		this.cache = openAs("~* +@all -client +client|setname +client|list +client|kill");
		assertThat(this.nodes.sentBy(() -> load(() -> "loaded"))).noneMatch(NodeCommand.Resp.class::isInstance);
		assertThat(stored()).isEqualTo("loaded");
	}

	@Test
	@Tag("full")
	void serverInClusterModeLoads() {
		try (RedisServerFixture cluster = RedisServerFixture.start("--cluster-enabled", "yes", "--cluster-port",
				Integer.toString(Ports.free()))) {
			cluster.execute("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
			await().until(() -> cluster.execute("CLUSTER", "INFO").contains("cluster_state:ok"));
			this.cache = open(List.of(cluster.url()), UnaryOperator.identity());
			load(() -> "loaded");
			assertThat(cluster.execute("GET", KEY)).isEqualTo("loaded");
			servers.closePools();
		}
	}

	private ShardedTemplate openAs(String permissions) {
		assertThat(this.server.execute(("ACL SETUSER app reset on >secret " + permissions).split(" ")))
			.isEqualTo("+OK");
		return open(List.of(this.server.url().replace("//", "//app:secret@")), (pool) -> pool.keyPrefix("app:"));
	}

	private ShardedTemplate open(List<String> urls, UnaryOperator<PoolSettingsBuilder> change) {
		return open(TestPools.settings(urls, (pool) -> change.apply(pool.timeout(Duration.ofMinutes(1)))));
	}

	/** Returns once each node has responded to the question whether it runs scripts. */
	private ShardedTemplate open(PoolSettings... pools) {
		ShardedTemplate opened = servers.keep(TestPools.builder(this.nodes).pools(List.of(pools)).build()).get("p");
		opened.probe().join();
		((DefaultShardedTemplate) opened).pool().topology().nodes().forEach((node) -> node.isSingleRedisServer());
		opened.probe().join();
		return opened;
	}

	private Pool pool() {
		return ((DefaultShardedTemplate) this.cache).pool();
	}

	private Lease acquire() {
		Lease lease = new Lease(pool(), Utf8.bytes(KEY), null);
		assertThat(lease.readOrClaim().join().acquired()).isTrue();
		return lease;
	}

	private String load(Callable<String> loader) {
		return this.cache.getOrLoad(KEY, String.class, TTL, loader);
	}

	private String stored() {
		return this.cache.get(KEY, String.class);
	}

	private void awaitEndOfLease() {
		await().untilAsserted(() -> assertThat(this.server.execute("GET", LEASE)).startsWith("ended"));
	}

}
