package dev.sm.system.caches;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * How a busy key is read and disturbed.
 *
 * @param load how long its query takes
 * @param editInterval the time between two evictions during the disturbance
 * @param stall whether the database stands still once during the disturbance
 */
record Situation(boolean sync, Caller caller, Duration load, Duration editInterval, boolean stall) {

	private static final List<Duration> LOADS = List.of(Duration.ofMillis(50), Duration.ofMillis(800),
			Duration.ofMillis(2500));

	private static final List<Duration> EDIT_INTERVALS = List.of(Duration.ofSeconds(3), Duration.ofMillis(400),
			Duration.ofMillis(100));

	/**
	 * Returns each combination of the first three properties. The other two rotate, so
	 * that each pair of values occurs.
	 */
	static List<Situation> all() {
		List<Situation> all = new ArrayList<>();
		for (int sync = 0; sync < 2; sync++) {
			for (int caller = 0; caller < Caller.values().length; caller++) {
				for (int load = 0; load < LOADS.size(); load++) {
					Duration interval = EDIT_INTERVALS.get((caller + load + 2 * (1 - sync)) % EDIT_INTERVALS.size());
					boolean stall = (caller / 2 + load + sync) % 2 == 1;
					all.add(new Situation(sync == 0, Caller.values()[caller], LOADS.get(load), interval, stall));
				}
			}
		}
		return all;
	}

	/**
	 * Returns the time between two edits after the disturbance. A cache must recover
	 * beside them, but none can if they leave no time for a few loads.
	 */
	Duration calmEditInterval() {
		return Collections.max(List.of(Duration.ofSeconds(5), this.load.multipliedBy(4)));
	}

	@Override
	public String toString() {
		return "%-7s %-17s load %4d ms, edit each %4d ms%s".formatted(this.sync ? "sync" : "no sync", this.caller,
				this.load.toMillis(), this.editInterval.toMillis(), this.stall ? ", stall" : "");
	}

	/** What the thread that calls the cached method has. */
	enum Caller {

		PLAIN, VIEW_BEFORE_QUERY, VIEW_AFTER_QUERY, TRANSACTION;

		boolean holdsConnection() {
			return this == VIEW_AFTER_QUERY || this == TRANSACTION;
		}

	}

}
