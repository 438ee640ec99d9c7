package dev.sm.internal.cache.spring;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

import dev.sm.internal.cache.ManualNode;
import dev.sm.internal.cache.ManualPool;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.ValueSettings;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.topology.KeyEncoder;
import dev.sm.internal.storage.ResponseThread;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommand.PutIfAbsent;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.dao.InvalidDataAccessApiUsageException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Which entries an operation on one of Spring's caches reaches, and how long they live.
 */
class CacheEntriesTests {

	private static final String CACHE = "books";

	private static final byte[] KEY = Utf8.bytes("books::1");

	private static final byte[] OLD = Utf8.bytes("old");

	private static final byte[] NEW = Utf8.bytes("new");

	private static final Duration TTL = Duration.ofMinutes(1);

	private static final Duration MOST_OF_TTL = TTL.minusSeconds(1);

	private static final int MAX_VALUE_BYTES = 100;

	private final ManualPool pool = new ManualPool(
			(settings) -> settings.timeout(Duration.ofSeconds(20)).values(new ValueSettings(MAX_VALUE_BYTES, null)));

	private final PoolCacheWriter writer = writerOf(this.pool);

	@AfterEach
	void close() {
		this.pool.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "bü", "b*", "büche?", "büche[r]", "büche\\r" })
	void clearingRemovesOnlyTheCacheOfThatVeryName(String name) {
		this.pool.first().put(name + "::1", "own");
		this.pool.first().put("bücher::1", "other");
		this.writer.clear(name, Utf8.bytes(name + "::*"));
		assertThat(this.pool.first().get(name + "::1")).isNull();
		assertThat(this.pool.first().get("bücher::1")).isEqualTo("other");
	}

	@Test
	void cacheWithoutAPrefixIsNotClearedInAPoolThatSharesARedisServer() {
		try (ManualPool shared = new ManualPool((settings) -> settings.ownsAllKeys(false)
			.node(NodeSettingsBuilder.of("n3", "redis://localhost", 1).index(2)))) {
			shared.first().put("cart:1", "of the application");
			assertThatExceptionOfType(InvalidDataAccessApiUsageException.class)
				.isThrownBy(() -> writerOf(shared).clear(CACHE, Utf8.bytes("*")))
				.withMessageContaining("owns-all-keys");
			assertThat(shared.first().get("cart:1")).isNotNull();
		}
	}

	@Test
	void overlongKeysThatDifferOnlyAtTheirEndsAreSeparateEntries() {
		this.writer.put(CACHE, overlongKey("a"), OLD, null);
		this.writer.get(CACHE, overlongKey("b"), () -> NEW, null, false);
		assertThat(this.writer.get(CACHE, overlongKey("a"))).isEqualTo(OLD);
		this.writer.evict(CACHE, overlongKey("a"));
		assertThat(this.writer.get(CACHE, overlongKey("a"))).isNull();
		assertThat(this.writer.get(CACHE, overlongKey("b"))).isEqualTo(NEW);
	}

	@Test
	void putIfAbsentKeepsAnEntryThatIsWrittenJustBeforeIt() {
		this.pool.first().beforeNext(PutIfAbsent.class, () -> this.writer.put(CACHE, KEY, OLD, null));
		assertThat(this.writer.putIfAbsent(CACHE, KEY, NEW, null)).isEqualTo(OLD);
		assertThat(this.writer.get(CACHE, KEY)).isEqualTo(OLD);
	}

	@Test
	void entryExpiresHoweverItWasWritten() {
		this.writer.put(CACHE, Utf8.bytes("put"), NEW, TTL);
		this.writer.store(CACHE, Utf8.bytes("stored"), NEW, TTL).join();
		this.writer.putIfAbsent(CACHE, Utf8.bytes("added"), NEW, TTL);
		this.writer.get(CACHE, Utf8.bytes("loaded"), () -> NEW, TTL, false);
		List<String> keys = List.of("put", "stored", "added", "loaded");
		assertThat(keys).allMatch((key) -> "new".equals(this.pool.first().get(key)));
		this.pool.pass(TTL.plusSeconds(1));
		assertThat(keys).allMatch((key) -> this.pool.first().get(key) == null);
	}

	@Test
	void entryWithoutATtlOfItsOwnGetsThatOfThePool() {
		try (ManualPool pool = new ManualPool((settings) -> settings.timeout(Duration.ofSeconds(20)).defaultTtl(TTL))) {
			PoolCacheWriter writer = writerOf(pool);
			writer.put(CACHE, Utf8.bytes("put"), NEW, Duration.ZERO);
			writer.putIfAbsent(CACHE, Utf8.bytes("added"), NEW, null);
			writer.get(CACHE, Utf8.bytes("loaded"), () -> NEW, Duration.ZERO, false);
			writer.put(CACHE, Utf8.bytes("own"), NEW, TTL.multipliedBy(2));
			pool.pass(TTL.plusSeconds(1));
			assertThat(List.of("put", "added", "loaded", "own")).filteredOn((key) -> pool.first().get(key) != null)
				.containsExactly("own");
		}
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, -1 })
	void entryWithoutAPositiveTtlStays(int seconds) {
		this.writer.put(CACHE, KEY, OLD, Duration.ofSeconds(seconds));
		this.pool.pass(TTL);
		assertThat(this.writer.get(CACHE, KEY)).isEqualTo(OLD);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void readRenewsAnEntryOnlyWithTimeToIdle(boolean timeToIdle) {
		this.writer.put(CACHE, KEY, OLD, TTL);
		this.pool.pass(MOST_OF_TTL);
		this.writer.get(CACHE, KEY, () -> NEW, TTL, timeToIdle);
		this.pool.pass(MOST_OF_TTL);
		assertThat(this.writer.get(CACHE, KEY)).isEqualTo(timeToIdle ? OLD : null);
	}

	@Test
	void valueThatIsTooLargeIsRefusedAndLosesTheOldEntry() {
		this.writer.put(CACHE, KEY, OLD, null);
		assertThatExceptionOfType(InvalidDataAccessApiUsageException.class)
			.isThrownBy(() -> this.writer.put(CACHE, KEY, new byte[MAX_VALUE_BYTES + 1], null));
		assertThat(this.writer.get(CACHE, KEY)).isNull();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void evictionCancelsALoad(boolean onEventLoop) {
		Executor evicting = onEventLoop ? CacheEntriesTests::runOnEventLoop : Runnable::run;
		this.writer.get(CACHE, KEY, () -> {
			evicting.execute(() -> this.writer.evict(CACHE, KEY));
			return OLD;
		}, null, false);
		assertThat(this.writer.get(CACHE, KEY)).isNull();
	}

	@Test
	void putOnAnEventLoopDoesNotWaitForItsNode() {
		ManualNode.DelayedCommand put = this.pool.first().delayNext(NodeCommand.Put.class);
		runOnEventLoop(() -> this.writer.put(CACHE, KEY, NEW, null));
		put.deliver();
		assertThat(this.writer.get(CACHE, KEY)).isEqualTo(NEW);
	}

	@Test
	void clearingOnAnEventLoopTakesEffectLater() {
		this.writer.put(CACHE, KEY, OLD, null);
		runOnEventLoop(() -> this.writer.clear(CACHE, Utf8.bytes("books::*")));
		await().until(() -> this.pool.first().get(Utf8.text(KEY)) == null);
	}

	@Test
	void callerDoesNotContinueOnTheThreadThatReadsResponses() {
		ManualNode.DelayedCommand get = this.pool.first().delayNext(NodeCommand.Get.class);
		CompletableFuture<Thread> caller = this.writer.retrieve(CACHE, KEY)
			.thenApply((value) -> Thread.currentThread());
		runOnEventLoop(get::deliver);
		assertThat(caller).succeedsWithin(Duration.ofSeconds(10)).isNotInstanceOf(ResponseThread.class);
	}

	private static PoolCacheWriter writerOf(ManualPool pool) {
		Pool instance = pool.open(ManualPool.ON_FIRST);
		return new PoolCacheWriter((cache) -> instance);
	}

	private static byte[] overlongKey(String end) {
		return Utf8.bytes("books::" + "k".repeat(KeyEncoder.MAX_BYTES) + end);
	}

	private static void runOnEventLoop(Runnable action) {
		assertThat(CompletableFuture.runAsync(action, (task) -> new EventLoop(task).start()))
			.succeedsWithin(Duration.ofSeconds(10));
	}

	private static final class EventLoop extends Thread implements ResponseThread {

		private EventLoop(Runnable task) {
			super(task);
		}

	}

}
