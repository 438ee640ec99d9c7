package dev.sm.internal.backplane.cache;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.sm.fixture.OpenInView;
import dev.sm.internal.backplane.Backplane;
import dev.sm.internal.backplane.TestInstances;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.cache.Cache;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** Which loads one instance shares and keeps. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LoadTests {

	private static final Duration MAX_STALENESS = Duration.ofSeconds(2);

	private final TestInstances instances = new TestInstances();

	/** It never starts, so its values expire as those of an instance that is cut off. */
	private final Backplane backplane = this.instances.add("a").backplane;

	private final CoherentCaches caches = CoherentCaches.on(this.backplane, List.of("prices"));

	private final Cache cache = this.caches
		.decorate(new CaffeineCache("prices", Caffeine.newBuilder().buildAsync(), true), null);

	private final TransactionTemplate transactions = new TransactionTemplate(
			new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));

	private final CompletableFuture<String> slowLoad = new CompletableFuture<>();

	@BeforeEach
	void stopClock() {
		this.instances.stopClock();
	}

	@AfterEach
	void stop() {
		this.slowLoad.complete("old");
		this.instances.close();
	}

	@AfterEach
	void closeEntityManager() {
		TransactionSynchronizationManager.unbindResourceIfPossible("entityManagerFactory");
	}

	@Test
	void aLoadThatOverlapsAPutDoesNotReplaceItsValue() {
		this.cache.retrieve("k", () -> this.slowLoad);
		this.cache.put("k", "new");
		this.slowLoad.complete("old");
		assertThat(load("loaded")).isEqualTo("new");
	}

	@Test
	void neitherValueIsCachedIfTwoPutsOverlap() {
		this.transactions.executeWithoutResult((status) -> {
			this.caches.onTransactionBegin();
			this.cache.put("k", "first");
			CompletableFuture.runAsync(() -> this.cache.put("k", "second")).join();
		});
		assertThat(load("loaded")).isEqualTo("loaded");
	}

	@Test
	void aLoadIsNotCachedIfAnotherThreadEvictedItsKeySinceTheRequestBegan() {
		beginRequestWithEntities();
		CompletableFuture.runAsync(() -> this.cache.evict("k")).join();
		this.cache.evict("another");
		load("from an old entity");
		this.caches.onRequestEnd();
		assertThat(List.of(load("new"), load("again"))).containsOnly("new");
	}

	@Test
	void aLoadFromStaleEntitiesIsNotCachedEvenIfTheRequestReleasedItsConnection() {
		this.caches.onRequestBegin();
		TransactionSynchronizationManager.bindResource("entityManagerFactory", new OpenInView(false, 1));
		CompletableFuture.runAsync(() -> this.cache.evict("k")).join();
		load("from an old entity");
		this.caches.onRequestEnd();
		assertThat(load("new")).isEqualTo("new");
	}

	@Test
	void aRequestWithoutEntitiesCachesALoadDespiteAnEarlierEviction() {
		this.caches.onRequestBegin();
		TransactionSynchronizationManager.bindResource("entityManagerFactory", new OpenInView(false));
		CompletableFuture.runAsync(() -> this.cache.evict("k")).join();
		assertThat(List.of(load("new"), load("again"))).containsOnly("new");
	}

	@Test
	void anEvictionAfterTheFirstJpaReadDoesNotPreventCachingOutsideARequest() {
		this.caches.onFirstRead();
		TransactionSynchronizationManager.bindResource("entityManagerFactory", new OpenInView(true));
		CompletableFuture.runAsync(() -> this.cache.evict("k")).join();
		assertThat(List.of(load("new"), load("again"))).containsOnly("new");
	}

	@Test
	void valueIsCachedIfTheSameRequestEvictedTheKeyBeforeLoadingIt() {
		beginRequestWithEntities();
		this.cache.evict("k");
		assertThat(List.of(load("new"), load("again"))).containsOnly("new");
	}

	@Test
	void aTransactionOfUnknownAgeDoesNotCacheAKeyThatWasEverEvicted() {
		this.cache.evict("k");
		this.transactions.executeWithoutResult((status) -> load("from an old snapshot"));
		assertThat(load("new")).isEqualTo("new");
	}

	@Test
	void aNewCacheDoesNotStoreALoadThatWasOutdatedBeforeTheCacheWasCreated() {
		beginRequestWithEntities();
		CompletableFuture.runAsync(() -> this.cache.evict("k")).join();
		Cache late = this.caches.decorate(new CaffeineCache("prices", Caffeine.newBuilder().build()), null);
		late.get("k", () -> "from an old entity");
		assertThat(late.get("k")).isNull();
	}

	@Test
	void anAsynchronousReadFindsAValueOnlyUntilItExpires() {
		load("old");
		assertThat(this.cache.retrieve("k")).isCompleted();
		assertThat(this.cache.retrieve("k", () -> this.slowLoad)).isCompletedWithValue("old");
		this.instances.advanceClock(MAX_STALENESS);
		assertThat(this.cache.retrieve("k")).isNull();
	}

	@Test
	void anAsynchronousReadInATransactionIgnoresAKeyThatIsBeingCommitted() {
		load("old");
		((CoherentCache) this.cache).local().beginCommit("k", 1);
		this.transactions.executeWithoutResult((status) -> assertThat(this.cache.retrieve("k")).isNull());
	}

	@Test
	void anAsynchronousLoadThatFailsOrThrowsIsNotSharedWithLaterCallers() {
		assertThat(this.cache.retrieve("k", () -> CompletableFuture.failedFuture(new IOException())))
			.isCompletedExceptionally();
		assertThatIllegalStateException().isThrownBy(() -> this.cache.retrieve("k", () -> {
			throw new IllegalStateException();
		}));
		assertThat(this.cache.retrieve("k", () -> CompletableFuture.completedFuture("new")))
			.isCompletedWithValue("new");
	}

	@Test
	void putIfAbsentDoesNotReplaceAnExistingValue() {
		load("first");
		assertThat(this.cache.putIfAbsent("k", "second").get()).isEqualTo("first");
		assertThat(load("third")).isEqualTo("first");
	}

	@Test
	void evictIfPresentAndInvalidateReturnWhetherTheyRemovedAValue() {
		load("old");
		assertThat(List.of(this.cache.evictIfPresent("k"), this.cache.evictIfPresent("k"))).containsExactly(true,
				false);
		load("old");
		assertThat(List.of(this.cache.invalidate(), this.cache.invalidate())).containsExactly(true, false);
	}

	@Test
	void aValueIsNotKeptIfAnotherThreadHasClearedTheCacheSinceItsMiss() {
		assertThat(this.cache.get("k")).isNull();
		CompletableFuture.runAsync(this.cache::clear).join();
		this.cache.putIfAbsent("k", "old");
		assertThat(load("new")).isEqualTo("new");
	}

	private void beginRequestWithEntities() {
		this.caches.onRequestBegin();
		TransactionSynchronizationManager.bindResource("entityManagerFactory", new OpenInView(true));
	}

	private String load(String value) {
		return this.cache.get("k", () -> value);
	}

}
