package dev.sm.internal.call;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.internal.call.FutureServer.Completion;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;
import dev.sm.internal.peer.Request;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.json.JsonMapper;

import static dev.sm.internal.call.TestOwner.KEY;
import static dev.sm.internal.call.TestOwner.OTHER_KEY;
import static dev.sm.internal.call.TestOwner.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Futures that are not complete yet when their keyed method returns. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class FutureServerTests {

	private static final String CALLER = "web";

	/** How many futures of one method may wait with a concurrency of 1. */
	private static final int MAX_WAITING = 64;

	private static final int MAX_WAITING_PER_KEY = 16;

	private final TestOwner owner = new TestOwner();

	private final CompletableFuture<String> answer = this.owner.shop.answer;

	@Test
	void pollReturnsTheValueOfACompletedFuture() {
		ask();
		this.answer.complete("yes");
		assertThat(poll().reason()).isEqualTo("\"yes\"");
	}

	@Test
	void largeValuesAreFetchedInSeveralPolls() {
		ask();
		ask();
		this.answer.complete("x".repeat(600_000));
		assertThat(List.of(poll(), poll())).extracting(Reply::outcome).containsOnly(Outcome.RETURNED);
	}

	@Test
	void futureThatFailsLaterKeepsItsException() {
		ask();
		this.answer.completeExceptionally(new ArithmeticException());
		assertThat(polledFailure()).isInstanceOf(ArithmeticException.class);
	}

	@Test
	void valueIsWithheldIfTheShardWasLostMeanwhile() {
		ask();
		this.owner.shard.lose();
		this.answer.complete("yes");
		assertThat(poll().outcome()).isEqualTo(Outcome.UNKNOWN);
	}

	@Test
	void futureIsCancelledWhenItsShardIsLost() {
		ask();
		this.owner.shard.lose();
		this.owner.futures.tick(System.nanoTime());
		assertThat(this.answer).isCancelled();
		assertThat(poll().outcome()).isEqualTo(Outcome.UNKNOWN);
	}

	@Test
	void futureIsCancelledWhenItsLiveObjectIsClosed() {
		ask();
		assertThat(this.owner.shard.openResults().cutOff(KEY)).isDone();
		assertThat(this.answer).isCancelled();
		assertThat(poll().outcome()).isEqualTo(Outcome.UNKNOWN);
	}

	@Test
	void futureIsCancelledAtItsTimeout() {
		long justInTime = System.nanoTime() + TIMEOUT.toNanos() - 1;
		ask();
		this.owner.futures.tick(justInTime);
		assertThat(this.answer).isNotDone();
		this.owner.futures.tick(System.nanoTime() + TIMEOUT.toNanos());
		assertThat(this.answer).isCancelled();
		assertThat(polledFailure()).isInstanceOf(OutcomeUnknownException.class);
	}

	@Test
	void valueOfACommittedTransactionIsReported() {
		ask();
		this.owner.runInTransaction((transaction) -> this.answer.complete("yes"));
		assertThat(poll().outcome()).isEqualTo(Outcome.RETURNED);
	}

	@Test
	void valueOfARolledBackTransactionIsWithheld() {
		ask();
		this.owner.runInTransaction((transaction) -> {
			this.answer.complete("yes");
			transaction.setRollbackOnly();
		});
		assertThat(polledFailure()).isInstanceOf(OutcomeUnknownException.class);
	}

	@Test
	void valueIsWithheldAfterARollbackToASavepoint() {
		ask();
		this.owner.runInTransaction((transaction) -> {
			Object savepoint = transaction.createSavepoint();
			this.answer.complete("yes");
			transaction.rollbackToSavepoint(savepoint);
		});
		assertThat(polledFailure()).isInstanceOf(OutcomeUnknownException.class);
	}

	@Test
	void handoffWaitsUntilTheCallerHasFetchedTheValue() {
		ask();
		CompletableFuture<?> drained = beginHandoff();
		this.answer.complete("yes");
		assertThat(drained).isNotDone();
		poll();
		assertThat(drained).isDone();
	}

	@Test
	void handoffDoesNotWaitForACallerThatHasStoppedPolling() {
		ask();
		this.answer.complete("yes");
		this.owner.futures.tick(System.nanoTime() + Duration.ofSeconds(2).toNanos());
		assertThat(beginHandoff()).isDone();
	}

	@Test
	void alreadyCompletedFutureIsReturnedWithoutAPollAndDoesNotDelayAHandoff() {
		this.answer.complete("yes");
		assertThat(call("ask", KEY)).isEqualTo(Outcome.RETURNED);
		assertThat(beginHandoff()).isDone();
	}

	@Test
	void handoffAdmitsOnlyCallsThatMayCompleteAWaitingFuture() {
		ask();
		beginHandoff();
		assertThat(call("run", KEY)).isEqualTo(Outcome.RETURNED);
		assertThat(call("run", OTHER_KEY)).isEqualTo(Outcome.STEP_ASIDE);
		assertThat(call("ask", KEY)).isEqualTo(Outcome.STEP_ASIDE);
	}

	@Test
	void futureCreatedDuringAHandoffDoesNotAdmitFurtherCallsThatReturnFutures() {
		ask();
		beginHandoff();
		this.owner.shop.answer = new CompletableFuture<>();
		assertThat(call("confirm", KEY)).isEqualTo(Outcome.WAITING);
		this.answer.complete("yes");
		assertThat(call("ask", KEY)).isEqualTo(Outcome.STEP_ASIDE);
	}

	@Test
	void callerThatExpectsNoFutureGetsTheValueWithoutAPoll() {
		CompletableFuture<Reply> reply = CompletableFuture
			.supplyAsync(() -> this.owner.call("ask", KEY, Map.of(FutureServer.CALLER_HEADER, CALLER)));
		await().until(() -> this.owner.futures.hasAny(this.owner.shard));
		this.answer.complete("yes");
		assertThat(reply.join().reason()).isEqualTo("\"yes\"");
	}

	@Test
	void limitOnWaitingFuturesOfAKeyDoesNotAffectOtherKeysOrMethods() {
		IntStream.range(0, MAX_WAITING_PER_KEY).forEach((i) -> ask());
		assertThat(call("ask", KEY)).isEqualTo(Outcome.REFUSED);
		assertThat(call("confirm", KEY)).isEqualTo(Outcome.WAITING);
		assertThat(call("ask", OTHER_KEY)).isEqualTo(Outcome.WAITING);
	}

	@Test
	void waitingFuturesOfAMethodAreBounded() {
		for (int i = 0; i < MAX_WAITING; i++) {
			assertThat(call("ask", OTHER_KEY + i)).isEqualTo(Outcome.WAITING);
		}
		assertThat(call("ask", KEY)).isEqualTo(Outcome.REFUSED);
		this.answer.complete("yes");
		assertThat(call("ask", KEY)).isEqualTo(Outcome.RETURNED);
	}

	@Test
	void futureKeepsTheLiveObjectsOfItsKeyOpenUntilItCompletes() {
		ask();
		assertThat(this.owner.shard.openResults().hasAny(KEY)).isTrue();
		this.answer.complete("yes");
		assertThat(this.owner.shard.openResults().hasAny(KEY)).isFalse();
	}

	@Test
	void methodThatThrowsKeepsNoLiveObjectOpen() {
		this.owner.shop.nextBody.set(() -> {
			throw new ArithmeticException();
		});
		assertThat(call("ask", KEY)).isEqualTo(Outcome.THREW);
		assertThat(this.owner.shard.openResults().hasAny(KEY)).isFalse();
	}

	private void ask() {
		assertThat(call("ask", KEY)).isEqualTo(Outcome.WAITING);
	}

	private Outcome call(String method, String key) {
		Map<String, String> headers = Map.of(FutureServer.CALLER_HEADER, CALLER, FutureServer.ID_HEADER, "1");
		return this.owner.call(method, key, headers).outcome();
	}

	/** Returns a future that completes when the handoff waits for no more calls. */
	private CompletableFuture<?> beginHandoff() {
		return this.owner.shard.calls().drain();
	}

	private Reply poll() {
		Request poll = new Request(FutureServer.POLL, Map.of(), CALLER.getBytes(StandardCharsets.UTF_8));
		Completion[] completions = JsonMapper.shared().readValue(this.owner.send(poll).body(), Completion[].class);
		assertThat(completions).hasSize(1);
		return completions[0].reply();
	}

	private Throwable polledFailure() {
		Reply reply = poll();
		assertThat(reply.outcome()).isEqualTo(Outcome.THREW);
		return this.owner.exceptions.read(reply.body());
	}

}
