package dev.sm.internal.ownership.planner;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

import org.jspecify.annotations.Nullable;

/**
 * Running instance as the planner sees it. Immutable.
 *
 * @param zone the zone that it runs in, or {@code ""} if that is unknown
 * @param weight its share relative to other participants: 0 (holds nothing) or more
 * @param maxShards the maximum number of shards that it may hold, or {@code null} for no
 * limit
 * @param tags its tags, for shards that require them
 * @param draining whether it must hand off all its shards
 */
public record Participant(String id, String zone, double weight, @Nullable Integer maxShards, Set<String> tags,
		boolean draining) {

	public Participant {
		if (!(weight >= 0 && weight <= 1_000_000)) {
			throw new IllegalArgumentException(
					"'weight' of participant '" + id + "' must be between 0 and 1000000 (was " + weight + ")");
		}
		if (maxShards != null && maxShards < 0) {
			throw new IllegalArgumentException(
					"'max-shards' of participant '" + id + "' must not be negative (was " + maxShards + ")");
		}
		tags = Collections.unmodifiableSet(new TreeSet<>(tags));
	}

}
