package dev.sm.internal.cache.spring;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.cache.ManualNode;
import dev.sm.internal.cache.ManualPool;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeCommand;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.dao.DataAccessException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Changes of Spring's caches that take long or are repeated, in simulated time. */
class SlowNodeEvictionsTests {

	private static final String KEY = "books::1";

	private static final byte[] ALL_BOOKS = Utf8.bytes("books::*");

	private static final Duration A_SECOND = Duration.ofSeconds(1);

	private final ManualPool pool = new ManualPool();

	private final ManualNode node = this.pool.first();

	private final Pool instance = this.pool.open(ManualPool.ON_FIRST);

	private final PoolCacheWriter writer = new PoolCacheWriter((cache) -> this.instance);

	@BeforeEach
	void cacheEntry() {
		this.node.put(KEY, "old");
	}

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void evictionIsRepeatedUntilItSucceedsAndThenNoMore() {
		for (int i = 0; i < 3; i++) {
			this.node.loseNext(NodeCommand.Delete.class);
		}
		this.writer.evict("books", Utf8.bytes(KEY));
		assertThat(this.node.get(KEY)).isEqualTo("old");
		this.pool.pass(A_SECOND);
		assertThat(this.node.get(KEY)).isNull();
		this.node.put(KEY, "new");
		this.pool.pass(A_SECOND);
		assertThat(this.node.get(KEY)).isEqualTo("new");
	}

	@Test
	void asynchronousEvictionIsRepeated() {
		this.node.loseNext(NodeCommand.Delete.class);
		assertThat(new PoolEntries(this.instance, Runnable::run).evictAsync(Utf8.bytes(KEY)))
			.isCompletedExceptionally();
		assertThat(this.node.get(KEY)).isNull();
	}

	@Test
	void putThatTimesOutDoesNotFailAndLosesTheOldEntry() {
		try (ManualPool impatient = new ManualPool((settings) -> settings.timeout(Duration.ofMillis(1)))) {
			Pool itsInstance = impatient.open(ManualPool.ON_FIRST);
			impatient.first().put(KEY, "old");
			impatient.first().delayNext(NodeCommand.Put.class);
			new PoolCacheWriter((cache) -> itsInstance).put("books", Utf8.bytes(KEY), Utf8.bytes("new"), null);
			assertThat(impatient.first().get(KEY)).isNull();
		}
	}

	@Test
	void clearingCancelsALoad() {
		this.writer.get("books", Utf8.bytes("books::2"), () -> {
			this.writer.clear("books", ALL_BOOKS);
			return Utf8.bytes("outdated");
		}, null, false);
		assertThat(this.node.get("books::2")).isNull();
	}

	@Test
	void clearingIsRepeatedUntilItsScanSucceeds() {
		PoolEntries entries = new PoolEntries(this.instance, Runnable::run);
		for (int i = 0; i < 4; i++) {
			this.node.loseNext(NodeCommand.Scan.class);
		}
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> entries.clear(ALL_BOOKS, false));
		this.pool.pass(A_SECOND);
		assertThat(this.node.get(KEY)).isNull();
	}

	@Test
	void callerInATransactionLeavesALongClearingToTheBackground() {
		CompletableFuture<Thread> deleter = slowScanAndItsDeleter();
		clearInTransaction(ALL_BOOKS);
		assertThat(deleter).succeedsWithin(Duration.ofSeconds(20)).isNotSameAs(Thread.currentThread());
		await().until(() -> !this.instance.dispatcher().isRepeatingEvictions());
		assertThat(this.node.get(KEY)).isNull();
	}

	@Test
	void callerOutsideATransactionFinishesALongClearing() {
		CompletableFuture<Thread> deleter = slowScanAndItsDeleter();
		this.writer.clear("books", ALL_BOOKS);
		assertThat(deleter).isCompletedWithValue(Thread.currentThread());
	}

	/** In the background, it could delete a later value of the template. */
	@Test
	void callerInATransactionFinishesALongClearingOfACacheWithoutAPrefix() {
		CompletableFuture<Thread> deleter = slowScanAndItsDeleter();
		clearInTransaction(Utf8.bytes("*"));
		assertThat(deleter).isCompletedWithValue(Thread.currentThread());
	}

	/** Makes the next scan take a second, and returns the thread that then deletes. */
	private CompletableFuture<Thread> slowScanAndItsDeleter() {
		CompletableFuture<Thread> deleter = new CompletableFuture<>();
		this.node.beforeNext(NodeCommand.Scan.class, () -> this.pool.pass(A_SECOND));
		this.node.beforeNext(NodeCommand.Delete.class, () -> deleter.complete(Thread.currentThread()));
		return deleter;
	}

	private void clearInTransaction(byte[] pattern) {
		TransactionSynchronizationManager.initSynchronization();
		try {
			this.writer.clear("books", pattern);
		}
		finally {
			TransactionSynchronizationManager.clear();
		}
	}

}
