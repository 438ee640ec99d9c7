package dev.sm.internal.cache;

import java.time.Duration;

/**
 * Settings of a near cache. Immutable.
 *
 * @param maxEntries the maximum number of cached values, 1 or more
 * @param maxStaleness the maximum time since a node's last response for its cached values
 * to be used, 10ms or more
 */
public record NearSettings(int maxEntries, Duration maxStaleness) {

}
