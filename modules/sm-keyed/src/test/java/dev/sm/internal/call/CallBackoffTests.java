package dev.sm.internal.call;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** The backoff of a call that its owner immediately rejects on every attempt. */
class CallBackoffTests {

	@Test
	void backoffIsAtMost50MillisecondsDuringTheFirstSecond() {
		assertThat(backoffsWithin(Duration.ofSeconds(1))).allMatch((pause) -> pause.toMillis() <= 50);
	}

	@Test
	void longOutageCausesFewRetriesWithABackoffOfAtMost500Milliseconds() {
		assertThat(backoffsWithin(Duration.ofSeconds(30))).hasSizeLessThan(120)
			.allMatch((pause) -> pause.toMillis() <= 500);
	}

	private static List<Duration> backoffsWithin(Duration time) {
		List<Duration> pauses = new ArrayList<>();
		long waited = 0;
		while (waited < time.toNanos()) {
			Duration pause = CallClient.backoff(pauses.size(), waited);
			pauses.add(pause);
			waited += pause.toNanos();
		}
		return pauses;
	}

}
