package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationRefusedException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Transaction;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.RedisServers;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.coordination.redis.RedisCoordinationStore;
import dev.sm.internal.storage.jdbc.JdbcNodeFactory;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

/**
 * Pools that share their nodes, and whose store or nodes lose their data. Node {@code n1}
 * is the Redis of the store, {@code n2} another Redis, and {@code n3} a database.
 */
@Tag("full")
class PoolDataSafetyTests {

	@RegisterExtension
	static final RedisServers servers = new RedisServers(2);

	private static final Map<String, Integer> ALL = Map.of("n1", 100, "n2", 100, "n3", 100);

	private static final Map<String, Integer> OTHERS = Map.of("n1", 0, "n2", 100, "n3", 100);

	private static final String PHASE = "/shop/sm/pools/p/phase";

	private final List<CoordinationStore> stores = new ArrayList<>();

	private List<String> urls = List.of(servers.get(0).url(), servers.get(1).url(),
			"jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");

	@AfterEach
	void close() {
		servers.closePools();
		this.stores.forEach(CoordinationStore::close);
	}

	@Test
	void storeStaysOnANodeThatLosesAllOtherKeys() {
		Pools pools = open("shop", redisStore(), UnaryOperator.identity());
		Map<String, String> values = fill(pools, "v");
		values.put("shop:sm:{coordination}:mine", "v");
		pools.get("p").multiSet(values, null);
		assertThatIllegalArgumentException().isThrownBy(() -> pools.get("p").delete("other:{coordination}:head"));
		assertScan(pools, values);
		migrate(pools, OTHERS);
		assertReads(pools, values);
		assertThat(RedisServers.values(servers.get(0))).isEqualTo(7);
	}

	@Test
	void runningInstancesRestoreTheStoreWhileKeysMove() {
		this.urls = List.of(servers.get(1).url() + "/1", this.urls.get(1), this.urls.get(2));
		Pools first = open("shop", redisStore(), UnaryOperator.identity());
		Map<String, String> values = fill(first, "old");
		begin(first, ALL);
		servers.get(0).execute("FLUSHALL");
		values.putAll(fill(first, "new"));
		Pools second = open("shop", this.stores.get(0), UnaryOperator.identity());
		assertReads(second, values);
		end(first);
		migrate(first, OTHERS);
		assertReads(first, values);
		assertReads(second, values);
	}

	@Test
	void nodesRestoreAStoreThatIsEmptyOrOld() {
		CoordinationStore store = emptyStore();
		Pools pools = open("shop", store, UnaryOperator.identity());
		String backup = Futures.join(store.get(PHASE)).value();
		fill(pools, "old");
		migrate(pools, ALL);
		Map<String, String> values = fill(pools, "new");
		put(store, PHASE, backup);
		await().until(() -> PhaseDocument.parse(Futures.join(store.get(PHASE)).value()).to().weights().equals(ALL));
		servers.closePools();

		assertThatExceptionOfType(InvalidPoolException.class)
			.isThrownBy(() -> open("shop", emptyStore(), (pool) -> pool.algorithm("spymemcached-ketama")))
			.withMessageContaining("places keys differently");
		put(store, PHASE, backup);
		pools = open("shop", store, UnaryOperator.identity());
		assertReads(pools, values);
		begin(pools, OTHERS);
		await().until(() -> servers.get(0).execute("HGET", "sm:node", "p").contains("RUN"));
		servers.closePools();

		pools = open("shop", emptyStore(), UnaryOperator.identity());
		assertReads(pools, values);
		end(pools);
		assertThat(pools.migrations().status("p").to()).isEqualTo(OTHERS);
		assertReads(pools, values);
	}

	@Test
	void migrationGoesOnWhenItsTargetComesBackEmpty() {
		Pools pools = open("shop", emptyStore(), (pool) -> pool.migrationRate(300).timeout(Duration.ofSeconds(3)));
		fill(pools, "old");
		begin(pools, Map.of("n2", 100));
		await().until(() -> RedisServers.values(servers.get(1)) > 0);
		servers.get(1).execute("FLUSHALL");
		Map<String, String> values = fill(pools, "new");
		end(pools);
		assertReads(pools, values);
	}

	@Test
	void applicationsWithNestedPrefixesMigrateConcurrently() {
		CoordinationStore store = emptyStore();
		Map<Pools, Map<String, String>> applications = new HashMap<>();
		for (String prefix : List.of("shop:eu:", "", "shop:")) {
			Pools pools = open("of " + prefix, store, (pool) -> pool.keyPrefix(prefix));
			applications.put(pools, fill(pools, "of " + prefix));
			if (prefix.equals("shop:")) {
				assertThatIllegalArgumentException().isThrownBy(() -> pools.get("p").set("eu:key", "v"))
					.withMessageContaining("'key-prefix' of pool 'p@");
			}
		}
		List<Map<String, Integer>> weights = new ArrayList<>(List.of(ALL, OTHERS, Map.of("n3", 100)));
		applications.keySet().forEach((pools) -> begin(pools, weights.remove(0)));
		applications.keySet().forEach(PoolDataSafetyTests::end);
		applications.forEach(PoolDataSafetyTests::assertReads);
		applications.forEach(PoolDataSafetyTests::assertScan);
	}

