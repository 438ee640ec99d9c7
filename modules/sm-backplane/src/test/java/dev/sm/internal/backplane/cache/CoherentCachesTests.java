package dev.sm.internal.backplane.cache;

import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.sm.internal.backplane.Backplane;
import dev.sm.internal.backplane.Subscriber;
import dev.sm.internal.backplane.TestInstances;
import dev.sm.internal.backplane.protocol.Broadcast;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.annotation.CacheConfig;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.cache.support.NoOpCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

/** Two instances with Spring's caching and transactions. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CoherentCachesTests {

	private static final Duration SLOW = Duration.ofMillis(2001);

	private final TestInstances instances = new TestInstances();

	private final TestInstances.Node nodeA = this.instances.add("a");

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private List<String> names = List.of("prices", "inner", "tenant*", "attempts");

	private App a;

	private App b;

	private void start(Supplier<CacheManager> managers) {
		this.instances.stopClock();
		this.a = new App(this.nodeA, managers, this.names);
		this.b = new App(this.instances.add("b"), managers, this.names);
		this.instances.start();
	}

	private void start() {
		start(CaffeineCacheManager::new);
	}

	@AfterEach
	void stop() {
		this.threads.shutdownNow();
		this.instances.close();
	}

	@Test
	void aLoadStaysLocalAndAnEvictionRemovesOnlyItsKey() {
		start();
		List<Object> keys = List.of("1", 1L, 1, UUID.randomUUID(), DayOfWeek.MONDAY, LocalDate.EPOCH,
				new BigDecimal("1.50"), new Sku("shop", 7), List.of("shop", 7L));
		keys.forEach((key) -> this.b.prices.get(key, () -> "old"));
		for (Object key : keys) {
			this.a.prices.get(key, () -> "old");
			assertThat(this.b.prices.get(key, () -> "new")).as("%s", key).isEqualTo("old");
			this.a.prices.evict(key);
			assertThat(this.b.prices.get(key, () -> "new")).as("%s", key).isEqualTo("new");
		}
	}

	@ParameterizedTest
	@EnumSource
	void aSlowLoadThatAnEvictionOverlapsIsKeptForOneSecond(Read read) {
		startAlone(CoherentCachesTests::asyncManager);
		read.of(this.a.prices, () -> evictedDuring(SLOW));
		this.instances.advanceClock(Duration.ofMillis(999));
		assertThat(read.of(this.a.prices, () -> "new")).isEqualTo("old");
		this.instances.advanceClock(Duration.ofMillis(1));
		assertThat(read.of(this.a.prices, () -> "new")).isEqualTo("new");
	}

	@ParameterizedTest
	@EnumSource
	void aLoadOfTwoSecondsThatAnEvictionOverlapsIsNotKept(Read read) {
		startAlone(CoherentCachesTests::asyncManager);
		read.of(this.a.prices, () -> evictedDuring(Duration.ofSeconds(2)));
		assertThat(read.of(this.a.prices, () -> "new")).isEqualTo("new");
	}

	@ParameterizedTest
	@EnumSource
	void aValueDerivedFromAnOutdatedSlowLoadIsNotCached(Read read) {
		startAlone(CoherentCachesTests::asyncManager);
		Supplier<String> page = () -> "page with " + read.of(this.a.prices, () -> "new");
		read.of(this.a.prices, () -> evictedDuring(SLOW));
		assertThat(this.a.prices.get("page", page)).isEqualTo("page with old");
		this.instances.advanceClock(Duration.ofSeconds(1));
		assertThat(this.a.prices.get("page", page)).isEqualTo("page with new");
		assertThat(this.a.prices.get("page", () -> "unused")).isEqualTo("page with new");
	}

	@Test
	void anEvictionOrAClearRemovesTheValueOfASlowLoad() {
		startAlone(CaffeineCacheManager::new);
		for (Runnable removal : List.<Runnable>of(() -> this.a.prices.evict("k"), this.a.cache()::clear)) {
			this.a.prices.get("k", () -> evictedDuring(SLOW));
			removal.run();
			assertThat(this.a.cache().get("k")).isNull();
		}
	}

	@Test
	void anOutdatedSlowLoadDoesNotReplaceANewerValue() {
		startAlone(CaffeineCacheManager::new);
		this.a.prices.get("k", () -> {
			String old = evictedDuring(SLOW);
			this.a.prices.get("k", () -> "new");
			return old;
		});
		assertThat(this.a.prices.get("k", () -> "unused")).isEqualTo("new");
	}

	@Test
	void aFastLoadInALongTransactionDoesNotCountAsSlow() {
		startAlone(() -> new TransactionAwareCacheManagerProxy(new CaffeineCacheManager()));
		this.a.inTransaction(() -> {
			this.a.prices.get("k", () -> "old");
			evictedDuring(SLOW);
		});
		assertThat(this.a.prices.get("k", () -> "new")).isEqualTo("new");
	}

	private void startAlone(Supplier<CacheManager> managers) {
		this.instances.stopClock();
		this.a = new App(this.nodeA, managers, this.names);
		this.instances.start();
	}

	private static CacheManager asyncManager() {
		CaffeineCacheManager manager = new CaffeineCacheManager();
		manager.setAsyncCacheMode(true);
		return manager;
	}

	private String evictedDuring(Duration load) {
		CompletableFuture.runAsync(() -> this.a.prices.evict("k"), this.threads).join();
		this.instances.advanceClock(load);
		return "old";
	}

	@Test
	void evictingAKeyOfSeveralArgumentsLeavesOtherKeysCached() {
		start();
		this.b.prices.get(1, DayOfWeek.MONDAY, null);
		this.b.prices.get(2, DayOfWeek.MONDAY, null);
		this.a.prices.evict(1, DayOfWeek.MONDAY, null);
		assertThat(this.b.keys()).containsExactly(new SimpleKey(2L, DayOfWeek.MONDAY, null));
	}

	@Test
	void evictingAKeyThatIsNotSerializableClearsTheCacheOnOtherInstances() {
		start();
		for (Object key : List.of(new Object(), new SimpleKey(1, 2), new Untyped(1L), "x".repeat(2_000_000))) {
			this.b.prices.get(key, () -> "old");
			this.a.cache().evict(key);
			assertThat(this.b.keys()).isEmpty();
		}
	}

	@Test
	void aPutStoresItsValueLocallyAndEvictsTheKeyOnOtherInstances() {
		start();
		for (Consumer<Runnable> scope : List.<Consumer<Runnable>>of(Runnable::run, this.a::inTransaction)) {
			Object key = UUID.randomUUID();
			this.b.prices.get(key, () -> "old");
			scope.accept(() -> this.a.prices.put(key, () -> "put"));
			assertThat(this.a.prices.get(key, () -> "loaded")).isEqualTo("put");
			assertThat(this.b.prices.get(key, () -> "loaded")).isEqualTo("loaded");
		}
	}

	@Test
	void aValueIsNotCachedIfItsKeyIsEvictedWhileItIsComputed() {
		start(CoherentCachesTests::asyncManager);
		Cache cache = this.b.cache();
		List<BiConsumer<Object, Supplier<String>>> ways = List.of(this.b.prices::get, this.b.prices::getOnce,
				this.b.prices::put, (key, load) -> this.b.prices.getLater(key, load).join(),
				(key, load) -> this.b.prices.getLaterOnce(key, load).join(), (key, load) -> cache.get(key, load::get),
				(key, load) -> {
					cache.get(key);
					cache.put(key, load.get());
				}, (key, load) -> {
					cache.get(key);
					cache.putIfAbsent(key, load.get());
				}, (key, load) -> this.b.inTransaction(() -> {
					String fromSnapshot = CompletableFuture.supplyAsync(load, this.threads).join();
					this.b.prices.get(key, () -> fromSnapshot);
				}));
		for (BiConsumer<Object, Supplier<String>> way : ways) {
			way.accept("cleared", during(this.a.cache()::clear));
			way.accept("evicted", during(() -> this.a.prices.evict("evicted")));
			way.accept("kept", during(() -> this.a.prices.evict("another")));
			assertThat(this.b.keys()).as("way %d", ways.indexOf(way)).containsExactly("kept");
		}
	}

	private static Supplier<String> during(Runnable eviction) {
		return () -> {
			eviction.run();
			return "old";
		};
	}

	@Test
	void callersShareALoadUntilItsKeyIsEvicted() throws Exception {
		start();
		CompletableFuture<String> slow = new CompletableFuture<>();
		CompletableFuture<String> first = this.b.cache().retrieve("k", () -> slow);
		FutureTask<String> second = waitingCaller();
		this.a.prices.evict("k");
		FutureTask<String> third = waitingCaller();
		slow.complete("old");
		assertThat(List.of(first.get(), second.get(), third.get())).containsExactly("old", "old", "own");
		assertThat(this.b.prices.getOnce("k", () -> "again")).isEqualTo("own");
	}

	@Test
	void aFailedLoadFailsOnlyItsOwnCaller() throws Exception {
		start();
		AtomicReference<FutureTask<String>> second = new AtomicReference<>();
		assertThatIllegalStateException().isThrownBy(() -> this.b.prices.getOnce("k", () -> {
			second.set(waitingCaller());
			throw new IllegalStateException();
		}));
		assertThat(second.get().get()).isEqualTo("own");
	}

	private FutureTask<String> waitingCaller() {
		FutureTask<String> call = new FutureTask<>(() -> this.b.prices.getOnce("k", () -> "own"));
		Thread thread = new Thread(call);
		thread.start();
		await().until(() -> thread.getState() == Thread.State.WAITING);
		return call;
	}

	@Test
	void anEvictionBeforeInvocationReachesTheOthersBeforeItsMethodRuns() {
		start();
		this.b.prices.get("k", () -> "old");
		this.a.prices.evictFirst("k", () -> assertThat(this.b.prices.get("k", () -> "reloaded")).isEqualTo("reloaded"));
		assertThat(this.b.keys()).isEmpty();
	}

	@Test
	void aValueThatWasRolledBackIsNotKept() {
		start();
		this.a.transactions.executeWithoutResult((status) -> {
			this.a.prices.put("whole", () -> "new");
			assertThat(this.a.keys()).containsExactly("whole");
			status.setRollbackOnly();
		});
		this.a.transactions.executeWithoutResult((status) -> {
			TransactionTemplate nested = new TransactionTemplate(this.a.transactions.getTransactionManager());
			nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
			nested.executeWithoutResult((inner) -> {
				this.a.prices.put("part", () -> "new");
				inner.setRollbackOnly();
			});
		});
		assertThat(this.a.keys()).isEmpty();
	}

	@Test
	void cachesStayInSyncBehindATransactionAwareManagerProxy() {
		start(() -> new TransactionAwareCacheManagerProxy(new CaffeineCacheManager()));
		this.b.prices.get("k", () -> "old");
		this.a.inTransaction(() -> this.a.prices.get("k", () -> "old"));
		assertThat(this.b.keys()).containsExactly("k");
		this.a.inTransaction(() -> this.a.cache().evict("k"));
		assertThat(this.b.keys()).isEmpty();
	}

	@Test
	void aManagerClearsCachesThatOnlyOtherInstancesHaveUsed() {
		start();
		CaffeineCacheManager manager = this.a.beans.getBean(CaffeineCacheManager.class);
		for (Runnable way : List.<Runnable>of(manager::resetCaches,
				() -> manager.getCacheNames().forEach((name) -> manager.getCache(name).invalidate()),
				() -> manager.removeCache("prices"))) {
			this.b.prices.get("k", () -> "old");
			way.run();
			assertThat(this.b.keys()).isEmpty();
		}
	}

	@Test
	void startupFailsIfAListedCacheCannotBeKeptInSync() {
		assertThatIllegalStateException().isThrownBy(() -> start(ConcurrentMapCacheManager::new))
			.withMessageContaining("'prices' is a ConcurrentMapCache");
		CaffeineCacheManager loading = new CaffeineCacheManager();
		loading.setCacheLoader((key) -> key);
		assertThatIllegalStateException().isThrownBy(() -> start(() -> loading))
			.withMessageContaining("'prices' has a CacheLoader");
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void anUnlistedCacheIsLeftAloneAndItsFirstEvictionIsReported(CapturedOutput output) {
		this.names = List.of("other");
		start(ConcurrentMapCacheManager::new);
		assertThat(this.a.beans.getBean(CacheManager.class).getCacheNames()).isEmpty();
		this.b.prices.put("k", () -> "own");
		assertThat(output).doesNotContain("'prices'");
		this.a.prices.evict("k");
		this.a.prices.evict("k");
		assertThat(this.b.prices.get("k", () -> "loaded")).isEqualTo("own");
		assertThat(warnings(output)).containsOnlyOnce("An eviction from the cache 'prices'");
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void theFirstPutToACacheListedOnlyByTheWildcardLogsAWarning(CapturedOutput output) {
		this.names = List.of("*");
		start();
		this.a.prices.get("k", () -> "old");
		this.a.prices.evict("k");
		new CacheNames(List.of("*", "pri*")).onCachePut("prices");
		assertThat(output).doesNotContain("'prices'");
		this.a.prices.put("k", () -> "first");
		this.a.prices.put("k", () -> "second");
		assertThat(warnings(output)).containsOnlyOnce("A @CachePut to the cache 'prices'");
	}

	private static String warnings(CapturedOutput output) {
		return output.getAll().lines().filter((line) -> line.contains("WARN")).collect(Collectors.joining("\n"));
	}

	@Test
	void aSubclassOrADecoratorIsRejectedUnlessItWrapsACoherentCache() {
		start();
		CoherentCaches caches = this.a.beans.getBean(CoherentCaches.class);
		Cache subclass = new CaffeineCache("tenants", Caffeine.newBuilder().build()) {
		};
		for (Cache cache : List.of(subclass, (Cache) new ProxyFactory(subclass).getProxy())) {
			assertThatIllegalStateException().isThrownBy(() -> caches.decorate(cache, null))
				.withMessageContaining("only Spring's own CaffeineCache");
		}
		Cache decorator = (Cache) new ProxyFactory(this.a.cache()).getProxy();
		assertThat(caches.decorate(decorator, null)).isSameAs(decorator);
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void nativeCacheAccessAndProgrammaticPutsLogAWarning(CapturedOutput output) {
		start();
		this.a.prices.put("k", () -> "new");
		this.a.cache().evictIfPresent("k");
		((CaffeineCache) this.a.cache()).getNativeCache().stats();
		assertThat(output).doesNotContain("The application calls");
		this.a.keys();
		this.a.beans.getBean(CacheManager.class).getCache("attempts").put("ada", 1);
		assertThat(output).contains("getNativeCache().asMap() on the cache 'prices'", "put() on the cache 'attempts'");
	}

	@Test
	void aBroadcastFromAnEvictingMethodIsSentAfterTheEviction() {
		start();
		List<String> topics = new CopyOnWriteArrayList<>();
		Subscriber recorder = new Subscriber() {
			@Override
			public void onMessage(Broadcast message) {
				topics.add(message.topic());
			}

			@Override
			public void onGap() {
				topics.add("gap");
			}
		};
		this.b.backplane.subscribe("changes", recorder);
		this.b.backplane.subscribe(Backplane.CACHES, recorder);
		this.a.prices.put("k", during(() -> this.a.backplane.publish("changes", new byte[1])));
		await().until(() -> topics.contains("changes"));
		assertThat(topics).containsExactly(Backplane.CACHES, "changes");
	}

	@Test
	void aCacheIsNotRefilledFromAnotherCacheThatIsEvictedTogetherWithIt() {
		AtomicReference<Runnable> onRemoval = new AtomicReference<>();
		start(() -> {
			CaffeineCacheManager manager = new CaffeineCacheManager();
			manager.registerCustomCache("prices",
					Caffeine.newBuilder()
						.executor(Runnable::run)
						.removalListener((key, value, cause) -> onRemoval.get().run())
						.build());
			return manager;
		});
		Cache inner = this.b.beans.getBean(CacheManager.class).getCache("inner");
		onRemoval.set(() -> this.b.prices.get("k", () -> inner.get("k", () -> "old")));
		onRemoval.get().run();
		this.a.prices.evictBoth("k");
		assertThat(this.b.keys()).isEmpty();
	}

	@Test
	void evictingMoreKeysThanFitIntoAMessageClearsTheCacheOnOtherInstances() {
		start();
		this.b.prices.get("k", () -> "old");
		this.a.inTransaction(() -> IntStream.range(0, 300).forEach((i) -> this.a.prices.evict("x".repeat(4000) + i)));
		assertThat(this.b.keys()).isEmpty();
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void afterShutdownAnEvictingMethodStillRunsAndOtherInstancesClearTheirCaches(CapturedOutput output) {
		start();
		this.a.prices.evict("earlier");
		this.b.prices.get("k", () -> "old");
		assertThat(this.b.keys()).isNotEmpty();
		this.nodeA.stop();
		this.a.inTransaction(() -> assertThat(this.a.prices.put("k", () -> "late")).isEqualTo("late"));
		assertThat(output).contains("'sm.caches' cannot reach the other instances");
		this.instances.advanceClock(Duration.ofMinutes(1));
		await().until(() -> this.b.keys().isEmpty());
		assertThat(this.b.backplane.status().gaps()).isEmpty();
	}

	@Test
	void aPutAfterAThreadsOwnEvictionIsKept() {
		start();
		Cache cache = this.a.cache();
		for (Runnable eviction : List.<Runnable>of(cache::clear, () -> cache.evict("k"))) {
			cache.evict("k");
			assertThat(cache.get("k")).isNull();
			eviction.run();
			cache.put("k", "new");
			assertThat(cache.get("k", String.class)).isEqualTo("new");
		}
	}

	@Test
	void cachingCanBeDisabled() {
		start(NoOpCacheManager::new);
		this.a.prices.get("k", () -> "old");
		assertThat(this.a.prices.get("k", () -> "new")).isEqualTo("new");
	}

	@Test
	void aRecordKeyIsNotDecodedIfTheSenderHasDifferentFields() {
		KeyCodec keys = new KeyCodec();
		keys.register(new Untyped("k"), new Object[0]);
		KeyCodec.Part ofNextRelease = new KeyCodec.Part(Untyped.class.getName(), "{\"name\":\"k\"}");
		assertThat(keys.decode(new KeyCodec.EncodedKey(KeyCodec.Shape.VALUE, List.of(ofNextRelease)))).isNull();
	}

	record Sku(String shop, long id) {
	}

	record Untyped(Object id) {
	}

	static final class App {

		final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

		final Backplane backplane;

		final Prices prices;

		final TransactionTemplate transactions;

		App(TestInstances.Node node, Supplier<CacheManager> manager, List<String> names) {
			this.backplane = node.backplane;
			this.beans.addBeanPostProcessor(new CoherentCachesPostProcessor(this.beans));
			register("caches", CoherentCaches.on(node.backplane, names));
			this.transactions = new TransactionTemplate(
					register("transactions", new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"))));
			CacheInterceptor original = new CacheInterceptor();
			original.setCacheOperationSource(new AnnotationCacheOperationSource());
			original.setCacheManager(register("manager", manager.get()));
			CacheInterceptor interceptor = register("interceptor", original);
			ProxyFactory proxy = new ProxyFactory(new Prices());
			proxy.addAdvice(interceptor);
			this.prices = register("prices", (Prices) proxy.getProxy());
			interceptor.afterSingletonsInstantiated();
		}

		/** Returns the bean as sm's post-processor has left it. */
		@SuppressWarnings("unchecked")
		private <T> T register(String name, T bean) {
			T processed = (T) this.beans.initializeBean(bean, name);
			this.beans.registerSingleton(name, processed);
			return processed;
		}

		Cache cache() {
			return this.beans.getBean(CacheManager.class).getCache("prices");
		}

		Set<Object> keys() {
			return Set
				.copyOf(((com.github.benmanes.caffeine.cache.Cache<?, ?>) cache().getNativeCache()).asMap().keySet());
		}

		void inTransaction(Runnable work) {
			this.transactions.executeWithoutResult((status) -> work.run());
		}

	}

	/** The forms of {@code @Cacheable}. */
	enum Read {

		PLAIN, SYNC, FUTURE, SYNC_FUTURE;

		String of(Prices prices, Supplier<String> load) {
			return switch (this) {
				case PLAIN -> prices.get("k", load);
				case SYNC -> prices.getOnce("k", load);
				case FUTURE -> prices.getLater("k", load).join();
				case SYNC_FUTURE -> prices.getLaterOnce("k", load).join();
			};
		}

	}

	@CacheConfig(cacheNames = "prices")
	static class Prices {

		@Cacheable(key = "#key")
		public String get(Object key, Supplier<String> load) {
			return load.get();
		}

		@Cacheable
		public String get(long id, DayOfWeek day, String region) {
			return "price";
		}

		@Cacheable(key = "#key", sync = true)
		public String getOnce(Object key, Supplier<String> load) {
			return load.get();
		}

		@Cacheable(key = "#key")
		public CompletableFuture<String> getLater(Object key, Supplier<String> load) {
			return CompletableFuture.supplyAsync(load);
		}

		@Cacheable(key = "#key", sync = true)
		public CompletableFuture<String> getLaterOnce(Object key, Supplier<String> load) {
			return CompletableFuture.supplyAsync(load);
		}

		@CachePut(key = "#key")
		public String put(Object key, Supplier<String> change) {
			return change.get();
		}

		@CacheEvict
		public void evict(Object key) {
		}

		@CacheEvict({ "prices", "inner" })
		public void evictBoth(Object key) {
		}

		@CacheEvict(key = "#key", beforeInvocation = true)
		public void evictFirst(Object key, Runnable change) {
			change.run();
		}

		@CacheEvict
		public void evict(long id, DayOfWeek day, String region) {
		}

	}

}
