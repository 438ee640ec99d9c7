package dev.sm.internal.backplane.cache;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.sm.fixture.OpenInView;
import dev.sm.internal.backplane.TestInstances;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.cache.Cache;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * What callers of a cache get if a key is evicted while it is being loaded. Each test
 * begins during that load, and decides when its query returns.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OutdatedLoadTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private final TestInstances instances = new TestInstances();

	private final CoherentCaches caches = CoherentCaches.on(this.instances.add("a").backplane, List.of("prices"));

	private final Cache cache = this.caches.decorate(new CaffeineCache("prices", Caffeine.newBuilder().build()), null);

	private final TransactionTemplate transactions = new TransactionTemplate(
			new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));

	private final CompletableFuture<String> firstQuery = new CompletableFuture<>();

	private final CompletableFuture<String> secondQuery = new CompletableFuture<>();

	private Future<String> firstCaller;

	@BeforeEach
	void beginLoad() {
		this.instances.stopClock();
		this.firstCaller = this.cache.retrieve("k", () -> this.firstQuery);
	}

	@AfterEach
	void stop() {
		this.firstQuery.cancel(false);
		this.secondQuery.cancel(false);
		this.instances.close();
	}

	@Test
	void aCallerWaitsForTheOutdatedLoadAndThenLoadsTheNewValue() {
		this.cache.evict("k");
		Future<String> caller = read(() -> "new");
		assertThat(caller).isNotDone();
		this.firstQuery.complete("old");
		assertGets(caller, "new");
		assertThat(cachedValue()).isEqualTo("new");
	}

	@Test
	void waitingCallersShareTheLoadOfTheMostRecentCaller() {
		this.cache.clear();
		Future<String> early = read(() -> "after the first change");
		this.cache.evict("k");
		Future<String> late = read(() -> "after the second change");
		this.firstQuery.complete("old");
		assertGets(early, "after the second change");
		assertGets(late, "after the second change");
	}

	@Test
	void theNextLoadBeginsAsSoonAsTheOutdatedOneFails() {
		this.cache.evict("k");
		read(() -> "new");
		this.firstQuery.completeExceptionally(new IOException());
		assertGets(this.cache.retrieve("k", () -> CompletableFuture.completedFuture("a needless load")), "new");
	}

	@Test
	void loadIsNotSharedIfItsCacheMissPrecededTheEviction() {
		assertThat(this.cache.get("k")).as("this thread's miss").isNull();
		CompletableFuture.runAsync(() -> this.cache.evict("k")).join();
		Future<String> later = read(() -> "new");
		assertThat(this.cache.get("k", () -> "old too")).isEqualTo("old too");
		this.firstQuery.complete("old");
		assertGets(later, "new");
	}

	@Test
	void frequentEvictionsDoNotPileUpLoads() {
		this.cache.evict("k");
		Future<String> early = read(this.secondQuery::get);
		this.cache.evict("k");
		this.firstQuery.complete("old");
		Future<String> late = read(() -> "after the second change");
		assertThat(late).isNotDone();
		this.secondQuery.complete("after the first change");
		assertGets(early, "after the first change");
		assertGets(late, "after the second change");
	}

	@Test
	@Tag("full")
	void aHangingLoadDelaysOthersForFiveSecondsAndStillReturnsToItsOwnCaller() {
		long start = System.nanoTime();
		this.cache.evict("k");
		assertGets(read(() -> "new"), "new");
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofSeconds(5));
		this.firstQuery.complete("old");
		assertGets(this.firstCaller, "old");
		assertThat(cachedValue()).isEqualTo("new");
	}

	@Test
	void aCallerSharesANewerLoadInsteadOfWaiting() {
		this.cache.evict("k");
		this.cache.retrieve("k", () -> this.secondQuery);
		Future<String> caller = read(() -> "a needless load");
		// Otherwise a caller that has waited would find the same value in the cache.
		this.cache.evict("k");
		this.secondQuery.complete("new");
		assertGets(caller, "new");
	}

	@Test
	void aWaitingCallerGetsAValueThatWasStoredWhileItWaited() {
		this.cache.evict("k");
		Future<String> caller = read(() -> "a needless load");
		this.cache.put("k", "new");
		this.firstQuery.complete("old");
		assertGets(caller, "new");
	}

	@Test
	void aCallerInATransactionDoesNotWait() {
		this.cache.evict("k");
		Future<String> caller = runUntilItEndsOrWaits(() -> this.transactions.execute((status) -> {
			this.caches.onTransactionBegin();
			return this.cache.get("k", () -> "new");
		}));
		assertThat(caller).isDone();
		assertGets(caller, "new");
	}

	@Test
	void anAfterCompletionCallbackDoesNotWaitWhileItHoldsAConnection() {
		this.cache.evict("k");
		Future<String> caller = runUntilItEndsOrWaits(() -> {
			AtomicReference<String> value = new AtomicReference<>();
			this.transactions.executeWithoutResult((status) -> TransactionSynchronizationManager
				.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void afterCompletion(int outcome) {
						value.set(OutdatedLoadTests.this.cache.get("k", () -> "new"));
					}
				}));
			return value.get();
		});
		assertThat(caller).isDone();
		assertGets(caller, "new");
	}

	@Test
	void aCallerWhoseEntityManagerHoldsAConnectionDoesNotWait() {
		this.cache.evict("k");
		Future<String> caller = runUntilItEndsOrWaits(() -> {
			TransactionSynchronizationManager.bindResource("entityManagerFactory", new OpenInView(true));
			return this.cache.get("k", () -> "new");
		});
		assertThat(caller).isDone();
		assertGets(caller, "new");
	}

	@Test
	void theOldValueIsNotCachedEvenAfterThousandsOfOtherEvictions() {
		this.cache.evict("k");
		IntStream.range(0, 5000).forEach((other) -> this.cache.evict("other " + other));
		this.firstQuery.complete("old");
		assertThat(cachedValue()).isNull();
	}

	/** Reads the key on another thread, as {@code @Cacheable(sync = true)} does. */
	private Future<String> read(Callable<String> loader) {
		return runUntilItEndsOrWaits(() -> this.cache.get("k", loader));
	}

	private String cachedValue() {
		return this.cache.get("k", String.class);
	}

	private static void assertGets(Future<String> caller, String value) {
		assertThat(caller).succeedsWithin(TIMEOUT).isEqualTo(value);
	}

	private static Future<String> runUntilItEndsOrWaits(Callable<String> caller) {
		FutureTask<String> call = new FutureTask<>(caller);
		Thread thread = new Thread(call);
		thread.start();
		await().until(() -> call.isDone() || waitsForAFuture(thread));
		return call;
	}

	/** A thread's state would also show a short wait for a lock, as inside H2. */
	private static boolean waitsForAFuture(Thread thread) {
		return LockSupport.getBlocker(thread) instanceof CompletableFuture.AsynchronousCompletionTask;
	}

}
