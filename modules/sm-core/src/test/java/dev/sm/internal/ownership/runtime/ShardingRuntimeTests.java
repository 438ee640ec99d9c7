package dev.sm.internal.ownership.runtime;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.DuplicateParticipantException;
import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.runtime.Instances.Instance;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardManagerException;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

@Timeout(60)
class ShardingRuntimeTests {

	private final Instances instances = new Instances();

	@AfterEach
	void close() {
		assertThat(this.instances.journal.violations()).isEmpty();
		this.instances.close();
	}

	@Test
	void oneInstanceHoldsAllShards() {
		Instance one = this.instances.start("p1");
		eventually(() -> this.instances.settled(8));
		assertThat(one.heldIds()).containsExactly("0", "1", "2", "3", "4", "5", "6", "7");
		assertThat(one.manager().assignment().shardsOf("p1")).hasSize(8);
		assertThat(one.manager().describe().controller()).isEqualTo("p1");
	}

	@Test
	void twoInstancesHoldHalfEach() {
		this.instances.start("p1");
		this.instances.start("p2");
		eventually(() -> this.instances.settled(8) && this.instances.counts().equals(List.of(4, 4)));
	}

	@Test
	void threeInstancesHoldFloorOrCeiling() {
		this.instances.start("p1");
		this.instances.start("p2");
		this.instances.start("p3");
		eventually(() -> this.instances.settled(8) && this.instances.counts().equals(List.of(2, 3, 3)));
	}

	@Test
	void allInstancesKnowTheSameOwners() {
		Instance one = this.instances.start("p1");
		Instance two = this.instances.start("p2");
		eventually(() -> this.instances.settled(8) && this.instances.counts().equals(List.of(4, 4)));
		eventually(() -> one.manager().assignment().owners().equals(two.manager().assignment().owners()));
		assertThat(one.manager().assignment().shardsOf("p2")).isEqualTo(two.heldIds());
	}

	@Test
	void joiningInstanceIsPreparedBeforeTheOwnerDrops() {
		this.instances.start("p1");
		eventually(() -> this.instances.settled(8));
		this.instances.journal.clear();
		Instance two = this.instances.start("p2");
		eventually(() -> this.instances.settled(8) && this.instances.counts().equals(List.of(4, 4)));
		assertThat(two.heldIds()).allSatisfy((shard) -> assertHandoff(shard, "p1", "p2"));
	}

	@Test
	void stoppingInstanceHandsOffAllItHolds() {
		Instance one = this.instances.start("p1");
		Instance two = this.instances.start("p2");
		eventually(() -> this.instances.settled(8) && this.instances.counts().equals(List.of(4, 4)));
		Set<String> moved = two.heldIds();
		Map<String, Long> epochs = epochs(two);
		this.instances.journal.clear();
		two.runtime.stop(Duration.ofSeconds(15));
		assertThat(this.instances.journal.of("p2", "drop")).hasSize(4);
		assertThat(two.heldIds()).isEmpty();
		eventually(() -> one.heldIds().size() == 8);
		assertThat(moved).allSatisfy((shard) -> {
			assertHandoff(shard, "p2", "p1");
			assertThat(one.shard(shard).epoch()).isGreaterThan(epochs.get(shard));
		});
	}

	@Test
	void lastInstanceStopsWithinItsBudget() {
		Instance one = this.instances.start("p1");
		eventually(() -> this.instances.settled(8));
		long before = System.nanoTime();
		one.runtime.stop(Duration.ofSeconds(15));
		assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(Duration.ofSeconds(10));
		assertThat(this.instances.journal.of("p1", "drop")).hasSize(8);
	}

	@Test
	void handoffThatUsesUpItsBudgetEndsTheSession() {
		Semaphore dropsMayEnd = new Semaphore(0);
		Instance one = startWithSlowDrops(dropsMayEnd);
		try {
			one.runtime.stop(Duration.ofMillis(500));
			eventually(() -> one.store.openSessions().isEmpty());
		}
		finally {
			dropsMayEnd.release(8);
		}
	}

