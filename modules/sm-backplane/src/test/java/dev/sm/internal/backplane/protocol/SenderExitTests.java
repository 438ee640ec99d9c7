package dev.sm.internal.backplane.protocol;

import java.util.Map;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class SenderExitTests {

	private static final long SECOND = 1_000_000_000;

	@Test
	void aSenderExitIsReportedOnceAndOnlyForRecentlyUsedTopics() {
		BroadcastStateMachine sender = new BroadcastStateMachine(1000, new RecordingListener());
		sender.tick("sender", "session", Map.of(), 0);
		sender.publish("idle", new byte[1], 0);
		sender.publish("busy", new byte[1], 99 * SECOND);
		sender.end();
		RecordingListener listener = new RecordingListener();
		BroadcastStateMachine reader = new BroadcastStateMachine(1000, listener);
		reader.tick("reader", "session", Map.of("sender", "sender"), 100 * SECOND);
		reader.onBatch("sender", sender.answer(reader.nextPoll("sender", 100 * SECOND)), 100 * SECOND);
		for (int second = 101; second < 110; second++) {
			reader.tick("reader", "session", Map.of(), second * SECOND);
			assertThat(listener.events.contains("exit from busy")).isEqualTo(second > 105);
		}
		assertThat(listener.events).containsExactly("idle 1", "busy 2", "exit from busy");
	}

}
