package dev.sm.internal.operations.endpoint;

import java.time.Duration;
import java.util.Map;

import dev.sm.cache.PoolMigrations;
import dev.sm.cache.ShardedTemplates;
import dev.sm.event.OperatorLog;
import dev.sm.internal.coordination.session.MembershipStatus;
import dev.sm.internal.operations.event.Timeline;
import dev.sm.internal.operations.operator.OperatorService;
import dev.sm.manager.ShardManager;

/**
 * Operator services that have either shards or pools.
 */
final class OperatorServices {

	private OperatorServices() {
	}

	static OperatorService ofShards(Map<String, ShardManager> managers) {
		return ofShards(managers, OperatorLog.NONE);
	}

	/** Keys belong to the one fixed shard of the service {@code orders}. */
	static OperatorService ofShards(Map<String, ShardManager> managers, OperatorLog log) {
		return new OperatorService(managers, () -> new MembershipStatus(true, null, null),
				Map.of("orders", 1, "large", 0), new Timeline(System::currentTimeMillis, Duration.ZERO), null,
				() -> false, null, null, null, null, log, null);
	}

	static OperatorService ofPools(ShardedTemplates templates, PoolMigrations migrations) {
		return new OperatorService(Map.of(), null, null, null, templates, () -> true, () -> migrations, null, null,
				null, OperatorLog.NONE, null);
	}

}
