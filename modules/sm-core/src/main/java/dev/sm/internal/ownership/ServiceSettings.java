package dev.sm.internal.ownership;

import java.time.Duration;

import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import org.jspecify.annotations.Nullable;

/**
 * Settings for the ownership of one service's shards. Immutable. All participants of a
 * service should use the same settings; those of the controller apply.
 *
 * @param service the name of the service
 * @param count the number of fixed shards, {@code "0"} to {@code count - 1}
 * @param namedShards whether a {@code @ShardIds} method names the shards
 * @param ownership what happens while the store is unavailable
 * @param handlerTimeout the timeout of one call of a handler
 * @param onDropTimeout the policy for a drop that exceeds this timeout
 * @param maxMovesInFlight the maximum number of planned handoffs in flight, or
 * {@code null} for a default that grows with the number of shards
 * @param tolerance load above the average that a participant may have before shards are
 * moved away: 0.1 means 10 percent
 * @param recoveryGrace how long shards stay reserved for a lost participant
 * @param zoneSpread whether the shards of a group are first spread evenly over zones
 * @param loads how measured loads are smoothed and used
 * @param documentBytes the maximum size of a document in one key, in bytes of UTF-8;
 * larger documents are split over several keys
 */
public record ServiceSettings(String service, int count, boolean namedShards, OwnershipMode ownership,
		Duration handlerTimeout, DropTimeoutPolicy onDropTimeout, @Nullable Integer maxMovesInFlight, double tolerance,
		Duration recoveryGrace, boolean zoneSpread, LoadTrackingSettings loads, int documentBytes) {

	/** The maximum number of fixed shards of a service. */
	public static final int MAX_COUNT = 100_000;

}
