package dev.sm.internal.backplane.protocol;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance sees another one in the list, but that one is frozen or cannot be reached.
 */
class SilentInstanceTests {

	private static final long MILLISECOND = 1_000_000;

	private final List<String> gaps = new ArrayList<>();

	private final BroadcastStateMachine healthy = machine();

	private final BroadcastStateMachine other = machine();

	@BeforeEach
	void join() {
		this.healthy.tick("healthy", "session", Map.of("other", "other"), 0);
		this.other.tick("other", "session", Map.of("healthy", "healthy"), 0);
	}

	@Test
	void evictionsStopWaitingForALaggingReaderUntilItHasCaughtUp() {
		Broadcast first = evict(0);
		assertThat(this.healthy.mustWaitFor(first, 199 * MILLISECOND)).isTrue();
		long now = 200 * MILLISECOND;
		assertThat(this.healthy.mustWaitFor(first, now)).isFalse();
		assertThat(this.healthy.mustWaitFor(evict(now), now)).isFalse();
		this.other.onBatch("healthy", this.healthy.answer(this.other.nextPoll("healthy", now)), now);
		this.healthy.onPoll(this.other.nextPoll("healthy", now), now);
		assertThat(this.healthy.mustWaitFor(evict(now), now)).isTrue();
	}

	@Test
	void anInstanceIsConnectedOnlyWhenTheOtherHasCaughtUpToo() {
		this.healthy.onBatch("other", this.other.answer(this.healthy.nextPoll("other", 0)), 0);
		PollRequest first = this.other.nextPoll("healthy", 0);
		this.healthy.onPoll(first, 0);
		assertThat(this.healthy.isConnected()).isFalse();
		this.other.onBatch("healthy", this.healthy.answer(first), 0);
		this.healthy.onPoll(this.other.nextPoll("healthy", 0), 0);
		assertThat(this.healthy.isConnected()).isTrue();
	}

	@Test
	void shutdownOfAnUnreachableInstanceCausesNoGapIfItPublishedNothing() throws IOException {
		stopOther();
		assertThat(this.gaps).isEmpty();
	}

	@Test
	void shutdownOfAnUnreachableInstanceCausesAGapIfItPublishedAMessage() throws IOException {
		this.other.publish("news", new byte[1], 0);
		stopOther();
		assertThat(this.gaps).hasSize(1);
	}

	private void stopOther() throws IOException {
		this.other.end();
		this.healthy.onPoll(PollRequest.decode(this.other.nextPoll("healthy", 0).encode()), 0);
		this.healthy.tick("healthy", "session", Map.of(), 10_000 * MILLISECOND);
	}

	private Broadcast evict(long now) {
		return this.healthy.publish("caches", new byte[1], now);
	}

	private BroadcastStateMachine machine() {
		return new BroadcastStateMachine(1000, new BroadcastStateMachine.Listener() {

			@Override
			public void onMessage(Broadcast message) {
			}

			@Override
			public void onGap(String topic, long until, String reason) {
				SilentInstanceTests.this.gaps.add(reason);
			}

		});
	}

}
