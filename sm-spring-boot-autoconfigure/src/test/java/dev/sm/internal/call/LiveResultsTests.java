package dev.sm.internal.call;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.Permits.Permit;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedStates;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import reactor.core.publisher.Mono;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.stereotype.Service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

/**
 * Tests streams and futures that a live object keeps open for a caller on another
 * instance.
 * <p>
 * All tests share three applications, because starting them for each test would be slow:
 * the participants "a" and "b", and the caller "web", which owns no shards. To stay
 * independent, each test uses its own key, checks only the events of that key, and looks
 * up the key's current owner. With {@code sm.calls.concurrency=4}, the caller has one
 * permit for each key.
 */
@Timeout(90)
@ExtendWith(OutputCaptureExtension.class)
@Tag("full")
class LiveResultsTests {

	private static final Duration SOON = Duration.ofSeconds(8);

	private static final List<Class<?>> BEANS = List.of(Rooms.class);

	private static final Instances instances = new Instances();

	private static final List<String> events = new CopyOnWriteArrayList<>();

	private static final AtomicInteger keys = new AtomicInteger();

	private static ConfigurableApplicationContext a;

	private static ConfigurableApplicationContext b;

	private static Rooms rooms;

	private final String key = "room" + keys.incrementAndGet();

	private final String shardId = ManagedShard.idFor(this.key, Instances.SHARDS);

	@BeforeAll
	static void start() {
		a = instances.start("a", BEANS, "sm.calls.concurrency=4");
		b = instances.start("b", BEANS, "sm.calls.concurrency=4");
		Instances.awaitEven(a, b);
		pinShards(a, "a");
		pinShards(b, "b");
		rooms = instances.start("web", BEANS, "sm.calls.concurrency=4", "sm.participant.enabled=false")
			.getBean(Rooms.class);
	}

	/**
	 * Pins the shards of an instance to that instance. Otherwise, when one test moves a
	 * shard, the balancer could move the shard of another test to compensate.
	 */
	private static void pinShards(ConfigurableApplicationContext instance, String id) {
		ShardManager manager = instance.getBean(ShardManager.class);
		manager.held().forEach((shard) -> manager.move(shard.id(), id));
	}

	@AfterAll
	static void stop() {
		instances.close();
	}

	@Test
	void handoffLetsPendingFutureCompleteAndDefersNewFuturesToTheNextOwner() {
		CompletableFuture<String> first = ask();
		ManagedShard former = beginHandoff();
		// The former owner rejects this call, so it waits for the next owner. Meanwhile
		// it must release the key's only permit, or the call of answer() would be
		// blocked.
		CompletableFuture<String> second = rooms.ask(this.key);
		assertThat(rooms.answer(this.key, "one").block()).isEqualTo(1);
		assertThat(first).succeedsWithin(SOON).isEqualTo("one");
		await().until(() -> rooms.questions(this.key) == 1);
		assertThat(former.isValid()).isFalse();
		rooms.answer(this.key, "two").block();
		assertThat(second).succeedsWithin(SOON).isEqualTo("two");
	}

	@Test
	void openStreamKeepsItsObjectAliveAndCancellationCallbacksCanInvokeIt() {
		Disposable stream = rooms.join(this.key).subscribe();
		await().until(() -> events().contains("joined"));
		awaitSweep();
		stream.dispose();
		await().untilAsserted(() -> assertThat(events()).containsExactly("joined", "left", "finally", "closed"));
	}

	@Test
	void handoffFailsStreamsBeforeClosingTheObjectWithoutLoggingShardNotHeld(CapturedOutput log) {
		CompletableFuture<?> stream = rooms.join(this.key).then().toFuture();
		await().until(() -> events().contains("joined"));
		ManagedShard former = beginHandoff();
		assertThatException().isThrownBy(stream::join).withCauseInstanceOf(OwnerUnavailableException.class);
		await().until(() -> !former.isValid());
		assertThat(events()).containsExactly("joined", "closed");
		assertThat(log).doesNotContain("ShardNotHeldException");
	}

	@Test
	void abortedStreamAndFutureFailAndStreamCallbacksCannotInvokeTheObject() {
		CompletableFuture<?> stream = rooms.join(this.key).then().toFuture();
		await().until(() -> events().contains("joined"));
		CompletableFuture<String> asked = ask();
		assertThat(shard().openResults().cutOff(this.key)).succeedsWithin(SOON);
		assertThatException().isThrownBy(stream::join).withCauseInstanceOf(OwnerUnavailableException.class);
		assertThatException().isThrownBy(asked::join).withCauseInstanceOf(OutcomeUnknownException.class);
		assertThat(events()).doesNotContain("left", "finally");
	}

