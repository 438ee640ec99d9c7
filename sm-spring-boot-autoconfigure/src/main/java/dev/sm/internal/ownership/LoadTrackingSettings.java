package dev.sm.internal.ownership;

import java.time.Duration;

/**
 * Settings for smoothing and using measured loads. Immutable.
 *
 * @param halfLife the time after which a measurement counts half: 0 (only the last one
 * counts) or more
 * @param maxAge how long a load stays valid without a new measurement, more than 0
 * @param coolDown how long load balancing leaves a shard in place after a move, 0 or more
 */
public record LoadTrackingSettings(Duration halfLife, Duration maxAge, Duration coolDown) {

	public LoadTrackingSettings {
		check(!halfLife.isNegative(), "load-half-life", "0 or more", halfLife);
		check(!maxAge.isNegative() && !maxAge.isZero(), "load-max-age", "more than 0", maxAge);
		check(!coolDown.isNegative(), "cool-down", "0 or more", coolDown);
	}

	/**
	 * The defaults: a half-life of two minutes, a maximum age and a cool-down of five
	 * minutes.
	 */
	public static LoadTrackingSettings defaults() {
		return new LoadTrackingSettings(Duration.ofMinutes(2), Duration.ofMinutes(5), Duration.ofMinutes(5));
	}

	/**
	 * The weight of a new measurement against the old average.
	 * @param nanos the time since the last measurement
	 * @return 0 to 1
	 */
	public double way(long nanos) {
		return this.halfLife.isZero() ? 1 : 1 - Math.pow(2, -(double) Math.max(0, nanos) / this.halfLife.toNanos());
	}

	private static void check(boolean valid, String what, String expected, Duration actual) {
		if (!valid) {
			throw new IllegalArgumentException("'" + what + "' must be " + expected + " (was " + actual + ")");
		}
	}

}
