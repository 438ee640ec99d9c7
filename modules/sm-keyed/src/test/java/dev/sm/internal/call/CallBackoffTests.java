package dev.sm.internal.call;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** The pauses of a call that its owner turns away at once, again and again. */
class CallBackoffTests {

	@Test
	void theEndOfAHandoffIsNoticedWithin50Milliseconds() {
		assertThat(pausesWithin(Duration.ofSeconds(1))).allMatch((pause) -> pause.toMillis() <= 50);
	}

	@Test
	void anOutageCostsFewAttemptsAndItsEndIsNoticedWithinHalfASecond() {
		assertThat(pausesWithin(Duration.ofSeconds(30))).hasSizeLessThan(120)
			.allMatch((pause) -> pause.toMillis() <= 500);
	}

	private static List<Duration> pausesWithin(Duration time) {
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
