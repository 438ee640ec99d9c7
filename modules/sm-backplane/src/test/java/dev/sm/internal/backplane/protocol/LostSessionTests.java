package dev.sm.internal.backplane.protocol;

import java.time.Duration;
import java.util.Map;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** An instance wakes up with a new session, and another one has published meanwhile. */
class LostSessionTests {

	private static final long WOKEN = Duration.ofSeconds(15).toNanos();

	private final RecordingListener listener = new RecordingListener();

	private final BroadcastStateMachine reader = new BroadcastStateMachine(1000, this.listener);

	private final BroadcastStateMachine sender = new BroadcastStateMachine(1000, new RecordingListener());

	@BeforeEach
	void wakeUp() {
		tick("first", 0);
		fetch(0);
		this.sender.publish("news", new byte[1], 1);
		tick("second", WOKEN);
	}

	@Test
	void theGapIsReportedAfterTheBacklogAndCachesAreDegradedUntilThen() {
		fetch(WOKEN);
		assertThat(this.reader.currentUntilNanos()).isLessThan(WOKEN);
		tick("second", WOKEN + 1);
		assertThat(this.listener.events).containsExactly("news 1", "gap");
		assertThat(this.listener.lastGapUntil).isEqualTo(WOKEN);
		assertThat(this.reader.currentUntilNanos()).isGreaterThan(WOKEN + 1);
	}

	@Test
	void anUnresponsiveSenderDelaysTheGapOnlyUntilTheTimeout() {
		tick("second", WOKEN + BroadcastStateMachine.JOIN_TIMEOUT_NANOS);
		assertThat(this.listener.events).isEmpty();
		tick("second", WOKEN + BroadcastStateMachine.JOIN_TIMEOUT_NANOS + 1);
		assertThat(this.listener.events).containsExactly("gap");
	}

	@Test
	void aResponseToAPollFromThePreviousSessionDoesNotCountAsCatchingUp() {
		fetch(WOKEN - 1);
		tick("second", WOKEN + 1);
		assertThat(this.listener.events).containsExactly("news 1");
	}

	@Test
	void cachesAreNotCurrentWithoutASession() {
		fetch(WOKEN);
		tick(null, WOKEN + 1);
		assertThat(this.reader.currentUntilNanos()).isLessThan(WOKEN);
	}

	private void tick(String session, long now) {
		this.reader.tick("reader", session, Map.of("sender", "sender"), now);
	}

	private void fetch(long now) {
		this.reader.onBatch("sender", this.sender.answer(this.reader.nextPoll("sender", now)), now);
	}

}
