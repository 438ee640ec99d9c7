package dev.sm.internal.cache.loading;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import dev.sm.internal.cache.SimulatedTime;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.loading.Waiters.Turn;
import dev.sm.internal.cache.node.PoolTimer;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.storage.Utf8;
import dev.sm.internal.storage.memory.MemoryNodeFactory;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * How long callers wait for the load of another instance, in simulated time.
 */
class BoundedWaitTests {

	private static final Duration DEADLINE = Duration.ofSeconds(9);

	private static final Duration SHORT = Duration.ofMillis(100);

	private static final Loads.Key KEY = new Loads.Key(ByteBuffer.wrap(Utf8.bytes("k")), null);

	private final SimulatedTime time = new SimulatedTime(1, false);

	private final PoolTimer timer = new PoolTimer(() -> 0, this.time::after);

	private final NodeStorage node = new MemoryNodeFactory(() -> TimeUnit.NANOSECONDS.toMillis(this.time.now()))
		.create(new NodeConfig("n1", "memory:", null, null, Duration.ofSeconds(1), null));

	private final Pool pool = LoadWorld.pool(TestPools.memory(1, (pool) -> pool.loadDeadline(DEADLINE)), this.node,
			this.timer);

	private final Loads loads = new Loads(this.pool);

	private final Lease first = lease(new Loads(this.pool).requestTurn(KEY, DEADLINE));

	@AfterEach
	void close() {
		this.timer.close();
	}

	@Test
	void callerStopsWaitingAfterItsMaximumWaitTime() {
		CompletableFuture<Turn> turn = this.loads.requestTurn(KEY, SHORT);
		pass(SHORT.minusMillis(1));
		assertThat(turn).isNotDone();
		pass(Duration.ofMillis(1));
		assertThat(lease(turn)).isNull();
	}

	@Test
	void timedOutCallerKeepsWaitingUntilTheNodeReportsAnotherLoad() {
		Waiter waiter = new Waiter();
		waiter.onTimeout();
		assertThat(waiter.turn()).isNotDone();
		waiter.onOtherLoad("another");
		assertThat(lease(waiter.turn())).isNull();
	}

	@Test
	void callersStopWaitingAfterTwoFailedLoads() {
		List<CompletableFuture<Turn>> turns = Stream.generate(() -> this.loads.requestTurn(KEY, DEADLINE))
			.limit(5)
			.toList();
		pass(SHORT);
		this.first.release();
		pass(SHORT);
		assertThat(turns.subList(1, 5)).noneMatch(CompletableFuture::isDone);
		lease(turns.get(0)).release();
		pass(SHORT);
		assertThat(lease(turns.get(1))).isNotNull();
		assertThat(turns.subList(2, 5)).allMatch((turn) -> lease(turn) == null);
	}

	@Test
	void oneCallerJoinsALoadAtItsDeadlineAndTheOthersKeepWaiting() {
		pass(DEADLINE.minusSeconds(1));
		List<CompletableFuture<Turn>> turns = Stream.generate(() -> this.loads.requestTurn(KEY, DEADLINE))
			.limit(3)
			.toList();
		pass(Duration.ofMillis(999));
		assertThat(turns).noneMatch(CompletableFuture::isDone);
		pass(SHORT);
		assertThat(lease(turns.get(0))).isNotNull();
		pass(Duration.ofSeconds(1));
		assertThat(turns.subList(1, 3)).noneMatch(CompletableFuture::isDone);
	}

	@Test
	void hangingLoaderDoesNotPreventALaterLoadFromStoringItsValue() {
		pass(DEADLINE.multipliedBy(3));
		assertThat(stores(lease(this.loads.requestTurn(KEY, DEADLINE)))).isTrue();
		assertThat(stores(this.first)).isFalse();
	}

	@Test
	void slowLoaderStoresItsValueAlthoughLaterCallersLoadToo() {
		pass(DEADLINE.multipliedBy(3));
		assertThat(lease(this.loads.requestTurn(KEY, DEADLINE))).isNotNull();
		assertThat(stores(this.first)).isTrue();
	}

	@Test
	void evictionCancelsAllLoadsThatShareALease() {
		pass(DEADLINE);
		Lease later = lease(this.loads.requestTurn(KEY, DEADLINE));
		new Evictions(this.pool).await(this.pool.requests().delete("k"));
		assertThat(stores(later)).isFalse();
		assertThat(stores(this.first)).isFalse();
	}

	private void pass(Duration duration) {
		this.time.runUntil(this.time.now() + duration.toNanos());
	}

	private static boolean stores(Lease lease) {
		return lease.store(Utf8.bytes("value"), null).join();
	}

	private static Lease lease(CompletableFuture<Turn> turn) {
		assertThat(turn).isCompleted();
		return ((Turn.Load) turn.join()).lease();
	}

}