	@Test
	@Tag("full")
	void slowHandoffLeavesTimeToCloseTheSession() {
		Semaphore dropsMayEnd = new Semaphore(0);
		Instance one = startWithSlowDrops(dropsMayEnd);
		Duration budget = Duration.ofSeconds(6);
		long before = System.nanoTime();
		try {
			one.runtime.stop(budget);
			assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(budget);
			assertThat(one.store.openSessions()).isEmpty();
		}
		finally {
			dropsMayEnd.release(8);
		}
	}

	@Test
	void crashedInstanceIsReplacedWhenItsSessionEnds() {
		Instance one = this.instances.start("p1");
		Instance two = this.instances.withTtl(Duration.ofSeconds(1)).start("p2");
		Map<String, Long> epochs = Instances.eventually().until(() -> epochs(two), (held) -> held.size() == 4);
		two.crash();
		eventually(() -> one.heldIds().size() == 8);
		assertThat(epochs).allSatisfy((shard, epoch) -> assertThat(one.shard(shard).epoch()).isGreaterThan(epoch));
	}

	@Test
	@Tag("full")
	void liveDuplicateIdFailsTheStart() {
		this.instances.withTtl(Duration.ofSeconds(2));
		Instance one = this.instances.start("p1");
		eventually(() -> this.instances.settled(8));
		Instance twin = this.instances.create(this.instances.settings("p1"), ShardCallback.NONE);
		twin.runtime.start(null);
		assertThatExceptionOfType(DuplicateParticipantException.class)
			.isThrownBy(() -> twin.runtime.awaitReady(Duration.ofSeconds(20)))
			.withMessageContaining("'p1'");
		assertThat(one.heldIds()).hasSize(8);
		assertThat(twin.heldIds()).isEmpty();
	}

	@Test
	void lostSessionEndsAllHoldingAndIsReplaced() {
		this.instances.withTtl(Duration.ofSeconds(1));
		Instance one = this.instances.start("p1");
		eventually(() -> this.instances.settled(8));
		String first = one.runtime.status().sessionId();
		Set<Shard> before = Instances.eventually()
			.until(() -> Set.copyOf(one.manager().held()), (held) -> held.size() == 8);
		one.store.cut();
		eventually(() -> !one.runtime.status().valid() && missesTheStore(one));
		eventually(() -> one.manager().held().isEmpty());
		assertThat(before).noneMatch(Shard::held);
		one.store.join();
		eventually(() -> one.heldIds().size() == 8);
		assertThat(one.runtime.status().sessionId()).isNotEqualTo(first);
		assertThat(before).noneMatch(Shard::held);
	}

	@Test
	void instanceWithoutCallbackObserves() {
		this.instances.start("p1");
		Instance observer = this.instances.create(this.instances.settings("observer"), null);
		observer.runtime.start(null);
		observer.runtime.awaitReady(Duration.ofSeconds(20));
		eventually(() -> observer.manager().assignment().shardsOf("p1").size() == 8);
		assertThat(observer.heldIds()).isEmpty();
		assertThat(observer.manager().describe().participants()).extracting("id").containsExactly("p1");
	}

	@Test
	void addressOfTheStartIsRegistered() {
		Instance one = this.instances.create(this.instances.settings("p1"), ShardCallback.NONE);
		one.runtime.start(URI.create("http://127.0.0.1:4711"));
		one.runtime.awaitReady(Duration.ofSeconds(20));
		eventually(() -> one.manager()
			.describe()
			.participants()
			.stream()
			.anyMatch((participant) -> "http://127.0.0.1:4711".equals(participant.address())));
	}

	@Test
	void absentStoreIsNotReadyUntilItIsThere() {
		Instance one = this.instances.create(this.instances.settings("p1"), ShardCallback.NONE);
		one.store.cut();
		one.runtime.start(null);
		eventually(() -> missesTheStore(one));
		assertThatExceptionOfType(ShardManagerException.class)
			.isThrownBy(() -> one.runtime.awaitReady(Duration.ofMillis(300)))
			.withMessageContaining("'p1'")
			.withMessageContaining("the store is away");
		one.store.join();
		one.runtime.awaitReady(Duration.ofSeconds(20));
		eventually(() -> one.heldIds().size() == 8);
	}

