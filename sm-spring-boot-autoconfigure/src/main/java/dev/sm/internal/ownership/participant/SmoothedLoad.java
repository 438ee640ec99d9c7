package dev.sm.internal.ownership.participant;

import java.util.LinkedHashMap;
import java.util.Map;

import dev.sm.internal.ownership.LoadTrackingSettings;
import dev.sm.shard.ShardLoad;

/**
 * Exponentially weighted moving average of the measured load of one shard, for each
 * metric. After each half-life, older measurements count half. The weight depends on the
 * time between measurements, not on their number. A metric without a measurement expires
 * after the maximum age. Mutable.
 */
final class SmoothedLoad {

	private final LoadTrackingSettings settings;

	private final Map<String, Average> averages = new LinkedHashMap<>();

	private ShardLoad load = ShardLoad.none();

	SmoothedLoad(LoadTrackingSettings settings) {
		this.settings = settings;
	}

	/**
	 * Adds a measurement.
	 * @param measured the load; one without metrics only advances the time
	 */
	void measured(ShardLoad measured, long now) {
		long maxAge = this.settings.maxAge().toNanos();
		this.averages.values().removeIf((average) -> now - average.at - maxAge >= 0);
		measured.metrics()
			.forEach((metric, value) -> this.averages.merge(metric, new Average(value, now),
					(before, sample) -> new Average(
							before.value + (sample.value - before.value) * this.settings.sampleWeight(now - before.at),
							now)));
		Map<String, Double> metrics = new LinkedHashMap<>();
		this.averages.forEach((metric, average) -> metrics.put(metric, rounded(average.value)));
		this.load = new ShardLoad(metrics);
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

	ShardLoad load() {
		return this.load;
	}

	/** Average of one metric. */
	private record Average(double value, long at) {

	}

}
