package dev.sm.internal.cache.spring;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;

import dev.sm.fixture.OtherThread;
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
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> entries.clear(ALL_BOOKS));
		this.pool.pass(A_SECOND);
		assertThat(this.node.get(KEY)).isNull();
	}

	@Test
	void callerInATransactionFinishesALongClearing() {
		this.node.beforeNext(NodeCommand.Scan.class, () -> this.pool.pass(Duration.ofMinutes(1)));
		TransactionSynchronizationManager.initSynchronization();
		try {
			this.writer.clear("books", ALL_BOOKS);
		}
		finally {
			TransactionSynchronizationManager.clear();
		}
		assertThat(this.node.get(KEY)).isNull();
	}

	@Test
	void clearingScansLargePagesAndDeletesSmallOnes() {
		for (int i = 2; i <= 1_001; i++) {
			this.node.put("books::" + i, "old");
		}
		this.writer.clear("books", ALL_BOOKS);
		assertThat(this.node.received(NodeCommand.Scan.class)).hasSize(2);
		assertThat(this.node.received(NodeCommand.Delete.class)).map((delete) -> delete.keys().size())
			.containsExactly(1_000, 1);
	}

	@Test
	void callersThatArriveDuringAClearingShareTheNextOne() {
		List<Future<Boolean>> later = new ArrayList<>();
		this.node.beforeNext(NodeCommand.Delete.class, () -> {
			this.node.put("books::2", "missed by the first scan");
			for (int i = 0; i < 3; i++) {
				later.add(OtherThread.startWaiting(() -> this.writer.invalidate("books", ALL_BOOKS)));
			}
		});
		this.writer.clear("books", ALL_BOOKS);
		assertThat(later)
			.allSatisfy((caller) -> assertThat(caller).succeedsWithin(Duration.ofSeconds(20)).isEqualTo(true));
		assertThat(this.node.get("books::2")).isNull();
		assertThat(this.node.received(NodeCommand.Scan.class)).as("two scans for each clearing").hasSize(4);
	}

	/** The caller would otherwise return while the cache still has stale entries. */
	@Test
	void interruptedCallerWaitsForTheClearingThatItShares() {
		List<Future<Boolean>> later = new ArrayList<>();
		this.node.beforeNext(NodeCommand.Delete.class, () -> {
			this.node.put("books::2", "missed by the first scan");
			for (int i = 0; i < 2; i++) {
				later.add(OtherThread.startWaiting(() -> {
					Thread.currentThread().interrupt();
					this.writer.clear("books", ALL_BOOKS);
					return Thread.interrupted() && this.node.get("books::2") == null;
				}));
			}
		});
		this.writer.clear("books", ALL_BOOKS);
		assertThat(later)
			.allSatisfy((caller) -> assertThat(caller).succeedsWithin(OtherThread.TIMEOUT).isEqualTo(true));
	}

}
