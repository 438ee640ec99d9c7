package dev.sm.internal.ownership;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Measures a shard's load as the time that keyed methods and listeners run for it. Runs
 * in progress count too. Otherwise a shard whose listeners hang would look idle.
 * Thread-safe.
 */
public final class BusyTime {

	/** The start times of the runs in progress. */
	private final List<Long> runningSinceNanos = new ArrayList<>();

	private final LongSupplier clock;

	private long sampledAtNanos;

	/** The busy nanoseconds since the last sample. */
	private double busyNanos;

	private double sumOfSquares;

	BusyTime(LongSupplier clock) {
		this.clock = clock;
		this.sampledAtNanos = clock.getAsLong();
	}

	/** Begins a run, and returns the argument for {@link #end}. */
	public synchronized long begin() {
		long nowNanos = this.clock.getAsLong();
		this.runningSinceNanos.add(nowNanos);
		return nowNanos;
	}

	public synchronized void end(long beganAtNanos) {
		this.runningSinceNanos.remove(Long.valueOf(beganAtNanos));
		count(beganAtNanos, this.clock.getAsLong());
	}

	/** Adds the part of a run that falls after the last sample. */
	private void count(long beganAtNanos, long nowNanos) {
		double nanos = (double) Math.min(nowNanos - beganAtNanos, nowNanos - this.sampledAtNanos);
		this.busyNanos += nanos;
		// The noise uses the run's whole duration, and not only this part. Otherwise a
		// few long runs would look like a lasting overload.
		this.sumOfSquares += nanos * (nowNanos - beganAtNanos);
	}

	/** Returns the load since the last sample, and begins the next one. */
	public synchronized Sample sample() {
		long nowNanos = this.clock.getAsLong();
		this.runningSinceNanos.forEach((beganAtNanos) -> count(beganAtNanos, nowNanos));
		double scale = 1e6 / Math.max(1, nowNanos - this.sampledAtNanos);
		Sample sample = new Sample(Math.round(this.busyNanos * scale),
				Math.round(Math.sqrt(this.sumOfSquares) * scale));
		this.sampledAtNanos = nowNanos;
		this.busyNanos = 0;
		this.sumOfSquares = 0;
		return sample;
	}

	/**
	 * A measured load, in busy microseconds per second.
	 *
	 * @param noise the standard deviation of the load, assuming that runs arrive at
	 * random. It equals the load for a single run, and is a tenth of the load for a
	 * hundred equal runs
	 */
	public record Sample(long load, long noise) {

		public static final Sample IDLE = new Sample(0, 0);

	}

}
