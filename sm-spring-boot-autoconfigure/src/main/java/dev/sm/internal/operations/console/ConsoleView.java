package dev.sm.internal.operations.console;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.cache.MigrationStatus;
import dev.sm.cache.PoolDescription;
import dev.sm.internal.operations.event.Timeline.Handoffs;
import dev.sm.internal.operations.event.TimelineEntry;
import dev.sm.manager.ServiceDescription;

/**
 * State that the console shows at one time. Immutable.
 *
 * @param session the state of this instance's session
 * @param migrations the status of each pool's migration, by the pool's name
 * @param nodes the metrics of the cache nodes
 * @param timeline the latest changes, the oldest first
 * @param handoffs the number and the longest gap of handoffs
 */
public record ConsoleView(SessionState session, Map<String, ServiceDescription> services,
		Map<String, PoolDescription> pools, Map<String, MigrationStatus> migrations, List<NodeMetrics> nodes,
		List<TimelineEntry> timeline, Handoffs handoffs) {

	/** A view without data. */
	static final ConsoleView NOTHING = new ConsoleView(SessionState.UNKNOWN, Map.of(), Map.of(), Map.of(), List.of(),
			List.of(), new Handoffs(0, 0));

	public ConsoleView {
		services = Collections.unmodifiableMap(new TreeMap<>(services));
		pools = Collections.unmodifiableMap(new TreeMap<>(pools));
		migrations = Collections.unmodifiableMap(new TreeMap<>(migrations));
		nodes = List.copyOf(nodes);
		timeline = List.copyOf(timeline);
	}

}
