package dev.sm.internal.cache.loading;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.ManualNode;
import dev.sm.internal.cache.ManualPool;
import dev.sm.internal.cache.loading.Waiters.Turn;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.spring.PoolCacheWriter;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeCommand;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** What is kept of a load that may have missed an eviction. */
class SlowLoadTests {

	private static final Duration SLOW = Duration.ofMillis(2001);

	private static final Duration A_SECOND = Duration.ofSeconds(1);

	private static final Duration TTL = Duration.ofHours(1);

	private static final String KEY = "k";

	private static final Loads.Key LOAD = new Loads.Key(ByteBuffer.wrap(Utf8.bytes(KEY)), null);

	private final ManualPool pool = new ManualPool();

	private final ManualNode node = this.pool.first();

	private final Pool instance = this.pool.open(ManualPool.ON_FIRST);

	private final ShardedTemplate template = new DefaultShardedTemplate(this.instance);

	private final Loads loads = new Loads(this.instance);

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void resultOfASlowLoadThatOverlapsAnEvictionIsCachedForOneSecond() {
		load(TTL, () -> evictedDuring(SLOW));
		assertKeptFor(A_SECOND);
	}

	@Test
	void resultOfATwoSecondLoadThatOverlapsAnEvictionIsNotCached() {
		load(TTL, () -> evictedDuring(Duration.ofSeconds(2)));
		assertThat(this.node.get(KEY)).isNull();
	}

	@Test
	void resultOfASlowLoadWithoutTheLeaseIsCachedForOneSecond() {
		endSlowLoadWithoutLease(new Loads.Expiry(null, false));
		assertKeptFor(A_SECOND);
	}

	@Test
	void resultOfASlowLoadIsNotCachedLongerThanItsTtl() {
		load(Duration.ofMillis(300), () -> evictedDuring(SLOW));
		assertKeptFor(Duration.ofMillis(300));
	}

	@Test
	void slowLoadDoesNotOverwriteAnExistingValue() {
		load(TTL, () -> {
			String old = evictedDuring(SLOW);
			this.node.put(KEY, "written");
			return old;
		});
		this.pool.pass(SLOW);
		assertThat(this.node.get(KEY)).isEqualTo("written");
	}

	@Test
	void callerGetsTheResultOfASlowLoadEvenIfStoringItFails() {
		assertThat(load(TTL, () -> {
			String old = evictedDuring(SLOW);
			this.node.loseNext(NodeCommand.PutIfAbsent.class);
			return old;
		})).isEqualTo("old");
	}

	@Test
	void loadWithTheLeaseReplacesTheShortLivedResultOfASlowLoad() {
		load(TTL, () -> {
			endSlowLoadWithoutLease(new Loads.Expiry(TTL, false));
			return "new";
		});
		this.pool.pass(SLOW);
		assertThat(this.node.get(KEY)).isEqualTo("new");
	}

	@Test
	void loadDoesNotMistakeAWrittenValueForTheShortLivedResultOfASlowLoad() {
		assertWrittenValueStays(A_SECOND.plusMillis(1), TTL);
		assertWrittenValueStays(A_SECOND, A_SECOND);
	}

	/** A read would give it the whole time-to-idle. */
	@Test
	void slowLoadThatOverlapsAnEvictionIsNotCachedIfTimeToIdleIsEnabled() {
		new PoolCacheWriter((cache) -> this.instance).get("c", Utf8.bytes(KEY), () -> Utf8.bytes(evictedDuring(SLOW)),
				TTL, true);
		assertThat(this.node.get(KEY)).isNull();
	}

	@Test
	void waitingCallersGetTheResultOfASlowLoadEvenIfItIsNotCached() {
		new Lease(this.instance, Utf8.bytes(KEY), null).claim();
		CompletableFuture<Turn> waiting = this.loads.requestTurn(LOAD, TTL);
		endSlowLoadWithoutLease(new Loads.Expiry(TTL, true));
		assertThat(waiting).isCompletedWithValueMatching(Turn.Loaded.class::isInstance);
	}

	private String load(Duration ttl, Callable<String> loader) {
		return this.template.getOrLoad(KEY, String.class, ttl, loader);
	}

	private String evictedDuring(Duration load) {
		this.template.delete(KEY);
		this.pool.passOnClock(load);
		return "old";
	}

	private void endSlowLoadWithoutLease(Loads.Expiry expiry) {
		assertThat(this.loads.store(LOAD, null, Utf8.bytes("old"), expiry, SLOW)).isCompleted();
	}

	private void assertKeptFor(Duration time) {
		this.pool.pass(time.minusMillis(1));
		assertThat(this.node.get(KEY)).isEqualTo("old");
		this.pool.pass(Duration.ofMillis(1));
		assertThat(this.node.get(KEY)).isNull();
	}

	private void assertWrittenValueStays(Duration itsTtl, Duration ttlOfLoad) {
		this.template.delete(KEY);
		load(ttlOfLoad, () -> {
			this.template.set(KEY, "written", itsTtl);
			return "old";
		});
		assertThat(this.node.get(KEY)).isEqualTo("written");
	}

}
