package dev.sm.internal.cache.pool;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.LoadSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * What loads of several instances do whatever the nodes are. A subclass says where they
 * are.
 */
abstract class LoadContractTests {

	private static final Duration TTL = Duration.ofMinutes(10);

	private static final LoadSettings PLAIN = PoolSettingsBuilder.loadWithin(Duration.ofSeconds(20));

	private final ExecutorService executor = Executors.newCachedThreadPool();

	private final List<Pools> opened = new ArrayList<>();

	private final AtomicInteger loads = new AtomicInteger();

	private final CountDownLatch loading = new CountDownLatch(1);

	private final CountDownLatch go = new CountDownLatch(1);

	/**
	 * Where the empty nodes are that all instances share.
	 * @return their URLs
	 */
	protected abstract List<String> urls();

	protected NodeFactory[] factories() {
		return new NodeFactory[0];
	}

	protected PoolSettingsBuilder customize(PoolSettingsBuilder pool) {
		return pool;
	}

	@AfterEach
	void close() {
		this.go.countDown();
		this.opened.forEach(Pools::close);
		this.executor.shutdownNow();
	}

	@Test
	void manyInstancesLoadOnce() throws Exception {
		List<ShardedTemplate> instances = List.of(open(PLAIN), open(PLAIN), open(PLAIN), open(PLAIN));
		for (int round = 0; round < 25; round++) {
			String key = "k" + round;
			AtomicInteger loaded = new AtomicInteger();
			CountDownLatch start = new CountDownLatch(1);
			List<Future<Integer>> callers = new ArrayList<>();
			for (ShardedTemplate instance : instances) {
				for (int i = 0; i < 2; i++) {
					callers.add(this.executor.submit(() -> {
						start.await();
						return instance.getOrLoad(key, Integer.class, TTL, loaded::incrementAndGet);
					}));
				}
				callers.add(instance.async().getOrLoad(key, Integer.class, TTL, loaded::incrementAndGet));
			}
			start.countDown();
			for (Future<Integer> caller : callers) {
				assertThat(caller.get(30, TimeUnit.SECONDS)).as(key).isEqualTo(1);
			}
			assertThat(loaded).as(key).hasValue(1);
		}
	}

	@Test
	void aThousandCallersOnThreeInstancesShareOneLoad() throws Exception {
		List<ShardedTemplate> instances = List.of(open(PLAIN), open(PLAIN), open(PLAIN));
		List<Future<String>> callers = new ArrayList<>();
		for (int i = 0; i < 1_000; i++) {
			callers.add(instances.get(i % 3).async().getOrLoad("k", String.class, TTL, () -> blocking(count()).call()));
		}
		this.loading.await();
		this.go.countDown();
		for (Future<String> caller : callers) {
			assertThat(caller.get(30, TimeUnit.SECONDS)).isEqualTo("load 1");
		}
		assertThat(this.loads).hasValue(1);
	}

	@Test
	void loadedValueIsStoredAsItIsAndNothingElseIsSeen() {
		ShardedTemplate template = open(new LoadSettings(Duration.ofSeconds(20), TTL));
		assertThat(template.getOrLoad("a", String.class, TTL, () -> "plain")).isEqualTo("plain");
		assertThat(template.getOrLoad("b", String.class, TTL, () -> null)).isNull();
		assertThat(template.get("a", byte[].class)).isEqualTo("plain".getBytes());
		try (Stream<String> keys = template.scan("")) {
			assertThat(keys).containsOnly("a");
		}
	}

	@Test
	void evictionAfterALoadLeavesTheNextWrite() {
		ShardedTemplate template = open(PLAIN);
		for (int round = 0; round < 10; round++) {
			String key = "k" + round;
			template.getOrLoad(key, String.class, TTL, () -> "loaded");
			CompletableFuture.allOf(template.async().delete(key), template.async().set(key, "written", TTL)).join();
			assertThat(template.get(key, String.class)).isEqualTo("written");
		}
	}

	@Test
	void nobodyKeepsALeaseAfterALoad() {
		ShardedTemplate first = open(PLAIN);
		ShardedTemplate second = open(PLAIN);
		for (int i = 1; i <= 5; i++) {
			assertThat(((i % 2 == 0) ? first : second).getOrLoad("k", String.class, TTL, this::count))
				.isEqualTo("load " + i);
			first.delete("k");
		}
	}

	@Test
	void loaderThatDiesIsReplaced() throws Exception {
		ShardedTemplate dying = open(PoolSettingsBuilder.loadWithin(Duration.ofMillis(200)));
		this.executor.submit(() -> dying.getOrLoad("k", String.class, TTL, blocking("from the dead")));
		this.loading.await();
		this.opened.remove(0).close();
		assertThat(open(PLAIN).getOrLoad("k", String.class, TTL, this::count)).isEqualTo("load 1");
	}

	@Test
	void evictionOnAnotherInstanceCancelsTheLoad() {
		ShardedTemplate first = open(PLAIN);
		ShardedTemplate second = open(PLAIN);
		List<Consumer<String>> evictions = List.of(second::delete, (key) -> second.async().delete(key).join(),
				(key) -> second.multiDelete(List.of("a", "b", "c", key)),
				(key) -> second.async().multiDelete(List.of("d", key)).join());
		for (int i = 0; i < 2 * evictions.size(); i++) {
			String key = "k" + i;
			Consumer<String> eviction = evictions.get(i / 2);
			assertThat(first.getOrLoad(key, String.class, TTL, () -> {
				eviction.accept(key);
				return "old";
			})).isEqualTo("old");
			assertThat(second.get(key, String.class)).as(key).isNull();
		}
	}

