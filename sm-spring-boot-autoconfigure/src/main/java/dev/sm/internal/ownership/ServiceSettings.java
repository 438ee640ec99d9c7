package dev.sm.internal.ownership;

import java.time.Duration;

import dev.sm.coordination.Keys;
import dev.sm.internal.ownership.planner.PlanOptions;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import org.jspecify.annotations.Nullable;

/**
 * Settings for the ownership of one service's shards. Immutable. All participants of a
 * service should use the same settings; those of the controller apply.
 *
 * @param service the name of the service: one path segment of at most 200 characters
 * @param count the number of fixed shards, {@code "0"} to {@code count - 1}: 0 to 100,000
 * @param ownership what happens while the store is unavailable
 * @param handlerTimeout the timeout of one call of a handler, more than 0
 * @param onDropTimeout the policy for a drop that exceeds this timeout
 * @param maxMovesInFlight the maximum number of planned handoffs in flight, 1 or more, or
 * {@code null} for a default that grows with the number of shards
 * @param tolerance load above the average that a participant may have before shards are
 * moved away: 0.1 means 10 percent; 0 to 10
 * @param recoveryGrace how long shards stay reserved for a lost participant, 0 or more
 * @param zoneSpread whether the shards of a group, and a shard and its standbys, are
 * first spread evenly over zones
 * @param loads how measured loads are smoothed and used
 * @param documentBytes the maximum size of a document in one key, in bytes of UTF-8;
 * larger documents are split over several keys: 32 to {@link Keys#MAX_VALUE_BYTES}
 * @param maxRemoval the largest part of the shards that one refresh may remove: 0 to 1,
 * which is all
 */
public record ServiceSettings(String service, int count, OwnershipMode ownership, Duration handlerTimeout,
		DropTimeoutPolicy onDropTimeout, @Nullable Integer maxMovesInFlight, double tolerance, Duration recoveryGrace,
		boolean zoneSpread, LoadTrackingSettings loads, int documentBytes, double maxRemoval) {

	private static final double MAX_REMOVAL = 0.5;

	/** The maximum number of fixed shards of a service. */
	public static final int MAX_COUNT = 100_000;

	public ServiceSettings {
		if (service.isBlank() || service.length() > 200 || service.contains("/")) {
			throw new IllegalArgumentException(
					"'service' must be 1 to 200 characters without '/' (was '" + service + "')");
		}
		check(service, count >= 0 && count <= MAX_COUNT, "count", "between 0 and " + MAX_COUNT, count);
		check(service, !handlerTimeout.isNegative() && !handlerTimeout.isZero(), "handler-timeout", "more than 0",
				handlerTimeout);
		check(service, maxMovesInFlight == null || maxMovesInFlight > 0, "max-moves-in-flight", "1 or more",
				maxMovesInFlight);
		check(service, tolerance >= 0 && tolerance <= 10, "tolerance", "between 0 and 10", tolerance);
		check(service, !recoveryGrace.isNegative(), "recovery-grace", "0 or more", recoveryGrace);
		check(service, documentBytes >= 32 && documentBytes <= Keys.MAX_VALUE_BYTES, "document-bytes",
				"between 32 and " + Keys.MAX_VALUE_BYTES, documentBytes);
		check(service, maxRemoval >= 0 && maxRemoval <= 1, "max-removal", "between 0 and 1", maxRemoval);
	}

	/**
	 * Creates settings with the largest documents that fit into one key.
	 * @param ownership what happens while the store is unavailable
	 * @param handlerTimeout the timeout of one call of a handler
	 * @param onDropTimeout the policy for a drop that exceeds this timeout
	 * @param maxMovesInFlight the maximum number of planned handoffs in flight, or {@code
	 * null}
	 * @param tolerance load above the average that a participant may have before shards
	 * are moved away
	 * @param recoveryGrace how long shards stay reserved for a lost participant
	 * @param zoneSpread whether the shards of a group are first spread evenly over zones
	 * @param loads how measured loads are smoothed and used
	 */
	public ServiceSettings(String service, int count, OwnershipMode ownership, Duration handlerTimeout,
			DropTimeoutPolicy onDropTimeout, @Nullable Integer maxMovesInFlight, double tolerance,
			Duration recoveryGrace, boolean zoneSpread, LoadTrackingSettings loads) {
		this(service, count, ownership, handlerTimeout, onDropTimeout, maxMovesInFlight, tolerance, recoveryGrace,
				zoneSpread, loads, Keys.MAX_VALUE_BYTES, MAX_REMOVAL);
	}

	/**
	 * Creates settings with the defaults for loads.
	 * @param ownership what happens while the store is unavailable
	 * @param handlerTimeout the timeout of one call of a handler
	 * @param onDropTimeout the policy for a drop that exceeds this timeout
	 * @param maxMovesInFlight the maximum number of planned handoffs in flight, or {@code
	 * null}
	 * @param tolerance load above the average that a participant may have before shards
	 * are moved away
	 * @param recoveryGrace how long shards stay reserved for a lost participant
	 * @param zoneSpread whether the shards of a group are first spread evenly over zones
	 */
	public ServiceSettings(String service, int count, OwnershipMode ownership, Duration handlerTimeout,
			DropTimeoutPolicy onDropTimeout, @Nullable Integer maxMovesInFlight, double tolerance,
			Duration recoveryGrace, boolean zoneSpread) {
		this(service, count, ownership, handlerTimeout, onDropTimeout, maxMovesInFlight, tolerance, recoveryGrace,
				zoneSpread, LoadTrackingSettings.defaults());
	}

	/** Creates settings with the defaults for a service. */
	public static ServiceSettings of(String service, int count) {
		return new ServiceSettings(service, count, OwnershipMode.EXCLUSIVE, Duration.ofSeconds(20),
				DropTimeoutPolicy.FENCE, null, PlanOptions.defaults().tolerance(), Duration.ZERO, true);
	}

	/**
	 * Returns these settings with smaller documents, for tests.
	 * @param documentBytes the maximum size of a document in one key
	 */
	public ServiceSettings withDocumentBytes(int documentBytes) {
		return new ServiceSettings(this.service, this.count, this.ownership, this.handlerTimeout, this.onDropTimeout,
				this.maxMovesInFlight, this.tolerance, this.recoveryGrace, this.zoneSpread, this.loads, documentBytes,
				this.maxRemoval);
	}

	/**
	 * Returns these settings with another limit for removals.
	 * @param maxRemoval the largest part of the shards that one refresh may remove
	 */
	public ServiceSettings withMaxRemoval(double maxRemoval) {
		return new ServiceSettings(this.service, this.count, this.ownership, this.handlerTimeout, this.onDropTimeout,
				this.maxMovesInFlight, this.tolerance, this.recoveryGrace, this.zoneSpread, this.loads,
				this.documentBytes, maxRemoval);
	}

	/** The options for the planner of this service. */
	public PlanOptions planOptions() {
		return new PlanOptions(this.tolerance, this.zoneSpread);
	}

	private static void check(String service, boolean valid, String what, String expected, @Nullable Object actual) {
		if (!valid) {
			throw new IllegalArgumentException(
					"'" + what + "' of service '" + service + "' must be " + expected + " (was " + actual + ")");
		}
	}

}
