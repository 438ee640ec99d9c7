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
 * @param maxInFlight the maximum number of operations in flight to one node, 1 or more
 */
public record HealthSettings(int failures, Duration probeInterval, Duration maxProbeInterval, int maxInFlight) {

}