	@Test
	@Tag("full")
	void handlerFindsItsShardAmongThoseHeldHoweverManyThereAre() {
		this.instances.with(TestSettings.service(Instances.SERVICE, 3000));
		AtomicReference<ShardManager> manager = new AtomicReference<>();
		Set<String> missing = ConcurrentHashMap.newKeySet();
		Instance one = this.instances.create(this.instances.settings("p1"), new ShardCallback() {

			@Override
			public void add(Shard shard) {
				if (manager.get().held(shard.id()).isEmpty()) {
					missing.add(shard.id());
				}
			}

		});
		manager.set(one.manager());
		one.runtime.start(null);
		eventually(() -> this.instances.settled(3000));
		assertThat(missing).isEmpty();
	}

	@Test
	void handlerThatThrowsOnceIsCalledAgain() {
		AtomicInteger attempts = new AtomicInteger();
		Instance one = this.instances.start("p1", new ShardCallback() {

			@Override
			public void add(Shard shard) {
				if (shard.id().equals("3") && attempts.incrementAndGet() == 1) {
					throw new IllegalStateException("expected by a test");
				}
			}

		});
		eventually(() -> this.instances.settled(8));
		assertThat(one.heldIds()).contains("3");
		assertThat(attempts).hasValue(2);
	}

	@Test
	void shardRestartsFromAnyThread() {
		Instance one = this.instances.start("p1");
		eventually(() -> this.instances.settled(8));
		one.shard("3").restart();
		eventually(() -> this.instances.journal.of("3").size() == 3);
		assertThat(this.instances.journal.of("3")).extracting(Journal.Line::call).containsExactly("add", "drop", "add");
	}

	@Test
	void handlerThatHangsHarmsItsShardOnly() {
		this.instances.with(service(Duration.ofMillis(200), DropTimeoutPolicy.FENCE));
		CountDownLatch interrupted = new CountDownLatch(1);
		Instance one = this.instances.start("p1", new ShardCallback() {

			@Override
			public void add(Shard shard) throws Exception {
				if (shard.id().equals("3")) {
					hang(interrupted);
				}
			}

		});
		eventually(() -> interrupted.getCount() == 0
				&& new ShardLookup(one.runtime).failure(Instances.SERVICE, "3").isPresent());
		eventually(() -> one.heldIds().containsAll(List.of("0", "1", "2", "4", "5", "6", "7")));
	}

	@Test
	void dropThatHangsIsFencedAndHandedOver() {
		this.instances.with(service(Duration.ofMillis(200), DropTimeoutPolicy.FENCE));
		AtomicBoolean hangs = new AtomicBoolean(true);
		Instance one = this.instances.start("p1", new ShardCallback() {

			@Override
			public void drop(Shard shard) {
				while (hangs.get()) {
					Thread.onSpinWait();
				}
			}

		});
		eventually(() -> this.instances.settled(8));
		Shard before = one.shard("3");
		one.manager().update(ShardSpec.builder("3").pin("p2").build());
		Instance two = this.instances.start("p2");
		try {
			eventually(() -> two.heldIds().contains("3"));
			assertThat(before.held()).isFalse();
			assertThat(two.shard("3").epoch()).isGreaterThan(before.epoch());
		}
		finally {
			hangs.set(false);
		}
	}

	@Test
	void dropThatHangsCanGiveUpTheSession() throws Exception {
		this.instances.with(service(Duration.ofMillis(200), DropTimeoutPolicy.EXIT));
		AtomicBoolean hangs = new AtomicBoolean(true);
		Instance one = this.instances.start("p1", new ShardCallback() {

			@Override
			public void drop(Shard shard) {
				while (hangs.get()) {
					Thread.onSpinWait();
				}
			}

		});
		eventually(() -> this.instances.settled(8));
		one.manager().update(ShardSpec.builder("3").pin("p2").build());
		Instance two = this.instances.start("p2");
		try {
			eventually(() -> two.heldIds().size() == 8);
			assertThat(one.runtime.exited().toCompletableFuture().get()).contains("'3'");
			assertThat(one.runtime.status().valid()).isFalse();
			assertThat(one.heldIds()).isEmpty();
		}
		finally {
			hangs.set(false);
		}
	}

