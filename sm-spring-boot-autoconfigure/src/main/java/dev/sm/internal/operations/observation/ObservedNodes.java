package dev.sm.internal.operations.observation;

import java.time.Duration;

import dev.sm.internal.cache.NodeDecorator;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.TrackingStorage;
import io.micrometer.observation.ObservationRegistry;

/**
 * Decorator that creates an observation {@code sm.cache.command} for each command from a
 * pool to a node. It costs nothing while the registry is inactive. Thread-safe.
 */
public final class ObservedNodes implements NodeDecorator {

	private final ObservationRegistry registry;

	public ObservedNodes(ObservationRegistry registry) {
		this.registry = registry;
	}

	@Override
	public NodeStorage decorate(String pool, String node, Duration timeout, NodeStorage storage) {
		if (ObservationRegistry.NOOP.equals(this.registry)) {
			return storage;
		}
		CommandObservations observations = new CommandObservations(this.registry, pool, node, timeout);
		return (storage instanceof TrackingStorage tracking) ? new ObservedTrackingNode(tracking, observations)
				: new ObservedNode<>(storage, observations);
	}

}
