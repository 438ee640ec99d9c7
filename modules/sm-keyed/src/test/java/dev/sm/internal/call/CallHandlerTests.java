package dev.sm.internal.call;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.keyed.LockWait;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.Offer.Stage;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;
import dev.sm.internal.peer.Request;
import io.micrometer.observation.Observation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.context.i18n.LocaleContextHolder;

import static dev.sm.internal.call.TestOwner.KEY;
import static dev.sm.internal.call.TestOwner.OTHER_KEY;
import static dev.sm.internal.call.TestOwner.TIMEOUT;
import static dev.sm.internal.call.TestOwner.runUntilItWaits;
import static org.assertj.core.api.Assertions.assertThat;

/** When an owner runs a keyed method, and what it tells the caller. */
@Timeout(60)
class CallHandlerTests {

	private static final Duration SHORT_TIMEOUT = Duration.ofMillis(2);

	private static final Map<String, String> NESTED = Map.of(CallHandler.DEPTH_HEADER, "1");

	private final CompletableFuture<Boolean> released = new CompletableFuture<>();

	private TestOwner owner = new TestOwner();

	@AfterEach
	void releaseBlockedCalls() {
		this.released.complete(true);
	}

	@Test
	void callForAShardOfAnotherInstanceDoesNotRun() {
		assertNotRun(this.owner.call("run", "bob", Map.of()), Outcome.NOT_HERE);
	}

	@Test
	void callForALostShardDoesNotRun() {
		this.owner.shard.lose();
		assertNotRun(this.owner.call("run"), Outcome.NOT_HERE);
	}

	@Test
	void callDoesNotRunIfItsKeyMovesToAnotherShardWhileItArrives() {
		Iterator<String> shards = List.of("a", "b").iterator();
		this.owner.bean.shardOfKey = (key) -> shards.next();
		assertNotRun(this.owner.call("run"), Outcome.NOT_HERE);
	}

	@Test
	void shardAcceptsCallsOnlyAfterItsAddCallbackHasSucceeded() {
		CompletableFuture<Boolean> added = new CompletableFuture<>();
		LosableShard adding = new LosableShard(KeyedBean.SERVICE, "b", 1).addedWhen(added);
		TestOwner.announce(this.owner.shards, Event.ADD, adding);
		assertNotRun(this.owner.call("run", "bob", Map.of()), Outcome.NOT_HERE);
		added.complete(true);
		assertThat(this.owner.call("run", "bob", Map.of()).outcome()).isEqualTo(Outcome.RETURNED);
	}

	@Test
	void resultIsWithheldIfTheShardIsLostDuringTheCall() {
		assertThat(this.owner.run(this.owner.shard::lose).outcome()).isEqualTo(Outcome.UNKNOWN);
	}

	@ParameterizedTest
	@CsvSource({ "LOADING, false, NOT_HERE", "LOADING, true, NOT_HERE", "CALLING, false, NOT_HERE",
			"CALLING, true, RETURNED" })
	void startingOwnerAcceptsOnlyStartingCallersAndOnlyAfterItsOwnFirstCall(Stage stage, boolean callerStarts,
			Outcome expected) {
		this.owner.stage = stage;
		Map<String, String> headers = callerStarts ? Map.of(Startup.HEADER, "true") : Map.of();
		assertThat(this.owner.call("run", KEY, headers).outcome()).isEqualTo(expected);
	}

	@Test
	void callOfAnUnknownMethodIsRejected() {
		assertNotRun(this.owner.send(new Request("shop.added(key)", Map.of(), new byte[0])), Outcome.REFUSED);
	}

	@Test
	void callWithUnreadableArgumentsIsRejected() {
		assertNotRun(this.owner.send(new Request("shop.run(key)", Map.of(), new byte[0])), Outcome.REFUSED);
	}

