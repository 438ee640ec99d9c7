package dev.sm.internal.call;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import dev.sm.call.UnknownShardException;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.internal.ownership.lifecycle.ShutdownPhases;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Service;

import static dev.sm.internal.call.Instances.awaitEven;
import static dev.sm.internal.call.Instances.keyOwnedBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** What becomes of calls while shards move, and owners hang or go. */
@Timeout(90)
@Tag("full")
class CallOutcomeTests {

	private static final List<Class<?>> BEANS = List.of(Work.class, Gate.class);

	private final Instances instances = new Instances();

	@AfterEach
	void stop() {
		Gate.OPEN.forEach(CountDownLatch::countDown);
		this.instances.close();
	}

	@Test
	void aRollingRestartFailsNoCallAndRunsNoneTwice() {
		ConfigurableApplicationContext caller = this.instances.start("web", BEANS, "sm.participant.enabled=false");
		ConfigurableApplicationContext a = this.instances.start("a", BEANS);
		ConfigurableApplicationContext b = this.instances.start("b", BEANS);
		Work work = caller.getBean(Work.class);
		AtomicBoolean running = new AtomicBoolean(true);
		AtomicInteger sent = new AtomicInteger();
		List<CompletableFuture<Void>> clients = IntStream.range(0, 4)
			.mapToObj((client) -> CompletableFuture.runAsync(() -> {
				while (running.get()) {
					int id = sent.incrementAndGet();
					work.onceVia("key" + id, "other" + id, id);
				}
			}, (task) -> new Thread(task).start()))
			.toList();
		awaitEven(a, b);
		a.close();
		ConfigurableApplicationContext c = this.instances.start("c", BEANS);
		b.close();
		awaitEven(c);
		running.set(false);
		clients.forEach(CompletableFuture::join);
		assertThat(Work.RAN).hasSize(sent.get());
	}

	@Test
	void anInstanceThatHasHandedOffItsShardsStillCalls() {
		ConfigurableApplicationContext a = this.instances.start("a",
				List.of(Work.class, Gate.class, LastRequest.class));
		awaitEven(a, this.instances.start("b", BEANS));
		LastRequest request = a.getBean(LastRequest.class);
		a.close();
		assertThat(request.answer).isCompletedWithValue("b");
	}

	@Test
	void theLastInstanceRejectsCallsImmediatelyDuringShutdown() {
		ConfigurableApplicationContext a = this.instances.start("a",
				List.of(Work.class, Gate.class, LastRequest.class));
		LastRequest request = a.getBean(LastRequest.class);
		a.close();
		assertThatException().isThrownBy(request.answer::join)
			.withCauseInstanceOf(OwnerUnavailableException.class)
			.withMessageContaining("no other one takes over");
	}

	@Test
	void aHandoffDoesNotWaitForEverAndTheLateCallHasNoOutcome() {
		ConfigurableApplicationContext a = this.instances.start("a", BEANS);
		ConfigurableApplicationContext b = this.instances.start("b", BEANS, "sm.shards.handler-timeout=1s");
		awaitEven(a, b);
		CompletableFuture<String> running = enter(a, b, keyOwnedBy(b));
		a.getBean(ShardManager.class).drain("b");
		awaitEven(a);
		b.getBean(Gate.class).open.countDown();
		assertThatException().isThrownBy(running::join).withCauseInstanceOf(OutcomeUnknownException.class);
	}

	@Test
	void whenAnOwnersSessionEndsOnlyAnIdempotentCallIsRepeated() {
		ConfigurableApplicationContext a = this.instances.start("a", BEANS);
		ConfigurableApplicationContext b = this.instances.start("b", BEANS);
		awaitEven(a, b);
		a.getBean(Gate.class).open.countDown();
		String key = keyOwnedBy(b);
		CompletableFuture<String> once = enter(a, b, key);
		CompletableFuture<String> repeatable = a.getBean(Work.class).passIdempotent(key);
		await().until(() -> b.getBean(Gate.class).entered.get() == 2);
		b.getBean(ShardingRuntime.class).close();
		assertThatException().isThrownBy(once::join).withCauseInstanceOf(OutcomeUnknownException.class);
		assertThat(repeatable.join()).isEqualTo("a");
		assertThat(a.getBean(Gate.class).entered).hasValue(1);
	}

