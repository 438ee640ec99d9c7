package dev.sm.internal.ownership;

import java.time.Duration;

/**
 * Settings for smoothing and using measured loads. Immutable.
 *
 * @param halfLife the time after which a measurement counts half; with 0 only the last
 * one counts
 * @param maxAge how long a load stays valid without a new measurement
 * @param coolDown how long load balancing leaves a shard in place after a move
 * @param measuredLoad whether to balance by {@link BusyTime} if no handler gives a load
 */
public record LoadTrackingSettings(Duration halfLife, Duration maxAge, Duration coolDown, boolean measuredLoad) {

	/**
	 * Returns the weight of a new measurement in the moving average.
	 * @param nanos the time since the last measurement
	 * @return 0 to 1
	 */
	public double sampleWeight(long nanos) {
		return this.halfLife.isZero() ? 1 : 1 - Math.pow(2, -(double) Math.max(0, nanos) / this.halfLife.toNanos());
	}

}
