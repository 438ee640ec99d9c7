package dev.sm.internal.state.live;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.keyed.RunningClose;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.OpenResults.OpenResult;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.StateRuntime;
import dev.sm.internal.state.table.InMemoryStateTable;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

/** Live objects of one instance, whose time and shard the test controls. */
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
class LiveObjectsTests {

	private static final Duration IDLE = Duration.ofMinutes(1);

	private final Owner owner = new Owner(null, new InMemoryStateTable(), 1, 1 << 20);

	private final KeyedState<Integer> scores = this.owner.writeBehind("scores", Integer.class);

	private final KeyedObjects<Game> games = this.owner.live("games", Game::new, IDLE);

	private final List<String> closed = new CopyOnWriteArrayList<>();

	private final CompletableFuture<Boolean> gate = new CompletableFuture<>();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private volatile Consumer<Game> onClose = (game) -> {
	};

	@AfterEach
	void endThreads() {
		this.gate.complete(true);
		this.threads.shutdownNow();
	}

	@Test
	void anActionWaitsForTheOneBeforeItWhichIsNotIdle() throws Exception {
		CountDownLatch begun = new CountDownLatch(1);
		this.threads.execute(() -> this.games.invoke("a", (game) -> {
			begun.countDown();
			this.gate.join();
			return ++game.score;
		}));
		begun.await();
		Future<Integer> second = playAndBlock("a");
		pass(IDLE);
		assertThat(play("b")).isOne();
		this.gate.complete(true);
		assertThat(second.get()).isEqualTo(2);
	}

	@Test
	void theIdleTimeCountsFromTheLastAction() {
		play("a");
		pass(IDLE.minusSeconds(1));
		play("a");
		pass(IDLE.minusSeconds(1));
		assertThat(this.owner.runtime.liveObjectCount()).isOne();
		pass(Duration.ofSeconds(1));
		assertThat(this.closed).containsExactly("a");
		assertThat(this.owner.runtime.liveObjectCount()).isZero();
		assertThat(play("a")).isOne();
	}

	@Test
	void theIdleTimeCountsFromTheEndOfTheLastStream() {
		OpenResult stream = this.owner.shard.openResults().open("a");
		play("a");
		pass(IDLE);
		this.owner.advance(IDLE);
		stream.close();
		pass(Duration.ZERO);
		assertThat(this.closed).isEmpty();
		pass(IDLE);
		assertThat(this.closed).containsExactly("a");
	}

