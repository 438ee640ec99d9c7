package dev.sm.internal.ownership.participant;

import java.time.Duration;
import java.util.Random;

import dev.sm.internal.ownership.LoadTrackingSettings;
import dev.sm.internal.simulation.TestSettings;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

class SmoothedLoadTests {

	private final LoadTrackingSettings settings = TestSettings.LOADS;

	private final SmoothedLoad load = new SmoothedLoad(this.settings);

	@Test
	void firstMeasurementCountsInFull() {
		this.load.addMeasurement(12.3456, 0);
		assertThat(this.load.load()).isEqualTo(12.35);
	}

	@Test
	void afterAHalfLifeTheOldCountsHalf() {
		this.load.addMeasurement(100, 0);
		this.load.addMeasurement(200, minutes(2));
		assertThat(this.load.load()).isEqualTo(150);
	}

	@Test
	void howOftenItIsMeasuredMeansNothing() {
		this.load.addMeasurement(100, 0);
		for (int i = 1; i <= 120; i++) {
			this.load.addMeasurement(200, Duration.ofSeconds(i).toNanos());
		}
		assertThat(this.load.load()).isCloseTo(150, within(0.1));
	}

	@Test
	void loadThatIsNotMeasuredIsForgotten() {
		this.load.addMeasurement(10, 0);
		this.load.addMeasurement(Double.NaN, minutes(4));
		assertThat(this.load.load()).isEqualTo(10);
		this.load.addMeasurement(Double.NaN, minutes(5));
		assertThat(this.load.load()).isNaN();
	}

	@Test
	void oddLoadsCountAsNotMeasured() {
		this.load.addMeasurement(10, 0);
		this.load.addMeasurement(-1, minutes(1));
		this.load.addMeasurement(Double.POSITIVE_INFINITY, minutes(2));
		assertThat(this.load.load()).isEqualTo(10);
	}

	@Test
	void withoutAHalfLifeTheLastMeasurementCounts() {
		SmoothedLoad raw = new SmoothedLoad(
				new LoadTrackingSettings(Duration.ZERO, Duration.ofMinutes(5), Duration.ZERO, false));
		raw.addMeasurement(1, 0);
		raw.addMeasurement(9, 1);
		assertThat(raw.load()).isEqualTo(9);
	}

	@Test
	void noiseIsSmoothedAway() {
		Random random = new Random(7);
		double worst = 0;
		for (int i = 0; i < 1000; i++) {
			this.load.addMeasurement(100 * (0.8 + 0.4 * random.nextDouble()), i * Duration.ofSeconds(30).toNanos());
			worst = (i > 20) ? Math.max(worst, Math.abs(this.load.load() - 100)) : 0;
		}
		assertThat(worst).as("seed 7").isLessThan(13);
	}

	@Test
	void nothingIsTooLargeOrTooSmall() {
		this.load.addMeasurement(Float.MAX_VALUE, 0);
		assertThat(this.load.load()).isPositive().isFinite();
		this.load.addMeasurement(Double.MIN_VALUE, minutes(5));
		assertThat(this.load.load()).isZero();
	}

	private static long minutes(int minutes) {
		return Duration.ofMinutes(minutes).toNanos();
	}

}
