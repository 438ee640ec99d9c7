package dev.sm.shard;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Current load of a shard, by one or several metrics, such as CPU and bytes. The planner
 * balances participants by each of them. Units are free, and values are compared within a
 * service only. Immutable.
 *
 * @param metrics the value of each metric, 0 or more, by name: 1 to 50 letters, digits
 * and {@code . _ -}, at most 8 of them. A value that is negative, infinite or not a
 * number counts as not measured and is removed. If there is room for one metric only, the
 * first is shown
 */
public record ShardLoad(Map<String, Double> metrics) {

	/** The name of the metric for a load that is a single number. */
	public static final String DEFAULT_METRIC = "load";

	/** The maximum number of metrics in a load. */
	public static final int MAX_METRICS = 8;

	private static final ShardLoad NONE = new ShardLoad(Map.of());

	private static final Pattern NAME = Pattern.compile("[\\p{L}\\p{N}._\\-]{1,50}");

	public ShardLoad {
		Map<String, Double> measured = new LinkedHashMap<>();
		metrics.forEach((name, value) -> {
			if (!NAME.matcher(name).matches()) {
				throw new IllegalArgumentException("the name of a metric must be 1 to 50 letters, digits or one of ._- "
						+ "(was '" + ((name.length() > 64) ? name.substring(0, 64) + "..." : name) + "')");
			}
			if (value >= 0 && value <= Float.MAX_VALUE) {
				measured.put(name, value);
			}
		});
		if (metrics.size() > MAX_METRICS) {
			throw new IllegalArgumentException(
					"a load must have at most " + MAX_METRICS + " metrics (had " + metrics.size() + ")");
		}
		metrics = Collections.unmodifiableMap(measured);
	}

	/**
	 * Returns a load that is not measured.
	 * @return a load without metrics
	 */
	public static ShardLoad none() {
		return NONE;
	}

	/**
	 * Creates a load with the metric {@value #DEFAULT_METRIC}.
	 * @param value its value, 0 or more
	 * @return the load
	 */
	public static ShardLoad of(double value) {
		return of(DEFAULT_METRIC, value);
	}

	/**
	 * Creates a load with one metric.
	 * @param metric the name of the metric
	 * @param value its value, 0 or more
	 * @return the load
	 */
	public static ShardLoad of(String metric, double value) {
		return new ShardLoad(Map.of(metric, value));
	}

	/**
	 * Returns this load with another metric, or another value of an existing one.
	 * @param metric the name of the metric
	 * @param value its value, 0 or more
	 * @return the new load
	 */
	public ShardLoad and(String metric, double value) {
		Map<String, Double> more = new LinkedHashMap<>(this.metrics);
		more.put(metric, value);
		return new ShardLoad(more);
	}

	/**
	 * The value of the first metric.
	 * @return 0 or more, or {@code NaN} if nothing was measured
	 */
	public double value() {
		return this.metrics.isEmpty() ? Double.NaN : this.metrics.values().iterator().next();
	}

	/**
	 * The value of a metric.
	 * @param metric its name
	 * @return 0 or more, or {@code NaN} if it was not measured
	 */
	public double value(String metric) {
		return this.metrics.getOrDefault(metric, Double.NaN);
	}

	/** Whether nothing was measured. */
	public boolean isEmpty() {
		return this.metrics.isEmpty();
	}

}
