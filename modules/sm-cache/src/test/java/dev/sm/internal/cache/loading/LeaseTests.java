package dev.sm.internal.cache.loading;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.HealthSettings;
import dev.sm.internal.cache.LoadSettings;
import dev.sm.internal.cache.ManualNode;
import dev.sm.internal.cache.ManualNode.DelayedCommand;
import dev.sm.internal.cache.ManualPool;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.SwitchedNodes;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.loading.Lease.Claim;
import dev.sm.internal.cache.loading.Waiters.Turn;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeCommand;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/** Loads and evictions of one key on several instances, in each order that matters. */
class LeaseTests {

	private static final Duration DEADLINE = Duration.ofSeconds(9);

	private static final Duration TIMEOUT = Duration.ofSeconds(1);

	private static final Duration NEGATIVE_TTL = Duration.ofSeconds(30);

	private static final Duration ONE_POLL = Duration.ofMillis(100);

	private static final String KEY = "k";

	private static final Loads.Key LOAD = new Loads.Key(ByteBuffer.wrap(Utf8.bytes(KEY)), null);

	private final ManualPool pool = new ManualPool(
			(settings) -> settings.timeout(TIMEOUT).load(new LoadSettings(DEADLINE, NEGATIVE_TTL)));

	private final ManualNode node = this.pool.first();

	private final Pool instance = this.pool.open(ManualPool.ON_FIRST);

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void callersShareOneLoadButOneInATransactionWaitsOnly100MillisAndStoresNothing() {
		Lease lease = acquire();
		CompletableFuture<String> patient = getOrLoad("unused");
		CompletableFuture<String> impatient = inTransaction(() -> getOrLoad("own"));
		this.pool.pass(Duration.ofMillis(99));
		assertThat(impatient).isNotDone();
		this.pool.pass(Duration.ofMillis(1));
		assertThat(impatient).isCompletedWithValue("own");
		assertThat(this.node.get(KEY)).isNull();
		store(lease);
		this.pool.pass(ONE_POLL);
		assertThat(patient).isCompletedWithValue("loaded");
	}

	@Test
	void onlyOneOfTwoCallersTakesOverAnEndedLease() {
		acquire().release();
		DelayedCommand takeover = this.node.delayNext(NodeCommand.Replace.class);
		CompletableFuture<Claim> slower = newLease().claim();
		acquire();
		takeover.deliver();
		assertThat(slower).isCompletedWithValue(Claim.TAKEN);
	}

	@Test
	void leaseThatExpiresDuringAClaimIsNotAcquired() {
		acquire().release();
		this.node.beforeNext(NodeCommand.GetWithTtl.class, () -> this.pool.pass(TIMEOUT));
		assertThat(newLease().claim()).isCompletedWithValue(Claim.TAKEN);
	}

	@Test
	void claimWhoseResponseIsLostDoesNotBlockTheKey() {
		this.node.loseNextResponse(NodeCommand.PutIfAbsent.class);
		assertThat(newLease().claim()).isCompletedExceptionally();
		assertLeaseIsFree();
	}

	@Test
	void leaseThatCannotBeReleasedBlocksTheKeyOnlyUntilTheDeadline() {
		Lease lease = acquire();
		this.node.loseNext(NodeCommand.Replace.class);
		assertThat(lease.release()).isCompletedWithValue(false);
		this.pool.pass(DEADLINE);
		assertLeaseIsFree();
	}

	@Test
	void callerDoesNotLoadAValueThatWasStoredJustBeforeItsClaim() {
		this.node.beforeNext(NodeCommand.PutIfAbsent.class, () -> store(acquire()));
		assertThat(getOrLoad("unused")).isCompletedWithValue("loaded");
		assertLeaseIsFree();
	}

	@Test
	void leaseCannotBeAcquiredWhileItsOwnerIsStoringTheValue() {
		storeSlowly(acquire());
		assertThat(newLease().claim()).isCompletedWithValue(Claim.TAKEN);
	}

