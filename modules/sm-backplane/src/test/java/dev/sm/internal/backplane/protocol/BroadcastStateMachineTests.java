package dev.sm.internal.backplane.protocol;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.util.function.ThrowingSupplier;

import static org.assertj.core.api.Assertions.assertThat;

/** A sender and a reader that have long been running. The test carries their polls. */
class BroadcastStateMachineTests {

	private static final int BATCH_BYTES = 1024 * 1024;

	private static final int LOG_BYTES = 3 * BATCH_BYTES;

	private static final Duration MAX_STALENESS = Duration.ofSeconds(2);

	private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(5);

	private static final Duration INSTANT = Duration.ofNanos(1);

	private final List<Node> listed = new ArrayList<>();

	private final Node sender = new Node("sender");

	private final Node reader = new Node("reader");

	private long now;

	@BeforeEach
	void connect() {
		this.sender.join();
		this.reader.join();
		pass(Duration.ofMinutes(1));
		this.reader.fetch(this.sender);
		this.sender.fetch(this.reader);
	}

	@Test
	void messagesArriveOnceAndInOrderEvenIfResponsesAreLostOrLate() {
		this.sender.publish("news");
		Batch late = this.reader.poll(this.sender);
		this.sender.publish("sport");
		Batch alsoLate = this.reader.poll(this.sender);
		this.reader.fetch(this.sender);
		this.reader.receive(this.sender, alsoLate);
		this.reader.receive(this.sender, late);
		this.sender.publish("news");
		this.reader.fetch(this.sender);
		assertThat(this.reader.events()).containsExactly("news 1", "sport 2", "news 3");
	}

	@Test
	void aMessageDroppedFromAFullLogCausesAGapOnlyInItsTopic() {
		this.sender.publish("sport");
		this.reader.fetch(this.sender);
		this.sender.publish("news", LOG_BYTES / 2);
		this.sender.publish("news", LOG_BYTES / 2);
		this.reader.fetch(this.sender);
		assertThat(this.reader.events()).containsExactly("sport 1", "gap in news", "news 3");
	}

	@Test
	void aMessageThatIsNotFetchedWithinFiveMinutesCausesAGap() {
		this.sender.publish("news");
		pass(INSTANT);
		this.sender.publish("sport");
		pass(Duration.ofMinutes(5));
		this.reader.fetch(this.sender);
		assertThat(this.reader.events()).containsExactly("gap in news", "sport 2");
	}

	@Test
	void aReaderIsBehindUntilItHasTheLastBatchOfABacklog() {
		this.sender.publish("news", BATCH_BYTES);
		this.sender.publish("news");
		Duration delay = MAX_STALENESS.plus(INSTANT);
		pass(delay);
		this.reader.fetch(this.sender);
		assertThat(this.reader.machine.behind(this.now)).isEqualTo(Map.of("sender", delay));
		this.reader.fetch(this.sender);
		assertThat(this.reader.machine.behind(this.now)).isEmpty();
		assertThat(this.reader.events()).containsExactly("news 1", "news 2");
	}

	@Test
	void aReaderIsCurrentForTwoSecondsFromItsPoll() {
		long polledAt = this.now;
		pass(Duration.ofSeconds(1));
		assertThat(this.reader.machine.currentUntilNanos()).isEqualTo(polledAt + MAX_STALENESS.toNanos());
	}

	@Test
	void aReaderIsCurrentForNoMoreThanTwoSecondsFromItsLastListOfInstances() {
		this.now += MAX_STALENESS.toNanos();
		this.reader.fetch(this.sender);
		assertThat(this.reader.isCurrent()).isFalse();
	}

	@Test
	void stoppedInstanceDoesNotCountAsUpToDateWithEvictions() {
		this.reader.machine.end();
		assertThat(this.reader.isCurrent()).isFalse();
	}

	@Test
	void aJoinAndAGracefulShutdownCauseNoGap() {
		Node visitor = new Node("visitor").join();
		assertThat(this.reader.isCurrent()).isTrue();
		visitor.publish("news");
		visitor.machine.end();
		this.reader.fetch(visitor);
		visitor.leave();
		pass(JOIN_TIMEOUT);
		this.reader.fetch(this.sender);
		assertThat(this.reader.events()).containsExactly("news 1");
		assertThat(this.reader.isCurrent()).isTrue();
	}

	@Test
	void aSenderThatStopsIsDrainedOnlyWhenItsReaderHasAcknowledgedTheEnd() {
		this.sender.machine.end();
		this.reader.fetch(this.sender);
		assertThat(this.sender.machine.isDrained()).isFalse();
		this.reader.fetch(this.sender);
		assertThat(this.sender.machine.isDrained()).isTrue();
	}

	@Test
	void anEvictionWaitsUntilEachReaderHasAcknowledgedIt() {
		Node other = new Node("other").join();
		Broadcast eviction = this.sender.publish("caches");
		other.fetch(this.sender);
		other.fetch(this.sender);
		this.reader.fetch(this.sender);
		assertThat(this.sender.machine.mustWaitFor(eviction, this.now)).isTrue();
		this.reader.fetch(this.sender);
		this.sender.publish("news");
		assertThat(this.sender.machine.mustWaitFor(eviction, this.now)).isFalse();
	}