	@Test
	void unexpectedFailureAtTheOwnerLeavesTheOutcomeUnknown() {
		onObservationStop((context) -> {
			throw new IllegalStateException("the tracer is broken");
		});
		assertThat(this.owner.call("run").outcome()).isEqualTo(Outcome.UNKNOWN);
	}

	@Test
	void methodThatHasBegunIsNeverReportedAsNotExecuted() {
		Reply reply = this.owner.run(() -> {
			throw new OwnerUnavailableException("a nested call was not executed");
		});
		assertThat(reply.outcome()).isEqualTo(Outcome.UNKNOWN);
	}

	@Test
	void unserializableResultIsReportedAsAnException() {
		Reply reply = this.owner.call("cycle");
		assertThat(reply.outcome()).isEqualTo(Outcome.THREW);
		assertThat(this.owner.exceptions.read(reply.body())).hasMessageContaining("has run");
	}

	@Test
	void handoffWaitsForARunningCallAndRejectsNewCalls() throws Exception {
		Future<Reply> running = startBlocked("run");
		Future<?> drop = startDrop();
		assertThat(this.owner.call("run").outcome()).isEqualTo(Outcome.NOT_HERE);
		assertThat(drop).isNotDone();
		releaseBlockedCalls();
		assertThat(running.get().outcome()).isEqualTo(Outcome.RETURNED);
		assertThat(drop).succeedsWithin(TIMEOUT.dividedBy(2));
		assertThat(this.owner.shards.find(KeyedBean.SERVICE, "a")).isNull();
	}

	/** Two leaving shards whose methods call each other would otherwise deadlock. */
	@Test
	void handoffAdmitsNestedCallsWhileItWaits() {
		startBlocked("run");
		startDrop();
		assertThat(this.owner.call("run", KEY, NESTED).outcome()).isEqualTo(Outcome.RETURNED);
	}

	@Test
	void handoffStopsWaitingAtItsTimeoutAndTheLateResultIsWithheld() throws Exception {
		this.owner = new TestOwner(SHORT_TIMEOUT);
		Future<Reply> late = startBlocked("run");
		startDrop().get();
		releaseBlockedCalls();
		assertThat(late.get().outcome()).isEqualTo(Outcome.UNKNOWN);
	}

	@Test
	void lostShardIsDroppedWithoutWaitingForRunningCalls() {
		startBlocked("run");
		this.owner.shard.lose();
		assertThat(startDrop()).isDone();
	}

	@Test
	void noCallRunsWhileTheHandlerDropsItsShard() throws Exception {
		List<Reply> replies = new ArrayList<>();
		this.owner.shards.intercept(Event.DROP, this.owner.shard, () -> replies.add(this.owner.call("run")));
		assertThat(replies).extracting(Reply::outcome).containsExactly(Outcome.NOT_HERE);
	}

	@Test
	void thirdConcurrentWritingTransactionOfAKeyIsRejectedBeforeItsMethodRuns() {
		this.owner = new TestOwner(SHORT_TIMEOUT);
		startTwoBlockedWrites();
		Reply third = this.owner.call("write");
		assertThat(third.outcome()).isEqualTo(Outcome.REFUSED);
		assertThat(third.reason()).contains("busy for " + SHORT_TIMEOUT.dividedBy(2).toMillis() + " ms");
		assertThat(this.owner.shop.runs).hasValue(2);
	}

	@Test
	void busyKeyLimitsOnlyItsOwnWritingTransactions() {
		this.owner = new TestOwner(SHORT_TIMEOUT);
		startTwoBlockedWrites();
		assertThat(this.owner.call("read").outcome()).isEqualTo(Outcome.RETURNED);
		assertThat(this.owner.call("run").outcome()).isEqualTo(Outcome.RETURNED);
		assertThat(this.owner.call("write", OTHER_KEY, Map.of()).outcome()).isEqualTo(Outcome.RETURNED);
	}