	@Test
	void whatWouldLoseKeysIsRefused() {
		CoordinationStore store = emptyStore();
		Pools shop = open("shop", store, UnaryOperator.identity());
		servers.keep(RedisServers.builder()
			.pools(List
				.of(PoolSettingsBuilder.named("q").node(NodeSettingsBuilder.of("a", this.urls.get(1), 1)).build()))
			.build());
		assertThatExceptionOfType(MigrationRefusedException.class).isThrownBy(() -> begin(shop, ALL))
			.withMessageContainingAll("pool 'q' also uses node 'n2'", "key-prefix");

		this.urls = Collections.nCopies(3, servers.get(0).url() + "/1");
		assertThatExceptionOfType(InvalidPoolException.class)
			.isThrownBy(() -> open("billing", store, UnaryOperator.identity()))
			.withMessageContainingAll("application 'shop'", "on other nodes", "key-prefix");
		Pools billing = open("billing", emptyStore(), UnaryOperator.identity());
		assertThatExceptionOfType(MigrationRefusedException.class).isThrownBy(() -> begin(billing, ALL))
			.withMessageContaining("'n1' and 'n2' of pool 'p' are the same database");
	}

	@Test
	void migrationLeavesTheConnectionsToOtherDatabasesOpen() {
		Pools shop = open("shop", emptyStore(), UnaryOperator.identity());
		this.urls = List.of(servers.get(0).url() + "/1", servers.get(0).url() + "/2", servers.get(0).url() + "/3");
		fill(open("billing", emptyStore(), UnaryOperator.identity()), "v");
		String id = servers.get(0)
			.execute("CLIENT", "LIST")
			.lines()
			.filter((line) -> line.contains(" db=1 "))
			.findAny()
			.orElseThrow()
			.split(" ", -1)[0];
		migrate(shop, ALL);
		assertThat(servers.get(0).execute("CLIENT", "LIST").lines()).anyMatch((line) -> line.startsWith(id + " "));
	}

	private CoordinationStore redisStore() {
		this.stores.add(new RedisCoordinationStore(new LettuceConnectionFactory("127.0.0.1", servers.get(0).port()),
				"/shop/sm", Duration.ofSeconds(5)));
		return this.stores.get(this.stores.size() - 1);
	}

	private CoordinationStore emptyStore() {
		this.stores.add(LocalCoordinationStore.shared(UUID.randomUUID().toString()));
		return this.stores.get(this.stores.size() - 1);
	}

	private static void put(CoordinationStore store, String key, String value) {
		Futures.join(store.commit(Transaction.builder().put(key, value).build()));
	}

	private PoolSettingsBuilder settings() {
		PoolSettingsBuilder builder = PoolSettingsBuilder.named("p").timeout(Duration.ofSeconds(30));
		for (int i = 0; i < 3; i++) {
			builder.node(NodeSettingsBuilder.of("n" + (i + 1), this.urls.get(i), (i == 0) ? 100 : 0));
		}
		return builder;
	}

	private Pools open(String application, CoordinationStore store, UnaryOperator<PoolSettingsBuilder> change) {
		PoolSettings settings = change.apply(settings()).build();
		return servers.keep(TestPools
			.builder(new RedisNodeFactory(),
					new JdbcNodeFactory(new JdbcNodeFactory.Settings(true, 8, Duration.ofMinutes(1)), () -> "sm_",
							(anyNode) -> null))
			.pools(List.of(settings))
			.application(application)
			.coordinationStore(store, "/shop/sm", Duration.ofSeconds(20))
			.participant("i", Duration.ofSeconds(2))
			.build());
	}

	private static Map<String, String> fill(Pools pools, String value) {
		Map<String, String> values = new HashMap<>();
		for (int i = 0; i < 300; i++) {
			values.put("key" + i, value);
		}
		pools.get("p").multiSet(values, null);
		return values;
	}

	private static void assertReads(Pools pools, Map<String, String> values) {
		assertThat(pools.get("p").multiGet(values.keySet(), String.class)).isEqualTo(values);
	}

	private static void assertScan(Pools pools, Map<String, String> values) {
		try (Stream<String> keys = pools.get("p").scan("")) {
			assertThat(keys.distinct()).containsExactlyInAnyOrderElementsOf(values.keySet());
		}
	}

	private static void migrate(Pools pools, Map<String, Integer> weights) {
		begin(pools, weights);
		end(pools);
	}

	private static void begin(Pools pools, Map<String, Integer> weights) {
		pools.migrations().begin("p", weights, MigrationMode.ACTIVE);
		await().atMost(Duration.ofSeconds(30)).until(() -> pools.migrations().status("p").step() == MigrationPhase.RUN);
	}

	private static void end(Pools pools) {
		await().atMost(Duration.ofSeconds(30))
			.ignoreException(MigrationRefusedException.class)
			.until(() -> pools.migrations().end("p") != null);
		await().atMost(Duration.ofSeconds(30))
			.until(() -> pools.migrations().status("p").step() == MigrationPhase.STABLE);
	}

}
