package dev.sm.internal.call;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;
import dev.sm.internal.peer.Request;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import tools.jackson.databind.json.JsonMapper;

import static dev.sm.internal.call.TestOwner.KEY;
import static dev.sm.internal.call.TestOwner.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** What an owner sends for an open stream, whose source the test controls. */
@Timeout(60)
class StreamServerTests {

	private static final String CHANNEL = "web";

	private static final long DEMAND = 3;

	private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(15);

	private final TestOwner owner = new TestOwner();

	private final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();

	private FluxSink<Integer> source;

	private String stream;

	private long polls;

	@BeforeEach
	void subscribe() {
		CompletableFuture<FluxSink<Integer>> requested = new CompletableFuture<>();
		this.owner.shop.prices = Flux.<Integer>push((sink) -> sink.onCancel(() -> this.cancelled.complete(true))
			.onRequest((elements) -> requested.complete(sink)), FluxSink.OverflowStrategy.IGNORE);
		Reply opened = this.owner.call("watch");
		assertThat(opened.outcome()).isEqualTo(Outcome.RETURNED);
		this.stream = opened.reason();
		assertThat(this.owner.shard.openResults().hasAny(KEY)).isTrue();
		demand(DEMAND);
		assertThat(requested).succeedsWithin(TIMEOUT);
		this.source = requested.join();
	}

	@Test
	void sourceIsAskedForNoMoreThanTheCallerWants() {
		await().until(() -> this.source.requestedFromDownstream() > 0);
		assertThat(this.source.requestedFromDownstream()).isEqualTo(DEMAND);
	}

	@Test
	void largeElementsAreFetchedInSeveralPolls() {
		this.stream = this.owner.call("pages").reason();
		demand(DEMAND);
		assertThat(this.owner.shop.answer).succeedsWithin(TIMEOUT);
		assertThat(signals()).extracting((signal) -> (char) signal.body()[1]).containsExactly('a', 'b');
		assertThat((char) signals()[0].body()[1]).isEqualTo('c');
	}

	@Test
	void handoffFailsAnOpenStreamAndCancelsItsSource() {
		handOff();
		this.owner.streams.tick(System.nanoTime());
		assertCallerMustSubscribeAgain();
		assertThat(this.cancelled).succeedsWithin(TIMEOUT);
	}

	@Test
	void formerOwnerSendsNoElement() {
		this.owner.shard.lose();
		this.source.next(1);
		assertCallerMustSubscribeAgain();
	}

	@Test
	void sourceThatCompletesInAHandoffDoesNotLookLikeTheEndOfTheStream() {
		handOff();
		this.source.complete();
		assertCallerMustSubscribeAgain();
	}

	@Test
	void streamFailsWhenItsLiveObjectIsClosed() {
		CompletableFuture<?> closed = this.owner.shard.openResults().cutOff(KEY);
		assertCallerMustSubscribeAgain();
		assertThat(closed).succeedsWithin(TIMEOUT);
	}

	@Test
	void elementOfACommittedTransactionIsSent() {
		this.owner.runInTransaction((transaction) -> this.source.next(1));
		assertThat(signals()).extracting(Signal::type).containsExactly(Signal.Type.NEXT);
	}

	@Test
	void elementThatIsRolledBackEndsItsStreamUnseen() {
		this.owner.runInTransaction((transaction) -> {
			this.source.next(1);
			transaction.setRollbackOnly();
		});
		assertCallerMustSubscribeAgain();
	}

	@Test
	void demandForAStreamThatHasEndedFails() {
		this.source.complete();
		assertThat(signals()).extracting(Signal::type).containsExactly(Signal.Type.COMPLETE);
		demand(1);
		assertCallerMustSubscribeAgain();
	}

	/** The owner has discarded signals, so the caller must not go on as if it had all. */
	@Test
	void callerThatWasSilentForTooLongLosesItsStreams() {
		this.source.next(1);
		poll();
		this.owner.streams.tick(System.nanoTime() + IDLE_TIMEOUT.toNanos() + 1);
		assertThat(poll().outcome()).isEqualTo(Outcome.REFUSED);
		assertThat(this.cancelled).succeedsWithin(TIMEOUT);
	}

	private void handOff() {
		assertThat(this.owner.shard.calls().drain()).as("the wait for running calls").isDone();
		TestOwner.announce(this.owner.shards, Event.DROP, this.owner.shard);
	}

	private void assertCallerMustSubscribeAgain() {
		Signal[] signals = signals();
		assertThat(signals).extracting(Signal::type).containsExactly(Signal.Type.ERROR);
		assertThat(this.owner.exceptions.read(signals[0].body())).isInstanceOf(OwnerUnavailableException.class);
	}

	private void demand(long elements) {
		send(StreamServer.DEMAND, new StreamServer.Demand(CHANNEL, Map.of(this.stream, elements)));
	}

	private Signal[] signals() {
		return JsonMapper.shared().readValue(poll().body(), Signal[].class);
	}

	private Reply poll() {
		return send(StreamServer.POLL, new StreamServer.Poll(CHANNEL, this.polls++));
	}

	private Reply send(String target, Object body) {
		return this.owner.send(new Request(target, Map.of(), JsonMapper.shared().writeValueAsBytes(body)));
	}

}