	@Test
	void callDoesNotRunIfTheShardIsLostWhileItWaitsForItsKey() throws Exception {
		startTwoBlockedWrites();
		Future<Reply> third = runUntilItWaits(() -> this.owner.call("write"));
		this.owner.shard.lose();
		releaseBlockedCalls();
		assertThat(third.get().outcome()).isEqualTo(Outcome.NOT_HERE);
		assertThat(this.owner.shop.runs).hasValue(2);
	}

	@Test
	void overdueMethodIsInterruptedAndItsResultIsWithheld() {
		AtomicBoolean interrupted = new AtomicBoolean();
		Reply reply = this.owner.run(() -> {
			this.owner.running.interruptOverdue(System.nanoTime() + TIMEOUT.toNanos());
			interrupted.set(Thread.currentThread().isInterrupted());
		});
		assertThat(Thread.interrupted()).as("interrupted after the call").isFalse();
		assertThat(interrupted).isTrue();
		assertThat(reply.outcome()).isEqualTo(Outcome.UNKNOWN);
	}

	@Test
	void methodIsNotInterruptedBeforeItsTimeout() {
		long justInTime = System.nanoTime() + TIMEOUT.toNanos() - 1;
		Reply reply = this.owner.run(() -> this.owner.running.interruptOverdue(justInTime));
		assertThat(reply.outcome()).isEqualTo(Outcome.RETURNED);
	}

	@Test
	void threadLocalsAreClearedAfterACall() {
		this.owner.run(() -> LocaleContextHolder.setLocale(Locale.ITALY));
		assertThat(LocaleContextHolder.getLocaleContext()).isNull();
		assertThat(CallHandler.nextDepth()).isZero();
	}

	@Test
	void nestingDepthIncreasesByOneInsideAKeyedMethod() {
		AtomicInteger depth = new AtomicInteger();
		this.owner.shop.nextBody.set(() -> depth.set(CallHandler.nextDepth()));
		this.owner.call("run", KEY, NESTED);
		assertThat(depth).hasValue(2);
	}

	@Test
	void replyReportsOnlyTheLockWaitOfItsOwnCall() {
		this.owner.run(() -> LockWait.add(5));
		assertThat(this.owner.run(() -> LockWait.add(7)).lockWaitNanos()).isEqualTo(7);
	}

	@Test
	void eachRunIsObservedWithItsOutcome() {
		List<String> outcomes = new ArrayList<>();
		onObservationStop((context) -> outcomes.add(context.getLowCardinalityKeyValue("outcome").getValue()));
		this.owner.call("run");
		this.owner.call("watch");
		this.owner.run(() -> {
			throw new ArithmeticException();
		});
		assertThat(outcomes).containsExactly("success", "success", "exception");
	}

	@Test
	void eachNoticeOfARequestReachesTheListener() {
		this.owner.send(new Request(NoticeClient.TARGET, Map.of(), "one\ntwo".getBytes(StandardCharsets.UTF_8)));
		assertThat(this.owner.notices).containsExactly("one", "two");
	}

	private void assertNotRun(Reply reply, Outcome expected) {
		assertThat(reply.outcome()).isEqualTo(expected);
		assertThat(this.owner.shop.runs).hasValue(0);
	}

	private void startTwoBlockedWrites() {
		startBlocked("write");
		startBlocked("write");
	}

	private Future<Reply> startBlocked(String method) {
		this.owner.shop.nextBody.set(() -> Futures.await(this.released, TIMEOUT));
		return runUntilItWaits(() -> this.owner.call(method));
	}

	private Future<?> startDrop() {
		Runnable drop = () -> TestOwner.announce(this.owner.shards, Event.DROP, this.owner.shard);
		return runUntilItWaits(Executors.callable(drop));
	}

	private void onObservationStop(Consumer<Observation.Context> action) {
		this.owner.observations.observationConfig().observationFilter((context) -> {
			action.accept(context);
			return context;
		}).observationHandler((context) -> true);
	}

}
