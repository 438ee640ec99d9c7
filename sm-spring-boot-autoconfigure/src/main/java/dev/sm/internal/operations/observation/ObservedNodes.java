package dev.sm.internal.operations.observation;

import java.time.Duration;

import dev.sm.internal.cache.NodeDecorator;
import dev.sm.internal.concurrent.TimeoutScheduler;
import dev.sm.storage.KeyTracking;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.TrackingStorage;
import io.micrometer.observation.ObservationRegistry;

/**
 * Decorator that creates an observation {@code sm.cache.command} for each command from a
 * pool to a node. It costs nothing while the registry is inactive. Thread-safe.
 */
public final class ObservedNodes implements NodeDecorator, AutoCloseable {

	private final ObservationRegistry registry;

	private final TimeoutScheduler timeouts = new TimeoutScheduler("sm-observation-deadlines", System::nanoTime);

	public ObservedNodes(ObservationRegistry registry) {
		this.registry = registry;
	}

	@Override
	public NodeStorage decorate(String pool, String node, Duration timeout, NodeStorage storage) {
		if (ObservationRegistry.NOOP.equals(this.registry)) {
			return storage;
		}
		CommandObservations observations = new CommandObservations(this.registry, this.timeouts, pool, node, timeout);
		return (storage instanceof TrackingStorage tracking) ? new ObservedTrackingNode(tracking, observations)
				: new ObservedNode<>(storage, observations);
	}

	@Override
	public void close() {
		this.timeouts.close();
	}

	private static final class ObservedTrackingNode extends ObservedNode<TrackingStorage> implements TrackingStorage {

		private ObservedTrackingNode(TrackingStorage delegate, CommandObservations observations) {
			super(delegate, observations);
		}

		@Override
		public void track(KeyTracking tracking) {
			this.delegate.track(tracking);
		}

	}

}