	@Test
	void nullResultIsCachedForTheNegativeTtl() {
		assertThat(acquire().store(null, null)).isCompletedWithValue(true);
		this.pool.pass(NEGATIVE_TTL.minusMillis(1));
		assertThat(newLease().claim()).isCompletedWithValue(Claim.NOTHING);
		this.pool.pass(Duration.ofMillis(1));
		assertLeaseIsFree();
	}

	@Test
	void evictionClearsACachedNullResult() {
		acquire().store(null, null);
		assertThat(evict()).isCompleted();
		assertLeaseIsFree();
	}

	@Test
	void loadDoesNotReplaceAValueThatWasWrittenMeanwhile() {
		Lease lease = acquire();
		this.node.put(KEY, "written");
		assertThat(store(lease)).isCompletedWithValue(false);
		assertThat(this.node.get(KEY)).isEqualTo("written");
	}

	@Test
	void cancelledLoadDoesNotWriteWhileTheNextLoadHoldsTheLease() {
		Lease cancelled = acquire();
		assertThat(evict()).isCompleted();
		acquire();
		assertThat(store(cancelled)).isCompletedWithValue(false);
		assertThat(this.node.received(NodeCommand.PutIfAbsent.class)).map((put) -> Utf8.text(put.entry().key()))
			.doesNotContain(KEY);
	}

	@Test
	void resultOfACancelledLoadIsNotHandedToWaitingCallers() {
		Loads loads = new Loads(this.instance);
		Lease cancelled = acquire();
		evict();
		acquire();
		CompletableFuture<Turn> waiting = loads.requestTurn(LOAD, DEADLINE);
		assertThat(loads.store(LOAD, cancelled, Utf8.bytes("outdated"), new Loads.Expiry(null, false), Duration.ZERO))
			.isCompleted();
		assertThat(waiting).isNotDone();
	}

	@Test
	void evictionWaitsForAValueThatIsBeingStoredAndDeletesIt() {
		DelayedCommand write = storeSlowly(acquire());
		assertEvictionWaitsFor(write, evict());
	}

	@Test
	void evictionWaitsForALoadThatBeganToStoreAfterItsLeaseWasRead() {
		Lease lease = acquire();
		DelayedCommand cancellation = this.node.delayNext(NodeCommand.Replace.class);
		CompletableFuture<Boolean> evicted = evict();
		DelayedCommand write = storeSlowly(lease);
		cancellation.deliver();
		assertEvictionWaitsFor(write, evicted);
	}

	@Test
	void evictionClearsANullResultThatWasCachedAfterItReadTheLease() {
		Lease lease = acquire();
		this.node.beforeNext(NodeCommand.Replace.class, () -> lease.store(null, null));
		assertThat(evict()).isCompleted();
		assertLeaseIsFree();
	}

	@Test
	void evictionDeletesAValueThatWasLoadedAfterItsFirstDelete() {
		Lease lease = acquire();
		evictAround(() -> store(lease));
		assertThat(this.node.get(KEY)).isNull();
	}

	@Test
	void evictionDeletesALoadedValueAlthoughTheNextLoadHasTheLease() {
		Lease lease = acquire();
		evictAround(() -> {
			store(lease);
			acquire();
		});
		assertThat(this.node.get(KEY)).isNull();
	}

	@Test
	void evictionDeletesALoadedValueWhoseWriteGotNoResponse() {
		Lease lease = acquire();
		this.node.loseNextResponse(NodeCommand.PutIfAbsent.class);
		evictAround(() -> assertThat(store(lease)).isCompletedExceptionally());
		assertThat(this.node.get(KEY)).isNull();
	}

	@Test
	void evictionDeletesALoadedValueThatItCannotRead() {
		Lease lease = acquire();
		evictAround(() -> {
			store(lease);
			this.node.loseNext(NodeCommand.Get.class);
		});
		assertThat(this.node.get(KEY)).isNull();
	}

	@Test
	void evictionKeepsAValueThatWasWrittenAfterItsFirstDelete() {
		store(acquire());
		evictAround(() -> this.node.put(KEY, "written"));
		assertThat(this.node.get(KEY)).isEqualTo("written");
	}

