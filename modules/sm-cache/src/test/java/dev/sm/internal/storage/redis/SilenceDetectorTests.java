package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

import dev.sm.internal.storage.redis.SilenceDetector.Action;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class SilenceDetectorTests {

	private final SilenceDetector silence = new SilenceDetector(Duration.ofSeconds(2));

	@Test
	void idleConnectionIsPingedAfterASecond() {
		assertThat(ticks(4)).containsExactly(Action.NONE, Action.NONE, Action.NONE, Action.PING);
	}

	@Test
	void silentConnectionIsClosedAfterTheWholeTimeoutHoweverMuchIsWritten() {
		this.silence.onWrite();
		assertThat(ticks(2)).containsExactly(Action.NONE, Action.ASK_SERVER);
		this.silence.onWrite();
		assertThat(ticks(6)).containsOnly(Action.NONE);
		assertThat(ticks(1)).containsExactly(Action.CLOSE);
	}

	@Test
	void valueThatArrivesSlowlyIsNotSilence() {
		for (int i = 0; i < 100; i++) {
			this.silence.onWrite();
			assertThat(ticks(1)).containsOnly(Action.NONE);
			this.silence.onRead();
		}
	}

	private List<Action> ticks(int count) {
		return Stream.generate(this.silence::tick).limit(count).toList();
	}

}