	@Test
	void aDropClosesBeforeTheLastFlushAndRefusesFurtherUse() throws Exception {
		this.onClose = (game) -> this.owner.states.writeBehind("scores", Integer.class)
			.update(game.key, (old) -> game.score);
		play("a");
		this.owner.on(Event.DROP);
		assertThat(this.scores.scan()).containsExactly(Map.entry("a", 1));
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> play("b"));
	}

	@Test
	void aShardThatWasLostReturnsWithoutItsObjects() {
		play("a");
		this.owner.shard.lose();
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> play("a"));
		this.owner.shard = new LosableShard("0", 2);
		assertThat(play("a")).isOne();
		pass(Duration.ZERO);
		assertThat(this.closed).containsExactly("a");
	}

	@Test
	void aDropClosesAfterTheRunningActionAndRefusesTheWaitingOne() {
		List<Future<?>> playAndDrop = this.games.invoke("a", (game) -> {
			Future<?> play = playAndBlock("a");
			Future<?> drop = startDrop();
			assertThat(this.closed).isEmpty();
			return List.of(play, drop);
		});
		assertThat(playAndDrop.get(0)).failsWithin(OtherThread.TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(ShardNotHeldException.class);
		assertThat(playAndDrop.get(1)).succeedsWithin(OtherThread.TIMEOUT);
		assertThat(this.closed).containsExactly("a");
	}

	@Test
	void aWaitingActionDoesNotRunOnceTheShardIsLost() {
		Future<Integer> waiting = this.games.invoke("a", (game) -> {
			Future<Integer> next = playAndBlock("a");
			this.owner.shard.lose();
			return next;
		});
		assertThat(waiting).failsWithin(OtherThread.TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(ShardNotHeldException.class);
	}

	@Test
	void anObjectWhoseShardIsLostDuringItsFactoryIsClosedWithoutAnAction() {
		KeyedObjects<Game> slow = this.owner.live("slow", (key) -> {
			this.owner.shard.lose();
			return new Game(key);
		}, IDLE);
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> slow.invoke("a", Object::toString));
		pass(Duration.ZERO);
		assertThat(this.closed).containsExactly("a");
	}

	@Test
	void aShardThatReturnsMakesNoObjectWhileTheFormerOneCloses() {
		this.onClose = (game) -> this.gate.join();
		play("a");
		Future<?> drop = startDrop();
		OtherThread.waitUntil(() -> this.gate.getNumberOfDependents() > 0);
		this.owner.shard = new LosableShard("0", 2);
		Future<Integer> next = playAndBlock("a");
		this.gate.complete(true);
		assertThat(next).succeedsWithin(OtherThread.TIMEOUT).isEqualTo(1);
		assertThat(drop).succeedsWithin(OtherThread.TIMEOUT);
	}

	@Test
	void closesThatHangTakeABoundedNumberOfThreadsAndDelayNoOtherName() {
		Set<Thread> closers = ConcurrentHashMap.newKeySet();
		this.onClose = (game) -> {
			closers.add(Thread.currentThread());
			this.gate.join();
		};
		IntStream.range(0, 200).forEach((key) -> play("hangs" + key));
		this.owner.<AutoCloseable>live("lobbies", (key) -> () -> this.closed.add(key), IDLE)
			.invoke("lobby", Object::hashCode);
		Future<?> drop = startDrop();
		OtherThread.waitUntil(() -> this.closed.contains("lobby") && closers.size() >= CloseTasks.THREADS_PER_NAME);
		this.gate.complete(true);
		assertThat(drop).succeedsWithin(OtherThread.TIMEOUT);
		assertThat(this.closed).hasSize(201);
		assertThat(closers).hasSize(CloseTasks.THREADS_PER_NAME);
	}

	@Test
	void aDropWaitsForASlowClose(CapturedOutput log) {
		this.onClose = (game) -> this.gate.join();
		play("a");
		Future<?> drop = startDrop();
		assertThatExceptionOfType(TimeoutException.class).isThrownBy(() -> drop.get(2500, TimeUnit.MILLISECONDS));
		this.gate.complete(true);
		assertThat(drop).succeedsWithin(OtherThread.TIMEOUT);
		assertThat(log).doesNotContain("were not closed");
	}

	@Test
	void aCloseCannotCallKeyedMethodsWhateverItsCause() throws Exception {
		List<String> rejected = new CopyOnWriteArrayList<>();
		this.onClose = (game) -> {
			assertThatIllegalStateException().isThrownBy(() -> RunningClose.rejectCallInsideClose("Players.tell"))
				.withMessageContaining("'games'");
			rejected.add(game.key);
		};
		play("idle");
		pass(IDLE);
		play("discarded");
		this.owner.runtime.reload("orders", "scores");
		play("dropped");
		this.owner.on(Event.DROP);
		assertThat(rejected).containsExactlyInAnyOrder("idle", "discarded", "dropped");
	}

	@Test
	void aDropGivesUpWithinTheHandlersTimeoutAndTheCloseGoesOn(CapturedOutput log) throws Exception {
		this.owner.handlerTimeout = Duration.ofMillis(10);
		this.onClose = (game) -> this.gate.join();
		play("a");
		play("b");
		this.scores.update("c", (none) -> 1);
		this.owner.on(Event.DROP);
		assertThat(log).contains("2 live objects of [games] were not closed");
		assertThat(this.scores.scan()).containsExactly(Map.entry("c", 1));
		this.gate.complete(true);
		OtherThread.waitUntil(() -> this.closed.size() == 2);
	}

	@Test
	void aStopThatRunsOutOfTimeCountsTheObjectsOfAllDropsInOneError(CapturedOutput log) {
		this.onClose = (game) -> this.gate.join();
		play("a");
		startDrop();
		this.owner.shard = new LosableShard("0", 2);
		play("b");
		play("c");
		startDrop();
		this.owner.runtime.reportUnclosedObjects();
		assertThat(log.getAll()).containsOnlyOnce("were not closed").contains("3 live objects of [games]");
	}

	@Test
	void aShardOfAServiceWithoutStatesIsDroppedWithoutItsSettings() {
		StateRuntime runtime = new StateRuntime(new StateRuntime.Settings(Map.of(), (service) -> {
			throw new IllegalArgumentException("unknown service " + service);
		}, 0, Owner.FLUSH_INTERVAL, Owner.RETENTION), this.owner.scheduler);
		assertThatNoException()
			.isThrownBy(() -> runtime.intercept(Event.DROP, this.owner.shard, () -> this.closed.add("job")));
		assertThat(this.closed).containsExactly("job");
	}

	@Test
	void aShardThatIsAddedAgainAfterAFailedAddHasObjects() throws Exception {
		this.owner.on(Event.DROP);
		this.owner.on(Event.ADD);
		assertThat(play("a")).isOne();
	}

	@Test
	void aStreamOfADiscardedObjectIsCutOffAndDoesNotReachTheNextOne() {
		play("a");
		OpenResult stream = this.owner.shard.openResults().open("a");
		this.owner.runtime.reload("orders", "scores");
		assertThat(stream.cutOff()).isDone();
		stream.close();
		stream.runFor(this.owner.shard, () -> play("a"));
		assertThat(play("a")).isOne();
	}

	@Test
	void aRepairWaitsForTheRunningActionAndDiscardsItsObject() {
		Future<?> repair = this.games.invoke("a", (game) -> {
			game.score++;
			return OtherThread.startWaiting(() -> repairMissingScore("a", 7));
		});
		assertThat(repair).succeedsWithin(OtherThread.TIMEOUT).isEqualTo(7);
		assertThat(play("a")).isOne();
	}

	@Test
	void aRepairOfAValueThatHasChangedSinceIsRefusedAndKeepsTheObject() {
		play("a");
		this.scores.update("a", (none) -> 1);
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(() -> repairMissingScore("a", 7));
		assertThat(play("a")).isEqualTo(2);
	}

	@Test
	void closesThatHangOrThrowHarmOnlyTheirKeys(CapturedOutput log) throws Exception {
		this.onClose = (game) -> {
			if (game.key.startsWith("hangs")) {
				this.gate.join();
			}
			Assert.state(!game.key.equals("secret"), "broken");
		};
		IntStream.range(0, 50).forEach((i) -> play("hangs" + i));
		play("secret");
		play("works");
		startDrop();
		OtherThread.waitUntil(() -> this.owner.runtime.liveObjectCount() == 50);
		assertThat(this.closed).containsExactly("works");
		assertThat(log).contains("broken").doesNotContain("secret");
		this.owner.shard = new LosableShard("0", 2);
		assertThat(play("secret")).isOne();
		Future<Integer> next = playAndBlock("hangs0");
		this.gate.complete(true);
		assertThat(next.get()).isOne();
	}

	@Test
	void aFactoryThatThrowsIsTriedAgain() {
		AtomicInteger divisor = new AtomicInteger();
		KeyedObjects<Integer> numbers = this.owner.live("numbers", (key) -> 6 / divisor.getAndIncrement(), IDLE);
		assertThatExceptionOfType(ArithmeticException.class).isThrownBy(() -> numbers.invoke("a", Object::toString));
		assertThat(numbers.invoke("a", Object::toString)).isEqualTo("6");
		assertThat(this.owner.runtime.liveObjectCount()).isOne();
	}

	@Test
	void anActionMayInvokeItsObjectButItsCloseMayNot(CapturedOutput log) {
		assertThat(this.games.<Integer>invoke("a", (game) -> play("a") + play("a"))).isEqualTo(3);
		this.onClose = (game) -> play("a");
		pass(IDLE);
		assertThat(log).contains("was invoked by its own factory or close()");
	}

	@Test
	void misuseIsRefused() {
		assertThatIllegalStateException().isThrownBy(() -> this.scores.update("a", (old) -> play("a")))
			.withMessageContaining("inside a change");
		assertThatIllegalStateException()
			.isThrownBy(() -> this.owner.states.live("other", Game::new, IDLE).invoke("a", Object::toString))
			.withMessageContaining("A live object of 'other' was used on a thread that runs for no shard");
		assertThatIllegalArgumentException().isThrownBy(() -> this.owner.live("games", String::trim, IDLE))
			.withMessageContaining("declared twice");
		assertThatIllegalArgumentException().isThrownBy(() -> this.owner.live("brief", Game::new, Duration.ZERO));
	}

	@Test
	void aLargeValueWarnsOnceWithoutItsKey(CapturedOutput log) {
		KeyedState<String> notes = this.owner.durable("notes", String.class);
		notes.update("secret", (none) -> "x".repeat(60_000));
		assertThat(log).doesNotContain("grown large");
		notes.update("secret", (old) -> old + old);
		notes.update("secret", (old) -> old + old);
		assertThat(log.getAll()).containsOnlyOnce("'notes' has grown large").doesNotContain("secret");
	}

	@Test
	@Tag("nightly")
	void aMillionKeysLeaveNothingBehind() {
		AtomicInteger closes = new AtomicInteger();
		KeyedObjects<AutoCloseable> objects = this.owner.live("many", (key) -> closes::incrementAndGet, IDLE);
		long before = usedHeap();
		IntStream.range(0, 1_000_000).forEach((key) -> objects.invoke("key" + key, Object::hashCode));
		long peak = usedHeap();
		pass(IDLE);
		await().atMost(Duration.ofMinutes(1)).until(() -> this.owner.runtime.liveObjectCount() == 0);
		assertThat(closes).hasValue(1_000_000);
		long after = usedHeap();
		System.out.printf("Heap in kB: %d before, %d with a million objects, %d after%n", before >> 10, peak >> 10,
				after >> 10);
		assertThat(after - before).isLessThan(2_000_000);
	}

	/** The serial collector leaves some garbage in place, except in every fourth run. */
	private static long usedHeap() {
		long least = Long.MAX_VALUE;
		for (int i = 0; i < 4; i++) {
			ManagementFactory.getMemoryMXBean().gc();
			least = Math.min(least, ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
		}
		return least;
	}

	private int play(String key) {
		return this.games.invoke(key, (game) -> ++game.score);
	}

	/** Plays on another thread, and returns when that waits for the object. */
	private Future<Integer> playAndBlock(String key) {
		return OtherThread.startWaiting(() -> play(key));
	}

	/** Drops the shard on another thread, and returns when that waits for a close. */
	private Future<?> startDrop() {
		return OtherThread.startWaiting(() -> {
			this.owner.on(Event.DROP);
			return null;
		});
	}

	/** Sets a score as an operator does who has seen none, and reads it back. */
	private Integer repairMissingScore(String key, int score) {
		return CurrentShard.runFor(this.owner.shard, () -> {
			this.owner.runtime.repair("orders", "scores", key, Integer.toString(score), 0L);
			return this.scores.get(key);
		});
	}

	private void pass(Duration time) {
		this.owner.advance(time);
		this.owner.runPeriodicTasks();
	}

	private final class Game implements AutoCloseable {

		private final String key;

		private int score;

		Game(String key) {
			this.key = key;
		}

		@Override
		public void close() {
			LiveObjectsTests.this.onClose.accept(this);
			LiveObjectsTests.this.closed.add(this.key);
		}

	}

}