	@Test
	void callbackIsRegisteredOnceAndBeforeTheStart() {
		Instance one = this.instances.start("p1");
		assertThatIllegalStateException().isThrownBy(() -> one.runtime.register(Instances.SERVICE, ShardCallback.NONE));
		assertThatIllegalArgumentException().isThrownBy(() -> one.runtime.register("other", ShardCallback.NONE))
			.withMessageContaining("'other'");
	}

	@Test
	void unknownServiceHasNoManager() {
		Instance one = this.instances.start("p1");
		assertThatExceptionOfType(ShardManagerException.class).isThrownBy(() -> one.manager().forService("other"))
			.withMessageContaining("[orders]")
			.satisfies((ex) -> assertThat(ex.getKind()).isEqualTo(ShardManagerException.Kind.NOT_FOUND));
	}

	@Test
	void startsNeitherWhileItRunsNorAfterItsClose() {
		Instance one = this.instances.start("p1");
		assertThatIllegalStateException().isThrownBy(() -> one.runtime.start(null));
		// otherwise a shard may be lost while its handler adds it
		eventually(() -> this.instances.settled(8));
		one.runtime.close();
		one.runtime.close();
		assertThatIllegalStateException().isThrownBy(() -> one.runtime.start(null));
	}

	@Test
	void registrationTellsHowFarTheApplicationHasStarted() {
		Instance one = this.instances.create(this.instances.settings("p1"), ShardCallback.NONE);
		one.runtime.setStartupStage(Offer.Stage.LOADING);
		one.runtime.start(null);
		eventually(() -> this.instances.settled(8));
		assertThat(registeredStage(one)).isEqualTo(Offer.Stage.LOADING);
		one.runtime.markCalling();
		eventually(() -> registeredStage(one) == Offer.Stage.CALLING);
		one.runtime.setStartupStage(Offer.Stage.READY);
		one.runtime.markCalling();
		assertThat(one.runtime.startupStage()).isEqualTo(Offer.Stage.READY);
	}

	private static Offer.Stage registeredStage(Instance instance) {
		String key = ServiceKeys.of("/sm", Instances.SERVICE).participant(instance.settings.participantId());
		return Registration.decode(Futures.join(instance.store.get(key)).value()).offered().stage();
	}

	private Instance startWithSlowDrops(Semaphore dropsMayEnd) {
		Instance instance = this.instances.start("p1", new ShardCallback() {
			@Override
			public void drop(Shard shard) {
				dropsMayEnd.acquireUninterruptibly();
			}
		});
		eventually(() -> this.instances.settled(8));
		return instance;
	}

	private void assertHandoff(String shard, String from, String to) {
		List<String> calls = this.instances.journal.of(shard)
			.stream()
			.map((line) -> line.participant() + " " + line.call())
			.toList();
		assertThat(calls).as("calls for shard %s", shard).containsExactly(to + " prepare", from + " drop", to + " add");
	}

	private static boolean missesTheStore(Instance instance) {
		return String.valueOf(instance.runtime.status().lastError()).contains("the store is away");
	}

	private static Map<String, Long> epochs(Instance instance) {
		return instance.manager().held().stream().collect(Collectors.toMap(Shard::id, Shard::epoch));
	}

	private static ServiceSettings service(Duration handlerTimeout, DropTimeoutPolicy onDropTimeout) {
		return TestSettings.service(Instances.SERVICE, 8, OwnershipMode.EXCLUSIVE, handlerTimeout, onDropTimeout, null,
				0.1, Duration.ZERO, true);
	}

	private static void eventually(java.util.concurrent.Callable<Boolean> condition) {
		Instances.eventually().until(condition);
	}

	private static void hang(CountDownLatch interrupted) throws InterruptedException {
		try {
			new CountDownLatch(1).await();
		}
		finally {
			interrupted.countDown();
		}
	}

}
