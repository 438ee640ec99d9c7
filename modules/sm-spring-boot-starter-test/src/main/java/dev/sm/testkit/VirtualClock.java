package dev.sm.testkit;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;

import dev.sm.internal.simulation.SimulatedProcess;
import dev.sm.internal.simulation.SimulationTimeline;

/**
 * The time of a {@link SimulatedCluster}: it passes only when the test advances the
 * cluster. To be used on the test's thread.
 */
public final class VirtualClock extends Clock {

	private final SimulationTimeline time;

	private ZoneId zone;

	VirtualClock(SimulationTimeline time) {
		this(time, ZoneOffset.UTC);
	}

	private VirtualClock(SimulationTimeline time, ZoneId zone) {
		this.time = time;
		this.zone = zone;
	}

	void setZone(ZoneId zone) {
		this.zone = zone;
	}

	@Override
	public ZoneId getZone() {
		return this.zone;
	}

	@Override
	public Clock withZone(ZoneId zone) {
		return new VirtualClock(this.time, zone);
	}

	@Override
	public Instant instant() {
		return Instant.ofEpochMilli(SimulatedProcess.START_EPOCH_MILLIS).plus(elapsed());
	}

	/**
	 * How long the cluster has run.
	 * @return the time since it was made
	 */
	public Duration elapsed() {
		return Duration.ofNanos(this.time.nowNanos());
	}

}
