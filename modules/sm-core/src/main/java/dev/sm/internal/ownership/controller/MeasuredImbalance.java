package dev.sm.internal.ownership.controller;

import java.time.Duration;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;

import dev.sm.internal.ownership.LoadTrackingSettings;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the planner gets the busy times that sm has measured. These vary by chance
 * and from host to host, so shards would never stop moving if every plan used them. They
 * are used for a single plan, after a participant has been clearly overloaded for three
 * samples in a row.
 */
final class MeasuredImbalance {

	/**
	 * How long an overload must last. This is longer than two samples, because a single
	 * pause of the JVM can distort two.
	 */
	private static final long MIN_OVERLOAD_NANOS = Duration.ofSeconds(21).toNanos();

	/** An excess below this many microseconds a second is not worth a move. */
	private static final double MIN_EXCESS_MICROS_PER_SECOND = 10_000;

	private final ServiceState state;

	private final LoadTrackingSettings settings;

	/** For each overloaded participant, when to act if it stays so. */
	private final Map<String, Long> dueAtNanos = new HashMap<>();

	/** Caches the total of each status, so that only changed ones are added up again. */
	private IdentityHashMap<StatusDocument, Total> totals = new IdentityHashMap<>();

	private @Nullable Long actedAtNanos;

	MeasuredImbalance(ServiceState state, LoadTrackingSettings settings) {
		this.state = state;
		this.settings = settings;
	}

	/** Returns the loads by shard if a plan should use them now, and otherwise none. */
	Map<String, Double> pollLoadsToBalance(long nowNanos) {
		Map<String, Double> loads = new HashMap<>();
		boolean coolingDown = this.actedAtNanos != null
				&& nowNanos - this.actedAtNanos < this.settings.coolDown().toNanos();
		if (this.settings.measuredLoad() && !coolingDown && updateAndCheckDue(nowNanos)) {
			this.actedAtNanos = nowNanos;
			this.dueAtNanos.clear();
			this.state.currentStatuses()
				.forEach((id, status) -> status.held().forEach((shard, held) -> loads.put(shard, held.shownLoad())));
		}
		return loads;
	}

	private boolean updateAndCheckDue(long nowNanos) {
		Map<String, StatusDocument> statuses = new HashMap<>(this.state.currentStatuses());
		statuses.values().removeIf((status) -> status.held().isEmpty());
		IdentityHashMap<StatusDocument, Total> current = new IdentityHashMap<>();
		statuses.values().forEach((status) -> current.put(status, this.totals.computeIfAbsent(status, Total::of)));
		this.totals = current;
		DoubleSummaryStatistics all = current.values().stream().mapToDouble(Total::perShard).summaryStatistics();
		statuses.values().removeIf((status) -> !Objects.requireNonNull(current.get(status)).isOverloadedAmong(all));
		this.dueAtNanos.keySet().retainAll(statuses.keySet());
		statuses.keySet().forEach((id) -> this.dueAtNanos.putIfAbsent(id, nowNanos + MIN_OVERLOAD_NANOS));
		return this.dueAtNanos.values().stream().anyMatch((deadlineNanos) -> nowNanos - deadlineNanos >= 0);
	}

	void wake(NextDeadline wakeUp) {
		this.dueAtNanos.values().forEach(wakeUp::at);
	}

	/** The loads of one participant's shards, and the variance of their sum. */
	private record Total(LongSummaryStatistics loads, double variance) {

		static Total of(StatusDocument status) {
			return new Total(
					status.held().values().stream().mapToLong((held) -> held.busy().load()).summaryStatistics(),
					status.held()
						.values()
						.stream()
						.mapToDouble((held) -> Math.pow((double) held.busy().noise(), 2))
						.sum());
		}

		/**
		 * Returns the mean load of a shard. Participants are compared by this and not by
		 * the sum, because one with more weight is meant to have more load.
		 */
		double perShard() {
			return this.loads.getAverage();
		}

		/**
		 * Whether this participant's load, without its noise, is over one and a half
		 * times the mean, and a quarter of it could move to the least loaded participant.
		 * The largest shard does not count as movable, because moving a single hot key
		 * only overloads the next owner.
		 * @param perShard the statistics of {@link #perShard()} over all participants
		 */
		boolean isOverloadedAmong(DoubleSummaryStatistics perShard) {
			double load = this.loads.getSum() - Math.sqrt(this.variance) - MIN_EXCESS_MICROS_PER_SECOND;
			double movable = load - this.loads.getMax() - perShard.getMin() * this.loads.getCount();
			return load > 1.5 * perShard.getAverage() * this.loads.getCount() && movable > load / 4;
		}

	}

}
