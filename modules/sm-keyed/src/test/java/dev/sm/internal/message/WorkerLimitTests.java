package dev.sm.internal.message;

import java.util.stream.Stream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class WorkerLimitTests {

	private final WorkerLimit limit = new WorkerLimit(8, 10);

	private long now;

	@Test
	void itRisesByOneEachStepAndFallsBackWhenThePoolIsBusy() {
		assertThat(Stream.of(false, false, false, false, true, true, true, false).map(this::step)).containsExactly(8, 9,
				10, 10, 9, 8, 8, 9);
	}

	@Test
	void eachBurstBeginsAtTheMinimum() {
		Stream.of(false, false, false).forEach(this::step);
		assertThat(this.limit.update(8, () -> false, this.now)).isEqualTo(KeyTaskQueue.NEVER);
		this.now += 100 * WorkerLimit.STEP_INTERVAL;
		assertThat(step(false)).isEqualTo(8);
	}

	private int step(boolean poolBusy) {
		this.now = this.limit.update(100, () -> poolBusy, this.now);
		return this.limit.get();
	}

}
