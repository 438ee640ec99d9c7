package dev.sm.internal.backplane.cache;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.sm.internal.backplane.Backplane;
import dev.sm.internal.backplane.TestInstances;
import dev.sm.internal.schema.Sha256;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.cache.Cache;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** What two instances answer while a transaction that has changed a key commits. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CommitTests {

	private static final Duration PATIENCE = Duration.ofSeconds(20);

	private static final Runnable NOTHING = () -> {
	};

	private final TestInstances instances = new TestInstances();

	private final TestInstances.Node nodeA = this.instances.add("a");

	private final Backplane sender = this.nodeA.backplane;

	private final CoherentCaches cachesOfA = CoherentCaches.on(this.sender, List.of("prices"));

	private final CoherentCaches cachesOfB = CoherentCaches.on(this.instances.add("b").backplane, List.of("prices"));

	private final Cache a = this.cachesOfA.decorate(prices(), null);

	private final Cache b = this.cachesOfB.decorate(prices(), null);

	@BeforeEach
	void start() {
		this.instances.stopClock();
		this.instances.start();
		loadOnBoth("old");
	}

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@Test
	void aFailedLoadNamesOnlyTheHashOfItsKey() {
		assertThatExceptionOfType(Cache.ValueRetrievalException.class).isThrownBy(() -> this.a.get("ada", () -> {
			throw new IllegalStateException("no row");
		}))
			.withMessageContaining(Sha256.ofText("ada"))
			.withMessageNotContaining("'ada'")
			.satisfies((ex) -> assertThat(ex.getKey()).isEqualTo("ada"));
	}

	@Test
	void anEvictionArrivesBeforeTheCommitAndAgainAfterIt() {
		commit(this.a::clear, () -> assertThat(elsewhere(() -> loadOnBoth("reloaded"))).containsOnly("reloaded"));
		assertThat(loadOnBoth("new")).containsOnly("new");
	}

	@Test
	void anEvictionDuringTheCommitIsSentImmediately() {
		commit(NOTHING, () -> {
			this.a.evict("k");
			assertThat(elsewhere(() -> this.b.get("k"))).isNull();
		});
	}

	@Test
	void aReadWriteTransactionIgnoresAValueCachedDuringAnotherTransactionsCommit() {
		commit(() -> this.a.evict("k"), () -> {
			elsewhere(() -> loadOnBoth("reloaded"));
			assertThat(elsewhere(() -> loadOnBoth("again"))).containsOnly("reloaded");
			List<String> inTransaction = elsewhere(() -> transactions(NOTHING).execute((status) -> loadOnBoth("new")));
			assertThat(inTransaction).containsOnly("new");
		});
		loadOnBoth("kept");
		commit(() -> assertThat(loadOnBoth("again")).containsOnly("kept"), NOTHING);
	}

	@Test
	void aKeyCountsAsCommittingUntilItsLatestTransactionEndsOrTwoSecondsPass() {
		LocalCache cache = new LocalCache(prices(), 0, this.sender::nowNanos);
		cache.beginCommit("k", 1);
		cache.beginCommit("k", 2);
		cache.endCommit("k", 1);
		assertThat(cache.isCommitting("k")).isTrue();
		this.instances.advanceClock(Duration.ofSeconds(2));
		assertThat(cache.isCommitting("k")).isFalse();
	}

	@Test
	void aTransactionAwareCacheEvictsRemotelyBeforeTheCommitAndChangesLocallyAfterIt() {
		Cache aware = this.cachesOfA.decorate(new TransactionAwareCacheDecorator(this.a), null);
		commit(() -> aware.put("k", "put"),
				() -> assertThat(elsewhere(() -> loadOnBoth("reloaded"))).containsExactly("old", "reloaded"));
		assertThat(loadOnBoth("new")).containsExactly("put", "new");
	}

	@Test
	void aThousandEvictionsInOneTransactionAreSentInTwoMessages() {
		commit(() -> IntStream.range(0, 1000).forEach(this.a::evict), NOTHING);
		assertThat(this.sender.publishToOthers("next", new byte[1]).sequence()).isEqualTo(3);
	}

	@Test
	void aReadOnlyTransactionUsesTheCacheDuringACommit() {
		TransactionTemplate readOnly = transactions(NOTHING);
		readOnly.setReadOnly(true);
		commit(() -> this.a.evict("k"), () -> {
			elsewhere(() -> loadOnBoth("reloaded"));
			List<String> values = elsewhere(() -> readOnly.execute((status) -> loadOnBoth("again")));
			assertThat(values).containsOnly("reloaded");
		});
	}

	@Test
	void anAfterCommitCallbackSeesNoStaleValue() {
		commit(() -> {
			this.a.evict("k");
			afterCommit(() -> assertThat(elsewhere(() -> loadOnBoth("new"))).containsOnly("new"));
		}, () -> elsewhere(() -> loadOnBoth("reloaded")));
	}

	@Test
	void anEvictionInAnAfterCommitCallbackReachesAllInstances() {
		commit(() -> afterCommit(() -> this.a.evict("k")), NOTHING);
		assertThat(loadOnBoth("new")).containsOnly("new");
	}

	@Test
	void aTransactionAwareCacheChangesImmediatelyOutsideATransaction() {
		this.cachesOfA.decorate(new TransactionAwareCacheDecorator(this.a), null).clear();
		assertThat(loadOnBoth("new")).containsOnly("new");
	}

	@Test
	void anEvictionWaitsForTheOthersEvenOnAnInterruptedThread() {
		this.nodeA.setReachable(false);
		FutureTask<Boolean> stillInterrupted = new FutureTask<>(() -> {
			Thread.currentThread().interrupt();
			this.a.evict("k");
			return Thread.interrupted();
		});
		startAndExpectAWait(stillInterrupted);
		this.nodeA.setReachable(true);
		assertThat(stillInterrupted).succeedsWithin(PATIENCE).isEqualTo(true);
		assertThat(this.b.get("k")).isNull();
	}

	@Test
	void shutdownWaitsForAnOpenTransactionThatHasEvictedAKey() {
		FutureTask<Void> stop = new FutureTask<>(this.nodeA::stop, null);
		commit(() -> {
			this.a.evict("k");
			startAndExpectAWait(stop);
		}, NOTHING);
		assertThat(stop).succeedsWithin(PATIENCE);
		assertThat(this.b.get("k")).isNull();
	}

	@Test
	void anEvictionReachesAllInstancesIfTheTransactionManagerIsNotABean() {
		transactions(NOTHING).executeWithoutResult((status) -> this.a.evict("k"));
		assertThat(loadOnBoth("new")).containsOnly("new");
	}

	@Test
	void anEvictionReachesAllInstancesIfAnotherContextBeganTheTransaction() {
		commit(() -> this.b.evict("k"), NOTHING);
		assertThat(loadOnBoth("new")).containsOnly("new");
	}

	private static void startAndExpectAWait(FutureTask<?> task) {
		Thread thread = new Thread(task);
		thread.start();
		await().until(() -> task.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
		assertThat(task).isNotDone();
	}

	/** Registers a callback with the order of a broadcast, ahead of most others. */
	private static void afterCommit(Runnable callback) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
			@Override
			public int getOrder() {
				return HIGHEST_PRECEDENCE + 1;
			}

			@Override
			public void afterCommit() {
				callback.run();
			}
		});
	}

	private void commit(Runnable work, Runnable insideCommit) {
		transactions(insideCommit).executeWithoutResult((status) -> {
			this.cachesOfA.onTransactionBegin();
			work.run();
		});
	}

	/** Runs the argument where JPA flushes: after all callbacks that precede a commit. */
	private static TransactionTemplate transactions(Runnable insideCommit) {
		JdbcTransactionManager manager = new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
		manager.addListener(new TransactionExecutionListener() {

			@Override
			public void beforeCommit(TransactionExecution transaction) {
				insideCommit.run();
			}

		});
		return new TransactionTemplate(manager);
	}

	private List<String> loadOnBoth(String value) {
		return List.of(this.a.get("k", () -> value), this.b.get("k", () -> value));
	}

	private static <T> T elsewhere(Supplier<T> work) {
		return CompletableFuture.supplyAsync(work, (task) -> new Thread(task).start()).join();
	}

	private static CaffeineCache prices() {
		return new CaffeineCache("prices", Caffeine.newBuilder().build());
	}

}
