package dev.sm.internal.cache;

import java.time.Duration;

/**
 * Settings of the failover pool, which takes the keys of nodes whose circuit breaker is
 * open. Immutable.
 *
 * @param pool the name of the failover pool
 * @param ttl the maximum TTL of values in it, 1ms or more
 */
public record FailoverSettings(String pool, Duration ttl) {

}
