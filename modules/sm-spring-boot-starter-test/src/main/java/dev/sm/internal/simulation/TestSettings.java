package dev.sm.internal.simulation;

import java.time.Duration;
import java.util.Set;

import dev.sm.coordination.Keys;
import dev.sm.internal.ownership.LoadTrackingSettings;
import dev.sm.internal.ownership.Application;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import org.jspecify.annotations.Nullable;

/** Settings of ownership for tests, which have no properties to take defaults from. */
public final class TestSettings {

	public static final LoadTrackingSettings LOADS = new LoadTrackingSettings(Duration.ofMinutes(2),
			Duration.ofMinutes(5), Duration.ofMinutes(5), false);

	private TestSettings() {
	}

	public static OwnershipSettings participant(String prefix, String id) {
		return new OwnershipSettings(prefix, "", Application.named("shop"), id, null, "", 1, null, Set.of(), true,
				Duration.ofSeconds(10), Duration.ofSeconds(5));
	}

	public static ServiceSettings service(String name, int count) {
		return service(name, count, OwnershipMode.EXCLUSIVE, Duration.ofSeconds(20), DropTimeoutPolicy.FENCE, null, 0.1,
				Duration.ZERO, true);
	}

	public static ServiceSettings service(String name, int count, OwnershipMode ownership, Duration handlerTimeout,
			DropTimeoutPolicy onDropTimeout, @Nullable Integer maxMovesInFlight, double tolerance,
			Duration recoveryGrace, boolean zoneSpread) {
		return service(name, count, ownership, handlerTimeout, onDropTimeout, maxMovesInFlight, tolerance,
				recoveryGrace, zoneSpread, LOADS);
	}

	public static ServiceSettings service(String name, int count, OwnershipMode ownership, Duration handlerTimeout,
			DropTimeoutPolicy onDropTimeout, @Nullable Integer maxMovesInFlight, double tolerance,
			Duration recoveryGrace, boolean zoneSpread, LoadTrackingSettings loads) {
		return new ServiceSettings(name, count, false, ownership, handlerTimeout, onDropTimeout, maxMovesInFlight,
				tolerance, recoveryGrace, zoneSpread, loads, Keys.MAX_VALUE_BYTES);
	}

	public static ServiceSettings withNamedShards(ServiceSettings from) {
		return new ServiceSettings(from.service(), 0, true, from.ownership(), from.handlerTimeout(),
				from.onDropTimeout(), from.maxMovesInFlight(), from.tolerance(), from.recoveryGrace(),
				from.zoneSpread(), from.loads(), from.documentBytes());
	}

	public static ServiceSettings withDocumentBytes(ServiceSettings from, int documentBytes) {
		return new ServiceSettings(from.service(), from.count(), from.namedShards(), from.ownership(),
				from.handlerTimeout(), from.onDropTimeout(), from.maxMovesInFlight(), from.tolerance(),
				from.recoveryGrace(), from.zoneSpread(), from.loads(), documentBytes);
	}

	public static ServiceSettings withMeasuredLoad(ServiceSettings settings, boolean measuredLoad) {
		return new ServiceSettings(settings.service(), settings.count(), settings.namedShards(), settings.ownership(),
				settings.handlerTimeout(), settings.onDropTimeout(), settings.maxMovesInFlight(), settings.tolerance(),
				settings.recoveryGrace(), settings.zoneSpread(),
				new LoadTrackingSettings(LOADS.halfLife(), LOADS.maxAge(), LOADS.coolDown(), measuredLoad),
				settings.documentBytes());
	}

}