	@Test
	void streamOfADirectCallKeepsItsObjectAliveAndFailsOnHandoff() {
		ManagedShard shard = shard();
		Rooms local = (a.getBean(ShardRouter.class).isOwner(this.key) ? a : b).getBean(Rooms.class);
		CompletableFuture<?> stream = CurrentShard.runFor(shard, () -> local.watch(this.key).then().toFuture());
		awaitSweep();
		assertThat(events()).isEmpty();
		beginHandoff();
		assertThatException().isThrownBy(stream::join).withCauseInstanceOf(OwnerUnavailableException.class);
	}

	private CompletableFuture<String> ask() {
		CompletableFuture<String> asked = rooms.ask(this.key);
		// The key has only one permit, which ask() releases once its future is pending on
		// the owner. When this second call returns, ask() has therefore run.
		assertThat(rooms.questions(this.key)).isPositive();
		return asked;
	}

	/**
	 * Waits until the check for idle objects has run. It creates an object for another
	 * key of the same shard, and waits until that object is closed as idle. The test's
	 * object is older, so it would have been closed too if it counted as idle.
	 */
	private void awaitSweep() {
		String other = Stream.generate(() -> "other" + keys.incrementAndGet())
			.filter(shard()::contains)
			.findFirst()
			.orElseThrow();
		rooms.questions(other);
		await().until(() -> events.contains(other + " closed"));
	}

	private ManagedShard shard() {
		return ManagedShard.of(
				await()
					.until(() -> a.getBean(ShardManager.class)
						.held(this.shardId)
						.or(() -> b.getBean(ShardManager.class).held(this.shardId)), Optional::isPresent)
					.orElseThrow());
	}

	private ManagedShard beginHandoff() {
		ManagedShard shard = shard();
		ShardManager manager = a.getBean(ShardManager.class);
		manager.move(this.shardId, manager.held(this.shardId).isPresent() ? "b" : "a");
		await().until(() -> {
			try (Permit permit = shard.calls().tryAcquire(false)) {
				return permit == null;
			}
		});
		return shard;
	}

	private List<String> events() {
		return events.stream()
			.filter((each) -> each.startsWith(this.key + " "))
			.map((each) -> each.substring(this.key.length() + 1))
			.toList();
	}

	record Room(String key, List<CompletableFuture<String>> questions,
			List<FluxSink<String>> sinks) implements AutoCloseable {

		boolean note(String event) {
			return events.add(this.key + " " + event);
		}

		@Override
		public void close() {
			this.sinks.forEach(FluxSink::complete);
			note("closed");
		}

	}

	@Service("rooms")
	static class Rooms {

		private final KeyedObjects<Room> live;

		Rooms(KeyedStates states) {
			this.live = states.live("rooms", (key) -> new Room(key, new ArrayList<>(), new ArrayList<>()),
					Duration.ofMillis(100));
		}

		CompletableFuture<String> ask(@ShardKey String key) {
			CompletableFuture<String> answer = new CompletableFuture<>();
			this.live.invoke(key, (room) -> room.questions().add(answer));
			return answer;
		}

		int questions(@ShardKey String key) {
			return this.live.invoke(key, (room) -> room.questions().size());
		}

		Mono<Long> answer(@ShardKey String key, String text) {
			return Mono.just(this.live.invoke(key,
					(room) -> room.questions().stream().filter((each) -> each.complete(text)).count()));
		}

		Flux<String> watch(@ShardKey(idempotent = true) String key) {
			return Flux.create((sink) -> this.live.invoke(key, (room) -> room.sinks().add(sink)));
		}

		Flux<String> join(@ShardKey(idempotent = true) String key) {
			return Flux.<String>create((sink) -> this.live.invoke(key, (room) -> {
				room.sinks().add(sink.onDispose(() -> this.live.invoke(key, (same) -> same.note("left"))));
				return room.note("joined");
			})).doFinally((signal) -> {
				try {
					this.live.invoke(key, (room) -> room.note("finally"));
				}
				catch (ShardNotHeldException ex) {
					// Ignored, as the reference documentation advises. Reactor would
					// otherwise log the exception.
				}
			});
		}

	}

}