	@Test
	void evictionsAndShutdownDoNotWaitForAReaderThatHasStopped() {
		assertThat(this.sender.machine.isAlone()).isFalse();
		this.reader.machine.end();
		this.sender.fetch(this.reader);
		assertThat(this.sender.machine.mustWaitFor(this.sender.publish("caches"), this.now)).isFalse();
		assertThat(this.sender.machine.isDrained()).isTrue();
		assertThat(this.sender.machine.isAlone()).isTrue();
	}

	@Test
	void aCrashCausesOneGapAfterWhichNoOlderMessageArrives() {
		this.sender.publish("news");
		Batch late = this.reader.poll(this.sender);
		this.sender.leave();
		pass(MAX_STALENESS);
		assertThat(this.reader.events()).isEmpty();
		pass(INSTANT);
		this.reader.receive(this.sender, late);
		pass(JOIN_TIMEOUT);
		assertThat(this.reader.events()).containsExactly("gap");
		assertThat(this.reader.nextPoll(this.sender)).isNull();
	}

	@Test
	void noMessageIsDeliveredTwiceIfASenderRejoinsAfterAGap() {
		this.sender.publish("news");
		this.reader.fetch(this.sender);
		this.sender.leave();
		pass(Duration.ofMinutes(5));
		this.sender.join();
		this.sender.publish("news");
		this.reader.fetch(this.sender);
		assertThat(this.reader.events()).containsExactly("news 1", "gap", "news 2");
	}

	@Test
	void aReaderThatMissedAGracefulShutdownLearnsOfMissedTopicsFromAThirdInstance() {
		Node witness = new Node("witness").join();
		this.sender.publish("sport");
		this.reader.fetch(this.sender);
		pass(MAX_STALENESS);
		this.sender.publish("news");
		this.sender.machine.end();
		witness.fetch(this.sender);
		this.sender.leave();
		pass(Duration.ofNanos(3 * BroadcastStateMachine.POLL_TIMEOUT_NANOS));
		this.reader.fetch(witness);
		pass(MAX_STALENESS);
		assertThat(this.reader.events()).containsExactly("sport 1", "gap in news");
	}

	@Test
	void aStartingInstanceReportsAGapSoonAfterJoiningIfASenderCrashedMeanwhile() {
		Node starting = new Node("starting");
		starting.machine.expect(Map.of("sender", "sender"), this.now);
		this.sender.leave();
		starting.join();
		pass(JOIN_TIMEOUT);
		assertThat(starting.events()).isEmpty();
		pass(INSTANT);
		assertThat(starting.events()).containsExactly("gap");
	}

	@Test
	void anOutdatedListOfSendersCausesNoGapAfterTheJoin() {
		this.reader.machine.expect(Map.of("stopped", "stopped"), this.now);
		pass(JOIN_TIMEOUT);
		assertThat(this.reader.events()).isEmpty();
	}

	@Test
	void aPollIsHeldUntilThereIsAMessage() {
		PollRequest poll = this.reader.nextPoll(this.sender);
		assertThat(this.sender.machine.hasAnswer(poll)).isFalse();
		this.sender.publish("news");
		assertThat(this.sender.machine.hasAnswer(poll)).isTrue();
	}

	@Test
	void aPollIsNotHeldIfItsReaderWouldSoonBeBehind() {
		pass(MAX_STALENESS.dividedBy(2).plus(INSTANT));
		assertThat(this.sender.machine.hasAnswer(this.reader.nextPoll(this.sender))).isTrue();
	}

	/** Moves the time on, and shows each listed instance the others. */
	private void pass(Duration duration) {
		this.now += duration.toNanos();
		for (Node node : this.listed) {
			Map<String, String> others = new HashMap<>();
			this.listed.forEach((each) -> others.put(each.id, each.id));
			others.remove(node.id);
			node.machine.tick(node.id, "session", others, this.now);
		}
	}

	private long now() {
		return this.now;
	}

	private final class Node {

		private final RecordingListener listener = new RecordingListener();

		private final BroadcastStateMachine machine = new BroadcastStateMachine(LOG_BYTES, this.listener);

		private final String id;

		Node(String id) {
			this.id = id;
		}

		Node join() {
			BroadcastStateMachineTests.this.listed.add(this);
			pass(Duration.ZERO);
			return this;
		}

		void leave() {
			BroadcastStateMachineTests.this.listed.remove(this);
			pass(Duration.ZERO);
		}

		Broadcast publish(String topic) {
			return publish(topic, 1);
		}

		Broadcast publish(String topic, int bytes) {
			return this.machine.publish(topic, new byte[bytes], now());
		}

		PollRequest nextPoll(Node sender) {
			return this.machine.nextPoll(sender.id, now());
		}

		/** Acknowledges what has arrived, and returns the answer that is on its way. */
		Batch poll(Node sender) {
			PollRequest poll = ThrowingSupplier.of(() -> PollRequest.decode(nextPoll(sender).encode())).get();
			sender.machine.onPoll(poll, now());
			return ThrowingSupplier.of(() -> Batch.decode(sender.machine.answer(poll).encode(now()), now())).get();
		}

		void receive(Node sender, Batch batch) {
			this.machine.onBatch(sender.id, batch, now());
		}

		void fetch(Node sender) {
			receive(sender, poll(sender));
		}

		boolean isCurrent() {
			return now() < this.machine.currentUntilNanos();
		}

		List<String> events() {
			return this.listener.events;
		}

	}

}