	@Test
	void aStreamEndsWhenItsShardMovesAndARetryFollowsIt() {
		ConfigurableApplicationContext a = this.instances.start("a", BEANS);
		ConfigurableApplicationContext b = this.instances.start("b", BEANS);
		awaitEven(a, b);
		List<Object> seen = new CopyOnWriteArrayList<>();
		Disposable stream = a.getBean(Work.class)
			.watch(keyOwnedBy(b))
			.doOnError((ex) -> seen.add(ex.getClass()))
			.retry()
			.subscribe(seen::add);
		await().until(() -> seen.size() == 1);
		b.close();
		await().untilAsserted(() -> assertThat(seen).containsExactly("b", OwnerUnavailableException.class, "a"));
		stream.dispose();
	}

	@Test
	void namedShardsAreReachedByTheirIdsFromJobsAndHandlersToo() {
		ConfigurableApplicationContext a = this.instances.start("a", List.of(Devices.class, Readings.class));
		ConfigurableApplicationContext b = this.instances.start("b", List.of(Devices.class, Readings.class));
		assertThat(b.getBean(Readings.class).thread("room/1", null)).startsWith("room/1 on sm-call");
		assertThatExceptionOfType(UnknownShardException.class)
			.isThrownBy(() -> b.getBean(Readings.class).thread("attic", null));
		a.getBean(ShardManager.class).forService("devices").add(ShardSpec.of("attic"));
		assertThat(b.getBean(Readings.class).thread("attic", null)).startsWith("attic");
		await().until(() -> Devices.SEEN.containsAll(List.of("add", "job")));
	}

	/** Begins a call, and waits until it is inside its method. */
	private static CompletableFuture<String> enter(ConfigurableApplicationContext caller,
			ConfigurableApplicationContext owner, String key) {
		CompletableFuture<String> call = caller.getBean(Work.class).pass(key);
		await().until(() -> owner.getBean(Gate.class).entered.get() == 1);
		return call;
	}

	static class Gate {

		static final List<CountDownLatch> OPEN = new CopyOnWriteArrayList<>();

		final CountDownLatch open = new CountDownLatch(1);

		final AtomicInteger entered = new AtomicInteger();

		Gate() {
			OPEN.add(this.open);
		}

	}

	@Service("work")
	static class Work {

		static final Set<Integer> RAN = ConcurrentHashMap.newKeySet();

		private final String instance;

		private final Gate gate;

		private final ObjectProvider<Work> self;

		Work(Environment environment, Gate gate, ObjectProvider<Work> self) {
			this.instance = environment.getProperty("sm.participant.id");
			this.gate = gate;
			this.self = self;
		}

		String where(@ShardKey String key) {
			return this.instance;
		}

		void onceVia(@ShardKey String key, String other, int id) {
			this.self.getObject().once(other, id);
		}

		void once(@ShardKey String key, int id) {
			assertThat(RAN.add(id)).as("first run of %d", id).isTrue();
		}

		CompletableFuture<String> pass(@ShardKey String key) {
			this.gate.entered.incrementAndGet();
			try {
				this.gate.open.await();
				return CompletableFuture.completedFuture(this.instance);
			}
			catch (InterruptedException ex) {
				return CompletableFuture.failedFuture(ex);
			}
		}

		CompletableFuture<String> passIdempotent(@ShardKey(idempotent = true) String key) {
			return pass(key);
		}

		Flux<String> watch(@ShardKey String key) {
			return Flux.just(this.instance).concatWith(Flux.never());
		}

	}

	/** Calls in the phase in which a web server finishes its requests. */
	static class LastRequest implements SmartLifecycle {

		final CompletableFuture<String> answer = new CompletableFuture<>();

		private final Work work;

		LastRequest(Work work) {
			this.work = work;
		}

		@Override
		public void start() {
		}

		@Override
		public void stop() {
			this.answer.completeAsync(() -> this.work.where("key"), Runnable::run);
		}

		@Override
		public boolean isRunning() {
			return !this.answer.isDone();
		}

		@Override
		public int getPhase() {
			return ShutdownPhases.OWNERSHIP - 512;
		}

	}

	@ShardHandler("devices")
	static class Devices {

		static final Set<String> SEEN = ConcurrentHashMap.newKeySet();

		private final Readings readings;

		Devices(Readings readings) {
			this.readings = readings;
		}

		@ShardIds
		List<String> ids() {
			return List.of("room/1", "room/2");
		}

		@OnShardAdd
		void add(String id) {
			noteIfJoined("add", id);
		}

		@ShardScheduled(fixedDelay = 50)
		void poll(String id) {
			noteIfJoined("job", id);
		}

		private void noteIfJoined(String place, String id) {
			if (this.readings.thread(id, null).equals(id + " on " + Thread.currentThread().getName())) {
				SEEN.add(place);
			}
		}

	}

	@Service("readings")
	static class Readings {

		String thread(@ShardKey(service = "devices") String id, Shard shard) {
			return shard.id() + " on " + Thread.currentThread().getName();
		}

	}

}
