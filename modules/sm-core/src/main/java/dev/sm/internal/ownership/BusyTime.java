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
	private final List<Long> running = new ArrayList<>();

	private final LongSupplier clock;

	private long sampledAt;

	/** The busy nanoseconds since the last sample. */
	private double sum;

	private double sumOfSquares;

	BusyTime(LongSupplier clock) {
		this.clock = clock;
		this.sampledAt = clock.getAsLong();
	}

	/** Begins a run, and returns the argument for {@link #end}. */
	public synchronized long begin() {
		long now = this.clock.getAsLong();
		this.running.add(now);
		return now;
	}

	public synchronized void end(long beganAt) {
		this.running.remove(Long.valueOf(beganAt));
		count(beganAt, this.clock.getAsLong());
	}

	/** Adds the part of a run that falls after the last sample. */
	private void count(long beganAt, long now) {
		double nanos = (double) Math.min(now - beganAt, now - this.sampledAt);
		this.sum += nanos;
		// The noise uses the run's whole duration, and not only this part. Otherwise a
		// few long runs would look like a lasting overload.
		this.sumOfSquares += nanos * (now - beganAt);
	}

	/** Returns the load since the last sample, and begins the next one. */
	public synchronized Sample sample() {
		long now = this.clock.getAsLong();
		this.running.forEach((beganAt) -> count(beganAt, now));
		double scale = 1e6 / Math.max(1, now - this.sampledAt);
		Sample sample = new Sample(Math.round(this.sum * scale), Math.round(Math.sqrt(this.sumOfSquares) * scale));
		this.sampledAt = now;
		this.sum = 0;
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
