package dev.sm.internal.backplane.protocol;

import java.util.Map;

import org.junit.jupiter.api.Test;

import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;

class SenderExitTests {

	private static final long SECOND = 1_000_000_000;

	@Test
	void anExitIsReportedOnceAndOnlyForTopicsThatWereInUse() {
		BroadcastStateMachine sender = new BroadcastStateMachine(1000, mock());
		sender.tick("sender", "session", Map.of(), 0);
		sender.publish("idle", new byte[1], 0);
		sender.publish("busy", new byte[1], 99 * SECOND);
		sender.end();
		BroadcastStateMachine.Listener listener = mock();
		BroadcastStateMachine reader = new BroadcastStateMachine(1000, listener);
		reader.tick("reader", "session", Map.of("sender", "sender"), 100 * SECOND);
		reader.onBatch("sender", sender.answer(reader.nextPoll("sender", 100 * SECOND)), 100 * SECOND);
		for (int second = 101; second < 110; second++) {
			reader.tick("reader", "session", Map.of(), second * SECOND);
			verify(listener, times((second > 105) ? 1 : 0)).onSenderExit("busy");
		}
		verify(listener, never()).onSenderExit("idle");
	}

}