	@Test
	void callerAfterAnEvictionDoesNotWaitForTheCancelledLoad() throws Exception {
		ShardedTemplate first = open(PLAIN);
		Future<String> old = this.executor.submit(() -> first.getOrLoad("k", String.class, TTL, blocking("old")));
		this.loading.await();
		open(PLAIN).delete("k");
		assertThat(first.getOrLoad("k", String.class, TTL, this::count)).isEqualTo("load 1");
		this.go.countDown();
		assertThat(old.get(10, TimeUnit.SECONDS)).isEqualTo("old");
		assertThat(first.get("k", String.class)).isEqualTo("load 1");
	}

	@Test
	void loadsUnderWayAreFoundByPattern() {
		ShardedTemplate template = open(PLAIN);
		Pool other = ((DefaultShardedTemplate) open(PLAIN)).pool();
		template.set("a:value", "v");
		assertThat(template.getOrLoad("b:1", String.class, TTL,
				() -> template.getOrLoad("a:1", String.class, TTL,
						() -> KeyScan.loading(other, "a:*".getBytes(StandardCharsets.UTF_8))
							.keys()
							.map(Utf8::text)
							.distinct()
							.collect(Collectors.joining(",")))))
			.isEqualTo("a:1");
	}

	@Test
	void whoWaitsForAnotherInstanceGetsItsValue() throws Exception {
		ShardedTemplate first = open(PLAIN);
		ShardedTemplate second = open(PLAIN);
		Future<String> leader = this.executor.submit(() -> first.getOrLoad("k", String.class, TTL, blocking("theirs")));
		this.loading.await();
		Future<String> waiter = this.executor.submit(() -> second.getOrLoad("k", String.class, TTL, this::count));
		CompletableFuture<String> async = second.async().getOrLoad("k", String.class, TTL, this::count);
		this.go.countDown();
		for (Future<String> caller : List.of(leader, waiter, async)) {
			assertThat(caller.get(10, TimeUnit.SECONDS)).isEqualTo("theirs");
		}
		assertThat(this.loads).hasValue(0);
	}

	@Test
	void loaderThatThrowsReleasesTheLeaseImmediately() {
		ShardedTemplate first = open(PLAIN);
		assertThatExceptionOfType(IllegalStateException.class)
			.isThrownBy(() -> first.getOrLoad("k", String.class, TTL, () -> {
				throw new IllegalStateException("source is away");
			}));
		assertThat(open(PLAIN).getOrLoad("k", String.class, TTL, this::count)).isEqualTo("load 1");
	}

	@Test
	void interruptedCallerReleasesTheLeaseImmediately() throws Exception {
		ShardedTemplate first = open(PLAIN);
		Future<String> interrupted = this.executor
			.submit(() -> first.getOrLoad("k", String.class, TTL, blocking("never")));
		this.loading.await();
		interrupted.cancel(true);
		assertThat(open(PLAIN).getOrLoad("k", String.class, TTL, this::count)).isEqualTo("load 1");
	}

	@Test
	void thatThereIsNothingIsRememberedUntilAnEviction() {
		LoadSettings settings = new LoadSettings(Duration.ofSeconds(20), TTL);
		ShardedTemplate first = open(settings);
		ShardedTemplate second = open(settings);
		assertThat(first.getOrLoad("k", String.class, TTL, this::none)).isNull();
		assertThat(second.getOrLoad("k", String.class, TTL, this::none)).isNull();
		assertThat(this.loads).hasValue(1);
		second.set("k", "something");
		assertThat(first.getOrLoad("k", String.class, TTL, this::none)).isEqualTo("something");
		second.delete("k");
		assertThat(second.getOrLoad("k", String.class, TTL, this::count)).isEqualTo("load 2");
	}

	@Test
	void nothingIsRememberedUnlessAsked() {
		assertThat(open(PLAIN).getOrLoad("k", String.class, TTL, this::none)).isNull();
		assertThat(open(PLAIN).getOrLoad("k", String.class, TTL, this::none)).isNull();
		assertThat(this.loads).hasValue(2);
	}

	@Test
	void keysOfLeasesAreNotForApplications() {
		ShardedTemplate template = open(PLAIN);
		for (String key : Set.of("sm:lease:k", "sm:node")) {
			assertThat(Stream
				.<Callable<?>>of(() -> template.get(key, String.class),
						() -> template.getOrLoad(key, String.class, TTL, this::count), () -> template.delete(key))
				.map((call) -> {
					try {
						return call.call();
					}
					catch (Exception ex) {
						return ex.getClass().getSimpleName();
					}
				})
				.collect(Collectors.toSet())).containsExactly("IllegalArgumentException");
		}
	}

	private Callable<String> blocking(String value) {
		return () -> {
			this.loading.countDown();
			this.go.await();
			return value;
		};
	}

	private String count() {
		return "load " + this.loads.incrementAndGet();
	}

	private String none() {
		this.loads.incrementAndGet();
		return null;
	}

	protected final ShardedTemplate open(LoadSettings settings) {
		Pools pools = TestPools.builder(factories())
			.pools(List.of(TestPools.settings(urls(),
					(pool) -> customize(pool).timeout(Duration.ofSeconds(20)).load(settings))))
			.loadExecutor(this.executor)
			.build();
		this.opened.add(pools);
		return pools.get("p");
	}

}
