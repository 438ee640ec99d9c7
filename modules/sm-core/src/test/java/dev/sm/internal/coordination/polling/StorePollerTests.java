package dev.sm.internal.coordination.polling;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.coordination.CoordinationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static dev.sm.internal.coordination.FixedDeadline.DISTANT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

@ExtendWith(OutputCaptureExtension.class)
class StorePollerTests {

	/** The reads before this one fail for at least three seconds. */
	private static final int ONLY_GOOD_READ = 31;

	@Test
	@Tag("full")
	void itWarnsOfAnOutageButNotOfASlowFirstConnection(CapturedOutput output) {
		AtomicInteger reads = new AtomicInteger();
		PollingBackend backend = new ScriptedBackend() {

			@Override
			public List<SessionState> sessions(Deadline deadline) {
				if (reads.incrementAndGet() == ONLY_GOOD_READ) {
					return List.of();
				}
				throw new CoordinationException((reads.get() < ONLY_GOOD_READ) ? "still connecting" : "gone away");
			}

		};
		StorePoller poller = new StorePoller("the store", backend, Duration.ofSeconds(1), null);
		try {
			await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> assertThat(output).contains("gone away"));
			assertThat(output).doesNotContain("still connecting");
		}
		finally {
			poller.close();
		}
	}

	@Test
	void sessionOfAnotherInstanceIsRemovedAfterItsTimeToLive() {
		ScriptedBackend server = new ScriptedBackend();
		server.openSession("crashed", Duration.ofMillis(1), DISTANT);
		server.openSession("alive", Duration.ofHours(1), DISTANT);
		StorePoller poller = new StorePoller("the store", server, Duration.ofMinutes(1), null);
		try {
			await().untilAsserted(() -> assertThat(server.sessions).containsOnlyKeys("alive"));
		}
		finally {
			poller.close();
		}
	}

}
