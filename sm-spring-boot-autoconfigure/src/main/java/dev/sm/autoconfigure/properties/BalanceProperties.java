package dev.sm.autoconfigure.properties;

import java.time.Duration;

import dev.sm.internal.operations.diagnostics.PropertyChecks;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Distribution of shards over participants.
 *
 * @param maxMovesInFlight Maximum number of planned handoffs at the same time, 1 or more.
 * Grows with the number of shards by default.
 * @param tolerance Load above the average that a participant may have before shards move
 * away from it, from 0 to 1. 0.1 means 10 percent.
 * @param recoveryGrace Time that the shards of a lost participant stay reserved for it,
 * 0s or more.
 * @param zoneSpread Whether to spread the shards of a group over zones.
 * @param loadHalfLife Half-life of a load measurement, 0s or more. With 0s, only the
 * latest measurement counts.
 * @param loadMaxAge Time after which a load that is no longer measured is ignored, 1ms or
 * more.
 * @param coolDown Time after a move during which load balancing leaves the shard in
 * place, 0s or more.
 * @param measuredLoad Whether to balance by the time in keyed methods and inbox
 * listeners, in services whose handler gives no load.
 */
public record BalanceProperties(@Nullable Integer maxMovesInFlight, @DefaultValue("0.1") double tolerance,
		@DefaultValue("0s") Duration recoveryGrace, @DefaultValue("true") boolean zoneSpread,
		@DefaultValue("2m") Duration loadHalfLife, @DefaultValue("5m") Duration loadMaxAge,
		@DefaultValue("5m") Duration coolDown, @DefaultValue("false") boolean measuredLoad) {

	public BalanceProperties {
		PropertyChecks.positive("sm.balance.max-moves-in-flight", maxMovesInFlight);
		PropertyChecks.require(tolerance >= 0 && tolerance <= 1, "sm.balance.tolerance", tolerance,
				"between 0 and 1, where 0.1 is 10 percent");
		PropertyChecks.notNegative("sm.balance.recovery-grace", recoveryGrace);
		PropertyChecks.notNegative("sm.balance.load-half-life", loadHalfLife);
		PropertyChecks.positive("sm.balance.load-max-age", loadMaxAge);
		PropertyChecks.notNegative("sm.balance.cool-down", coolDown);
	}

}
