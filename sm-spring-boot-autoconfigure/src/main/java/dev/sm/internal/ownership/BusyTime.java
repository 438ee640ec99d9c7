package dev.sm.internal.ownership;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The time that keyed methods and listeners spend for one shard, which is its measured
 * load. A run that has not ended counts too, or a shard whose listeners hang would look
 * idle. Thread-safe.
 */
public final class BusyTime {

	/** When each run began that has not ended. */
	private final List<Long> running = new ArrayList<>();

	private final LongSupplier clock;

	private long sampledAt;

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

	private void count(long beganAt, long now) {
		double nanos = (double) Math.min(now - beganAt, now - this.sampledAt);
		this.sum += nanos;
		// With its whole duration, or a few long runs would pass for a lasting overload.
		this.sumOfSquares += nanos * (now - beganAt);
	}

	/** Returns the load since the last sample. */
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
	 * A measured load, in busy microseconds a second.
	 *
	 * @param noise its standard deviation if runs arrive at random. It equals the load if
	 * one run has caused that, and is a tenth of it for a hundred equal runs
	 */
	public record Sample(long load, long noise) {

		public static final Sample IDLE = new Sample(0, 0);

	}

}
