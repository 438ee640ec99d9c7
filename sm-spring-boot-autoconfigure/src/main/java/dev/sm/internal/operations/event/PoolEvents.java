package dev.sm.internal.operations.event;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

import dev.sm.event.MigrationEvent;
import dev.sm.event.MigrationPhase;
import dev.sm.event.NodeEvent;
import dev.sm.event.PoolEvent;
import dev.sm.event.SmEvent;
import dev.sm.internal.cache.CacheListener;

/**
 * Listener that publishes the events of pools and their nodes. Thread-safe.
 */
public final class PoolEvents implements CacheListener {

	private final Consumer<SmEvent> events;

	private final Map<String, Map<String, Integer>> weights = new ConcurrentHashMap<>();

	/**
	 * @param events receives the events; must not block
	 */
	public PoolEvents(Consumer<SmEvent> events) {
		this.events = events;
	}

	@Override
	public void onCommand(String pool, String node, String operation, Outcome outcome, long nanos) {
	}

	@Override
	public void onEvent(String pool, String node, Event event) {
		if (event == Event.OPENED) {
			this.events.accept(new NodeEvent(pool, node, NodeEvent.Kind.OPENED));
		}
		else if (event == Event.CLOSED) {
			this.events.accept(new NodeEvent(pool, node, NodeEvent.Kind.CLOSED));
		}
	}

	@Override
	public void onStep(String pool, long migration, MigrationPhase step, Map<String, Integer> next, boolean aborted) {
		this.events.accept(new MigrationEvent(pool, migration, step, aborted));
		if (step != MigrationPhase.STABLE) {
			return;
		}
		Map<String, Integer> previous = this.weights.put(pool, next);
		if (!next.equals(previous)) {
			this.events.accept(new PoolEvent(pool, next));
		}
	}

}
