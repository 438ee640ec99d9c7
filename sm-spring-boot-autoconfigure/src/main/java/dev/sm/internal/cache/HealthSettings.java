package dev.sm.internal.cache;

import java.time.Duration;

/**
 * Settings of a node's circuit breaker and bulkhead. Immutable.
 *
 * @param failures the number of consecutive failed operations that open the circuit
 * breaker, 1 or more
 * @param probeInterval the delay before the first probe; it doubles with every failed
 * probe
 * @param maxProbeInterval the longest delay between two probes
 * @param maxInFlight the maximum number of operations in flight to one node, 1 or more; a
 * sixteenth of that while the node is slow
 */
public record HealthSettings(int failures, Duration probeInterval, Duration maxProbeInterval, int maxInFlight) {

	/** The default settings. */
	public static final HealthSettings DEFAULT = new HealthSettings(5, Duration.ofMillis(200), Duration.ofSeconds(5),
			1024);

	public HealthSettings {
		check(failures >= 1, "failures", "1 or more", failures);
		check(probeInterval.toMillis() >= 1, "probe-interval", "1ms or more", probeInterval);
		check(maxProbeInterval.compareTo(probeInterval) >= 0, "max-probe-interval", "'probe-interval' or more",
				maxProbeInterval);
		check(maxInFlight >= 1, "max-in-flight", "1 or more", maxInFlight);
	}

	private static void check(boolean condition, String name, String wanted, Object value) {
		if (!condition) {
			throw new IllegalArgumentException("'health." + name + "' must be " + wanted + " (was " + value + ")");
		}
	}

}