	@Test
	void evictionFailsIfItCannotReadTheLease() {
		this.node.loseNext(NodeCommand.Get.class);
		assertThat(evict()).isCompletedExceptionally();
	}

	@Test
	void evictionFailsIfTheNodeFailsWhileItWaits() {
		storeSlowly(acquire());
		CompletableFuture<Boolean> evicted = evict();
		this.node.loseNext(NodeCommand.Get.class);
		this.pool.pass(ONE_POLL);
		assertThat(evicted).isCompletedExceptionally();
	}

	/** An eviction may have stopped waiting for that write. */
	@Test
	void valueThatIsWrittenAfterItsLeaseHasExpiredIsDeleted() {
		Lease lease = acquire();
		this.node.beforeNext(NodeCommand.PutIfAbsent.class, () -> this.pool.pass(DEADLINE));
		assertThat(store(lease)).isCompletedWithValue(false);
		assertThat(this.node.get(KEY)).isNull();
	}

	/** An eviction may have looked for its lease on another node. */
	@Test
	void loadedValueIsNotStoredIfAFailoverOccurredDuringTheLoad() {
		SwitchedNodes nodes = new SwitchedNodes();
		HealthSettings opensOnFirstFailure = new HealthSettings(1, Duration.ofDays(1), Duration.ofDays(1), 100);
		PoolSettings settings = TestPools.settings(List.of("switched:", "switched:"),
				(pool) -> pool.type(PoolSettings.Type.REPLICATED).health(opensOnFirstFailure));
		try (Pools pools = nodes.open(CacheListener.NONE, settings)) {
			Pool replicated = ((DefaultShardedTemplate) pools.get("p")).pool();
			Lease lease = new Lease(replicated, Utf8.bytes(KEY), null);
			assertThat(lease.claim()).isCompletedWithValue(Claim.ACQUIRED);
			nodes.down.add("n2");
			replicated.probe().join();
			assertThat(store(lease)).isCompletedWithValue(false);
		}
	}

	private Lease newLease() {
		return new Lease(this.instance, Utf8.bytes(KEY), null);
	}

	private Lease acquire() {
		Lease lease = newLease();
		assertThat(lease.claim()).isCompletedWithValue(Claim.ACQUIRED);
		return lease;
	}

	private void assertLeaseIsFree() {
		assertThat(newLease().claim()).isCompletedWithValue(Claim.ACQUIRED);
	}

	private static CompletableFuture<Boolean> store(Lease lease) {
		return lease.store(Utf8.bytes("loaded"), null);
	}

	private DelayedCommand storeSlowly(Lease lease) {
		DelayedCommand write = this.node.delayNext(NodeCommand.PutIfAbsent.class);
		assertThat(store(lease)).isNotDone();
		return write;
	}

	/** Asks for the key on another instance, whose loader would return this value. */
	private CompletableFuture<String> getOrLoad(String value) {
		return new DefaultShardedTemplate(this.pool.open(ManualPool.ON_FIRST)).async()
			.getOrLoad(KEY, String.class, Duration.ofHours(1), () -> value);
	}

	private CompletableFuture<Boolean> evict() {
		return new Evictions(this.instance).async(this.instance.requests().delete(KEY));
	}

	/** Runs an action after an eviction's delete, and before it reads the lease. */
	private void evictAround(Runnable action) {
		DelayedCommand readOfLease = this.node.delayNext(NodeCommand.Get.class);
		CompletableFuture<Boolean> evicted = evict();
		action.run();
		readOfLease.deliver();
		assertThat(evicted).isCompleted();
	}

	private void assertEvictionWaitsFor(DelayedCommand write, CompletableFuture<Boolean> evicted) {
		this.pool.pass(TIMEOUT);
		assertThat(evicted).isNotDone();
		write.deliver();
		this.pool.pass(ONE_POLL);
		assertThat(evicted).isCompleted();
		assertThat(this.node.get(KEY)).isNull();
	}

	private static <T> T inTransaction(Supplier<T> call) {
		TransactionSynchronizationManager.initSynchronization();
		try {
			return call.get();
		}
		finally {
			TransactionSynchronizationManager.clear();
		}
	}

}
