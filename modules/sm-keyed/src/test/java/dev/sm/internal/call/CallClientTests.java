package dev.sm.internal.call;

import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import dev.sm.call.UnknownShardException;
import dev.sm.internal.call.FutureServer.Completion;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.ownership.Offer.Stage;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;
import dev.sm.internal.peer.Request;
import io.micrometer.observation.Observation;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/**
 * What a caller repeats, refuses and reports. Owners answer from a script, and the test
 * runs the tasks of the thread pool itself.
 */
@Timeout(60)
class CallClientTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	private static final Duration STALL_TIMEOUT = Duration.ofSeconds(1);

	private static final int CONCURRENCY = 4;

	private static final int MAX_STEPPED_ASIDE = 8 * CONCURRENCY;

	private static final Reply PAID = Reply.of(Outcome.RETURNED, "\"paid\"");

	private static final KeyedBean<Payments> bean = new KeyedBean<>(new Payments());

	/** A task that the test does not run stands for a thread that an owner blocks. */
	private final Deque<Runnable> tasks = new ArrayDeque<>();

	private final Directory directory = new Directory();

	private final ScriptedOwner owner = new ScriptedOwner();

	private final ScriptedOwner nextOwner = new ScriptedOwner();

	private final KeyTraffic traffic = new KeyTraffic(() -> 0);

	private final ExceptionCodec exceptions = new ExceptionCodec(JsonMapper.shared(), getClass().getClassLoader());

	private CallClient client = clientWith(TIMEOUT);

	@BeforeEach
	void assignShard() {
		moveShardTo(this.owner);
	}

	@Test
	void callIsNotRetriedAndHasAnUnknownOutcomeIfItsResponseIsLost() {
		this.owner.losesAnswer().pays();
		assertMayHaveRun(call("charge"));
		assertThat(this.owner.requests).hasSize(1);
	}

	@Test
	void idempotentCallIsRetriedUntilItsOwnerResponds() {
		this.owner.losesAnswer().answers(Outcome.UNKNOWN).pays();
		assertPaid(call("chargeIdempotent"));
	}

	@Test
	void idempotentCallIsRetriedAtTheNextOwner() {
		this.owner.answersAfter(() -> moveShardTo(this.nextOwner.pays()), Outcome.UNKNOWN);
		assertPaid(call("chargeIdempotent"));
	}

	/** The call may be what crashes its owners, and would crash all of them in turn. */
	@Test
	void idempotentCallIsNotRetriedAfterUnknownOutcomesAtTwoOwners() {
		this.owner.answersAfter(() -> moveShardTo(this.nextOwner), Outcome.UNKNOWN);
		this.nextOwner.answersAfter(() -> moveShardTo(new ScriptedOwner().pays()), Outcome.UNKNOWN);
		assertMayHaveRun(call("chargeIdempotent"));
	}

	@Test
	void outcomeStaysUnknownIfTheRetryIsRejected() {
		this.owner.losesAnswer().answers(Outcome.REFUSED);
		assertMayHaveRun(call("chargeIdempotent"));
	}

	@Test
	void rejectedCallIsNotRetriedAndIsReportedAsNotExecuted() {
		this.owner.answers(Reply.of(Outcome.REFUSED, "no such method")).pays();
		assertNotExecuted(call("chargeIdempotent"), "no such method");
	}

	@Test
	void idempotentCallIsNotRetriedIfTheMethodThrows() {
		this.owner.answers(new Reply(Outcome.THREW, this.exceptions.write(new ArithmeticException()))).pays();
		assertThat(failureOf(call("chargeIdempotent"))).isInstanceOf(ArithmeticException.class);
	}

	@Test
	void idempotentCallIsNotRetriedIfItsResultIsUnreadable() {
		this.owner.answers(Reply.of(Outcome.RETURNED, "{}")).pays();
		assertThat(failureOf(call("chargeIdempotent"))).hasMessageContaining("has run");
	}

	@Test
	void callIsRetriedAfterAFailureToConnect() {
		this.owner.pays().refusesNextConnection = true;
		assertPaid(call("charge"));
	}

	@Test
	void callThatIsRejectedDuringAHandoffWaitsForTheNextOwner() {
		this.owner.answers(Outcome.NOT_HERE).answersAfter(() -> moveShardTo(null), Outcome.NOT_HERE);
		this.directory.whenWithoutOwner = () -> moveShardTo(this.nextOwner.pays());
		assertPaid(call("charge"));
	}

	@Test
	void callForAnUnknownShardFailsImmediately() {
		moveShardTo(null);
		assertThat(failureOf(call("charge"))).isInstanceOf(UnknownShardException.class);
	}

	@Test
	void callForAFailingShardIsNotRetried() {
		this.owner.answers(Outcome.NOT_HERE).pays();
		this.directory.failing = true;
		assertNotExecuted(call("charge"), "the shard is failing");
	}

	@Test
	void outcomeStaysUnknownIfTheRetryFindsTheShardFailing() {
		this.owner.losesAnswer().answers(Outcome.NOT_HERE).pays();
		this.directory.failing = true;
		assertMayHaveRun(call("chargeIdempotent"));
	}

	@Test
	void callToAnOwnerThatIsKnownToBeUnreachableFailsImmediately() {
		this.owner.pays().knownUnreachable = true;
		assertNotExecuted(call("charge"), "Keyed methods need a connection");
	}

	@Test
	void callThatTimesOutBeforeItIsSentIsNotExecutedAndIsNeverSent() {
		this.owner.pays().whileConnecting = () -> tickAfter(TIMEOUT);
		assertNotExecuted(call("charge"), "'sm.calls.timeout' has passed");
		assertThat(this.owner.requests).isEmpty();
	}

	@Test
	void callThatTimesOutAfterItWasSentHasAnUnknownOutcome() {
		this.owner.answersAfter(() -> tickAfter(TIMEOUT), Outcome.RETURNED);
		assertMayHaveRun(call("charge"));
		assertThat(this.traffic.report().calls().total()).as("counted calls, despite the late answer").isOne();
	}

	@Test
	void timedOutCallIsNotRetriedWhenItsOwnerRejectsIt() {
		this.owner.answersAfter(() -> tickAfter(TIMEOUT), Outcome.NOT_HERE).pays();
		call("charge");
		assertThat(this.owner.requests).hasSize(1);
	}

	@Test
	void overdueCallIsNotSentEvenBeforeTheTimerNoticesIt() {
		this.owner.pays();
		Call call = send("charge", "ada", 0, Duration.ZERO);
		runTasks();
		assertNotExecuted(call, "'sm.calls.timeout' has passed");
	}

	@Test
	void cancelledCallIsNeverSentAndDoesNotCountAsRefused() {
		send("charge", "ada").result().cancel(false);
		runTasks();
		assertThat(this.owner.requests).isEmpty();
		assertThat(this.traffic.report().calls().total()).isOne();
		assertThat(this.traffic.report().calls().refused()).isZero();
	}

	@Test
	void interruptedCallerGivesUpItsCallAndStaysInterrupted() {
		Call call = send("charge", "ada");
		Thread.currentThread().interrupt();
		assertThatException().isThrownBy(call::await);
		assertThat(Thread.interrupted()).isTrue();
		assertNotExecuted(call, "its caller was interrupted");
	}

	@Test
	void shutdownEndsPendingCalls() {
		Call call = send("charge", "ada");
		this.client.close();
		assertNotExecuted(call, "this instance has stopped");
	}

	@Test
	void frozenOwnerBlocksALimitedNumberOfThreadsAndDelaysOnlyItsOwnKeys() {
		List<Call> blocked = takeAllPermits(0);
		Call surplus = send("charge", "ada");
		assertThat(this.tasks).hasSize(CONCURRENCY);
		this.tasks.clear();

		this.directory.owners.put("b", this.nextOwner.pays());
		Call elsewhere = send("charge", "bob");
		runTasks();
		assertPaid(elsewhere);

		tickAfter(STALL_TIMEOUT);
		assertNotExecuted(surplus, "calls are waiting already");
		assertThat(blocked).allMatch(Call::isPending);
	}

	@Test
	void newCallIsRejectedImmediatelyIfItsOwnerHasStalled() {
		takeAllPermits(0);
		Call refused = await().until(() -> send("charge", "ada"), (call) -> !call.isPending());
		assertNotExecuted(refused, "are waiting already");
	}

	/** After a longer wait, a call would often time out while it runs. */
	@Test
	void callWaitsForABusyOwnerForAThirdOfItsTimeout() {
		Duration timeout = Duration.ofMillis(900);
		this.client = clientWith(timeout);
		takeAllPermits(0);
		this.tasks.clear();
		Call surplus = send("charge", "ada");
		tickAfter(timeout.dividedBy(3));
		assertNotExecuted(surplus, "calls are waiting already");
	}

	@Test
	void hotKeyTakesAQuarterOfItsOwnersPermitsAndHasALimitedBacklog() {
		List<Call> admitted = Stream.generate(() -> send("charge", "ada")).limit(CONCURRENCY).toList();
		Call surplus = send("charge", "ada");
		assertThat(this.tasks).hasSize(CONCURRENCY / 4);
		this.tasks.clear();

		this.owner.pays();
		Call otherKey = send("charge", "alan");
		tickAfter(STALL_TIMEOUT);
		assertPaid(otherKey);
		assertNotExecuted(surplus, "calls for this key are waiting already");
		assertThat(admitted).allMatch(Call::isPending);
	}

	@Test
	void errorForARejectedTransactionalCallOfAHotKeyMentionsThePerKeyLimit() {
		List<Call> calls = Stream.generate(() -> send("chargeInTransaction", "ada")).limit(CONCURRENCY + 1).toList();
		this.tasks.clear();
		tickAfter(STALL_TIMEOUT);
		assertNotExecuted(calls.get(CONCURRENCY), "at most 2 writing @Transactional calls");
	}

	@Test
	void callReleasesItsKeyPermitIfItIsRejectedBecauseItsOwnerIsFrozen() {
		takeAllPermits(0).forEach((call) -> this.owner.pays());
		List<Runnable> frozen = List.copyOf(this.tasks);
		this.tasks.clear();
		send("charge", "ada");
		tickAfter(STALL_TIMEOUT);
		frozen.forEach(Runnable::run);
		this.owner.pays();
		assertPaid(call("charge"));
	}

	@Test
	void waitingCallsRunWhenEarlierOnesEnd() {
		List<Call> calls = new ArrayList<>(takeAllPermits(1));
		calls.add(send("charge", "ada", 1, TIMEOUT));
		calls.add(send("charge", "ada", 1, TIMEOUT));
		calls.forEach((call) -> this.owner.pays());
		runTasks();
		calls.forEach(CallClientTests::assertPaid);
	}

	@Test
	void nestedCallDoesNotWaitForThePermitsOfOuterCalls() {
		takeAllPermits(0);
		this.tasks.clear();
		this.owner.pays();
		Call nested = send("charge", "ada", 1, TIMEOUT);
		runTasks();
		assertPaid(nested);
	}

	/** The refusal of a nested call fails a keyed method that is half done. */
	@Test
	void nestedCallWaitsLongerForAFrozenOwner() {
		takeAllPermits(1);
		this.tasks.clear();
		Call surplus = send("charge", "ada", 1, TIMEOUT);
		tickAfter(STALL_TIMEOUT);
		assertThat(surplus.result()).isNotDone();
		tickAfter(Bulkhead.MAX_STALL_TIMEOUT);
		assertNotExecuted(surplus, "calls are waiting already");
	}

	@Test
	void callbackOfACallCanWaitForAnotherCallOfTheSameKey() {
		this.owner.pays().pays();
		CompletableFuture<?> callback = send("charge", "ada").result().thenRun(() -> assertPaid(call("charge")));
		runTasks();
		assertThat(callback).isCompleted();
	}

	@Test
	void deferredCallReleasesItsPermitsAndIsRetriedOnTheNextTick() {
		this.owner.answers(Outcome.STEP_ASIDE).pays().pays();
		Call first = call("charge");
		assertPaid(call("charge"));
		assertThat(first.result()).isNotDone();
		tickAfter(Duration.ZERO);
		assertPaid(first);
	}

	@Test
	void numberOfDeferredCallsIsLimited() {
		for (int i = 0; i < MAX_STEPPED_ASIDE; i++) {
			this.owner.answers(Outcome.STEP_ASIDE);
			assertThat(call("charge").result()).isNotDone();
		}
		this.owner.answers(Outcome.STEP_ASIDE).pays();
		assertPaid(call("charge"));
	}

	@Test
	void ownerIsPolledUntilItHasTheValueOfAFuture() {
		this.owner.answers(Outcome.WAITING).answers(Reply.of(Outcome.RETURNED, "[]")).completesFirstFuture();
		assertPaid(call("chargeLater"));
		assertThat(this.owner.requests).hasSize(3);
	}

	@Test
	void outcomeOfAFutureIsUnknownIfThePollFails() {
		this.owner.answers(Outcome.WAITING).losesAnswer();
		assertMayHaveRun(call("chargeLater"));
	}

	@Test
	void outcomeOfAFutureIsUnknownIfThePollIsRejected() {
		this.owner.answers(Outcome.WAITING).answers(Outcome.NOT_HERE);
		assertMayHaveRun(call("chargeLater"));
	}

	@Test
	void idempotentCallThatReturnsAFutureIsRetriedAfterAFailedPoll() {
		this.owner.answers(Outcome.WAITING).losesAnswer().pays();
		Call call = call("chargeLaterIdempotent");
		tickAfter(Duration.ZERO);
		assertPaid(call);
	}

	@Test
	void keyStatisticsCountRejectedCallsAndLostResponsesAsRefused() {
		this.owner.pays().answers(Outcome.REFUSED).losesAnswer();
		call("charge");
		assertThat(usage().calls().refused()).isZero();
		call("charge");
		assertThat(usage().begun()).isOne();
		call("charge");
		assertThat(usage().begun()).isEqualTo(2);
		assertThat(usage().calls().refused()).isEqualTo(2);
	}

	@Test
	void timeOfACallIsDividedIntoWaitingAndRunning() {
		this.owner.pays();
		long start = System.nanoTime();
		call("charge");
		double elapsedMillis = (System.nanoTime() - start) / 1e6;
		assertThat(usage().waitSum()).isPositive();
		assertThat(usage().runSum()).isPositive();
		assertThat(usage().waitSum() + usage().runSum()).isLessThanOrEqualTo(elapsedMillis);
	}

	@Test
	void lockWaitAtTheOwnerDoesNotCountAsRunningTime() {
		this.owner.answers(new Reply(Outcome.RETURNED, PAID.body(), TIMEOUT.toNanos()));
		call("charge");
		assertThat(usage().runSum()).isZero();
	}

	private CallClient clientWith(Duration timeout) {
		return new CallClient(this.directory, this.exceptions, this.tasks::add,
				TestOwner.settings(timeout, CONCURRENCY, () -> Stage.READY));
	}

	private KeyTraffic.Usage usage() {
		return this.traffic.report().keys().get(0);
	}

	private void moveShardTo(Peer peer) {
		this.directory.owners.put("a", peer);
	}

	private List<Call> takeAllPermits(int depth) {
		return IntStream.range(0, CONCURRENCY).mapToObj((i) -> send("charge", "a" + i, depth, TIMEOUT)).toList();
	}

	/** Sends a call, and runs it as far as it gets without the timer. */
	private Call call(String method) {
		Call call = send(method, "ada");
		runTasks();
		return call;
	}

	private Call send(String method, String key) {
		return send(method, key, 0, TIMEOUT);
	}

	private Call send(String method, String key, int depth, Duration timeout) {
		long deadline = System.nanoTime() + timeout.toNanos();
		return this.client.send(new Call(bean.method(method), key, bean.request(method, key), depth, deadline,
				Observation.NOOP, this.traffic));
	}

	private void tickAfter(Duration time) {
		this.client.tick(System.nanoTime() + time.toNanos());
		runTasks();
	}

	private void runTasks() {
		while (!this.tasks.isEmpty()) {
			this.tasks.remove().run();
		}
	}

	private static void assertPaid(Call call) {
		assertThat(call.result()).isCompletedWithValue("paid");
	}

	private static void assertMayHaveRun(Call call) {
		assertThat(failureOf(call)).isInstanceOf(OutcomeUnknownException.class);
	}

	private static void assertNotExecuted(Call call, String reason) {
		assertThat(failureOf(call)).isInstanceOf(OwnerUnavailableException.class).hasMessageContaining(reason);
	}

	private static Throwable failureOf(Call call) {
		assertThat(call.result()).isCompletedExceptionally();
		return catchThrowable(call::await);
	}

	static class Payments {

		String charge(@ShardKey String key) {
			return null;
		}

		@Transactional
		String chargeInTransaction(@ShardKey String key) {
			return null;
		}

		String chargeIdempotent(@ShardKey(idempotent = true) String key) {
			return null;
		}

		CompletableFuture<String> chargeLater(@ShardKey String key) {
			return null;
		}

		CompletableFuture<String> chargeLaterIdempotent(@ShardKey(idempotent = true) String key) {
			return null;
		}

	}

	private static final class Directory implements Owners {

		private final Map<String, Peer> owners = new HashMap<>();

		private Runnable whenWithoutOwner = () -> {
			throw new UnknownShardException("no such shard");
		};

		private boolean failing;

		@Override
		public Peer ownerOf(String service, String shardId) {
			return this.owners.get(shardId);
		}

		@Override
		public void checkOwnerExpected(String service, String shardId) {
			this.whenWithoutOwner.run();
		}

		@Override
		public void checkWorthRetrying(String service, String shardId) {
			if (this.failing) {
				throw new OwnerUnavailableException("the shard is failing");
			}
		}

	}

	/** Takes one step of its script for each request, and throws if none is left. */
	private static final class ScriptedOwner implements Peer {

		private final Deque<Connection> script = new ArrayDeque<>();

		private final List<Request> requests = new ArrayList<>();

		private Runnable whileConnecting = () -> {
		};

		private boolean refusesNextConnection;

		private boolean knownUnreachable;

		ScriptedOwner pays() {
			return answers(PAID);
		}

		ScriptedOwner answers(Outcome outcome) {
			return answers(Reply.of(outcome, ""));
		}

		ScriptedOwner answers(Reply reply) {
			return then((request) -> reply);
		}

		ScriptedOwner answersAfter(Runnable event, Outcome outcome) {
			return then((request) -> {
				event.run();
				return Reply.of(outcome, "");
			});
		}

		ScriptedOwner losesAnswer() {
			return then((request) -> {
				throw new IOException("Connection reset");
			});
		}

		ScriptedOwner completesFirstFuture() {
			return then((poll) -> {
				Completion paid = new Completion(this.requests.get(0).headers().get(FutureServer.ID_HEADER), PAID);
				return new Reply(Outcome.RETURNED, JsonMapper.shared().writeValueAsBytes(List.of(paid)));
			});
		}

		private ScriptedOwner then(Connection step) {
			this.script.add(step);
			return this;
		}

		@Override
		public Connection connect() throws IOException {
			this.whileConnecting.run();
			if (this.refusesNextConnection) {
				this.refusesNextConnection = false;
				throw new ConnectException();
			}
			return (request) -> {
				this.requests.add(request);
				return this.script.remove().exchange(request);
			};
		}

		@Override
		public boolean isKnownUnreachable() {
			return this.knownUnreachable;
		}

	}

}
