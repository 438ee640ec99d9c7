package dev.sm.internal.job.machine;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

import org.jspecify.annotations.Nullable;

/** Jobs that wait for a time of one clock, the earliest first. */
final class Timers {

	private final TreeSet<Timer> queue = new TreeSet<>(
			Comparator.comparingLong(Timer::time).thenComparingLong(Timer::serial));

	private final Map<ShardJob, Timer> timers = new HashMap<>();

	private long serial;

	/** Replaces a job's timer; {@link Time#NEVER} removes it. */
	void set(ShardJob job, long time) {
		Timer old = this.timers.remove(job);
		if (old != null) {
			this.queue.remove(old);
		}
		if (time != Time.NEVER) {
			Timer timer = new Timer(time, this.serial++, job);
			this.timers.put(job, timer);
			this.queue.add(timer);
		}
	}

	long next() {
		return this.queue.isEmpty() ? Time.NEVER : this.queue.first().time();
	}

	/** Removes and returns a job whose time has come. */
	@Nullable ShardJob poll(long time) {
		if (next() > time) {
			return null;
		}
		ShardJob job = this.queue.first().job();
		set(job, Time.NEVER);
		return job;
	}

	private record Timer(long time, long serial, ShardJob job) {
	}

}
