package dev.sm.internal.ownership.participant;

import dev.sm.internal.ownership.LoadTrackingSettings;
import dev.sm.internal.ownership.document.StatusDocument;

/**
 * Exponentially weighted moving average of the measured load of one shard. After each
 * half-life, older measurements count half. The weight depends on the time between
 * measurements, not on their number. Without a measurement, the load expires after the
 * maximum age. Mutable.
 */
final class SmoothedLoad {

	private final LoadTrackingSettings settings;

	private double average = Double.NaN;

	private long measuredAtNanos;

	SmoothedLoad(LoadTrackingSettings settings) {
		this.settings = settings;
	}

	/**
	 * Adds a measurement, and returns whether the load may have changed.
	 * @param measured the load. A negative, infinite or {@code NaN} value counts as no
	 * measurement, and only lets an old average expire
	 */
	boolean addMeasurement(double measured, long nowNanos) {
		boolean known = !Double.isNaN(this.average);
		boolean expired = !known || nowNanos - this.measuredAtNanos - this.settings.maxAge().toNanos() >= 0;
		if (!StatusDocument.Held.isLoad(measured)) {
			if (expired) {
				this.average = Double.NaN;
			}
			return known;
		}
		this.average = expired ? measured : this.average
				+ (measured - this.average) * this.settings.sampleWeight(nowNanos - this.measuredAtNanos);
		this.measuredAtNanos = nowNanos;
		return true;
	}

	/** Rounds a value to a few digits, to keep documents short. */
	private static double rounded(double value) {
		if (value < Float.MIN_NORMAL) {
			return 0;
		}
		double unit = Math.pow(10, Math.floor(Math.log10(value)) - 3);
		float rounded = (float) (Math.rint(value / unit) * unit);
		return (rounded <= Float.MAX_VALUE) ? Double.parseDouble(Float.toString(rounded)) : value;
	}

	/** The load, or {@code NaN} if it is not measured. */
	double load() {
		return Double.isNaN(this.average) ? Double.NaN : rounded(this.average);
	}

}
