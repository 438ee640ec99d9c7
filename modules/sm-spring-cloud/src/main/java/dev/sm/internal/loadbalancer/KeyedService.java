package dev.sm.internal.loadbalancer;

import java.time.Duration;
import java.util.function.Function;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumSpec;

/**
 * Settings of a discovered service whose requests are routed by key. Immutable.
 *
 * @param key extracts the normalized key of a request
 * @param algorithm the name of the continuum algorithm
 * @param keepInstances how long the last instances are used if discovery returns none: 0
 * or more
 * @param retries the maximum number of further instances that a failed request is sent
 * to: 0 or more
 * @param zone the preferred zone, or {@code ""} for none
 */
public record KeyedService(String name, RequestKey key, String algorithm, Function<ContinuumSpec, Continuum> continuum,
		Duration keepInstances, int retries, String zone) {

}
