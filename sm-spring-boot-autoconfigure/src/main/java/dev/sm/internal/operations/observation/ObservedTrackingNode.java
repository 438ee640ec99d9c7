package dev.sm.internal.operations.observation;

import dev.sm.storage.KeyTracking;
import dev.sm.storage.TrackingStorage;

/** Node storage with invalidation messages whose commands are observed. */
final class ObservedTrackingNode extends ObservedNode<TrackingStorage> implements TrackingStorage {

	ObservedTrackingNode(TrackingStorage delegate, CommandObservations observations) {
		super(delegate, observations);
	}

	@Override
	public void track(KeyTracking tracking) {
		this.delegate.track(tracking);
	}

}
