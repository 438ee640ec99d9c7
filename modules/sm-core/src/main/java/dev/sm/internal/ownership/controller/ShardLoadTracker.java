package dev.sm.internal.ownership.controller;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

import dev.sm.internal.ownership.LoadTrackingSettings;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Collects the loads that handlers report, for the planner. A shard's load survives its
 * move. The new owner's moving average starts from few measurements, so the former
 * owner's value is blended into it gradually. A load that nobody reports any more expires
 * after the maximum age.
 */
final class ShardLoadTracker {

	private final ServiceState state;

	private final LoadTrackingSettings settings;

	private final Map<String, Versioned<StatusDocument>> seen = new HashMap<>();

	private final Map<String, Known> known = new HashMap<>();

	private Map<String, Double> loads = Map.of();

	ShardLoadTracker(ServiceState state, LoadTrackingSettings settings) {
		this.state = state;
		this.settings = settings;
	}

	/**
	 * Returns the current loads.
	 * @return the loads by shard, immutable; a shard without a load is absent
	 */
	@SuppressWarnings("ReferenceEquality") // a changed document is another instance
	Map<String, Double> updateLoads(long nowNanos) {
		boolean changed = false;
		for (Map.Entry<String, Versioned<StatusDocument>> entry : this.state.statuses().entrySet()) {
			Versioned<StatusDocument> before = this.seen.put(entry.getKey(), entry.getValue());
			if (before != entry.getValue()) {
				extendValidity(entry.getKey(), before, nowNanos);
				changed |= recordLoads(entry.getKey(), entry.getValue().value(), nowNanos);
			}
		}
		Set<String> gone = new HashSet<>(this.seen.keySet());
		gone.removeAll(this.state.statuses().keySet());
		for (String participant : gone) {
			Versioned<StatusDocument> lastStatus = this.seen.remove(participant);
			extendValidity(participant, lastStatus, nowNanos);
		}
		changed |= this.known.entrySet().removeIf((load) -> isExpired(load.getKey(), load.getValue(), nowNanos));
		if (changed || this.known.values().stream().anyMatch(Known::fades)) {
			Map<String, Double> current = new HashMap<>();
			this.known.forEach((shard, load) -> current.put(shard, load.loadAt(nowNanos, this.settings)));
			this.loads = Collections.unmodifiableMap(current);
		}
		return this.loads;
	}

	/**
	 * Whether some loads of held shards are still missing: a new owner has not measured
	 * its shards yet, and only the previous controller knows the old values.
	 */
	boolean arePartial() {
		return !this.known.isEmpty() && this.state.statuses()
			.values()
			.stream()
			.anyMatch(
					(status) -> status.value().held().keySet().stream().anyMatch((id) -> !this.known.containsKey(id)));
	}

	/**
	 * Confirms the loads of a status that has just been replaced or deleted. They were
	 * valid until now, however long ago they were written.
	 */
	private void extendValidity(String participant, @Nullable Versioned<StatusDocument> document, long nowNanos) {
		if (document != null) {
			document.value()
				.held()
				.forEach((shard, held) -> this.known.computeIfPresent(shard,
						(id, load) -> load.isFrom(participant, held) ? load.confirmed(nowNanos) : load));
		}
	}

	private boolean recordLoads(String participant, StatusDocument status, long nowNanos) {
		boolean recorded = false;
		for (Map.Entry<String, StatusDocument.Held> entry : status.held().entrySet()) {
			StatusDocument.Held held = entry.getValue();
			if (held.hasLoad()) {
				this.known.compute(entry.getKey(), (shard, before) -> next(before, participant, held, nowNanos));
				recorded = true;
			}
		}
		return recorded;
	}

	/** Merges a reported load into what is known. A former owner's report is ignored. */
	private Known next(@Nullable Known before, String participant, StatusDocument.Held held, long nowNanos) {
		if (before == null) {
			return new Known(participant, held.epoch(), held.load(), Double.NaN, nowNanos, nowNanos);
		}
		if (held.epoch() < before.epoch) {
			return before;
		}
		if (held.epoch() > before.epoch) {
			return new Known(participant, held.epoch(), held.load(), before.loadAt(nowNanos, this.settings), nowNanos,
					nowNanos);
		}
		boolean faded = this.settings.sampleWeight(nowNanos - before.sinceNanos) > 0.95;
		return new Known(participant, held.epoch(), held.load(), faded ? Double.NaN : before.inherited,
				before.sinceNanos, nowNanos);
	}

	/**
	 * Whether a load has expired. It never does while its owner's status still has it,
	 * because a constant load is written only once.
	 */
	private boolean isExpired(String shard, Known load, long nowNanos) {
		if (nowNanos - load.confirmedAtNanos - this.settings.maxAge().toNanos() < 0) {
			return false;
		}
		StatusDocument.Held held = this.state.held(load.participant, shard);
		return held == null || !load.isFrom(load.participant, held);
	}

	/**
	 * Known load of one shard.
	 *
	 * @param epoch the ownership in which it was measured
	 * @param load the load that its owner reported last
	 * @param inherited the former owner's load, or {@code NaN} if there is none or it has
	 * faded out
	 * @param sinceNanos when this owner first reported a load
	 * @param confirmedAtNanos when the load was last known to be valid
	 */
	private record Known(String participant, long epoch, double load, double inherited, long sinceNanos,
			long confirmedAtNanos) {

		boolean isFrom(String reporter, StatusDocument.Held held) {
			return this.participant.equals(reporter) && this.epoch == held.epoch() && held.hasLoad();
		}

		Known confirmed(long nowNanos) {
			return new Known(this.participant, this.epoch, this.load, this.inherited, this.sinceNanos, nowNanos);
		}

		boolean fades() {
			return !Double.isNaN(this.inherited);
		}

		double loadAt(long nowNanos, LoadTrackingSettings settings) {
			return fades()
					? this.inherited + (this.load - this.inherited) * settings.sampleWeight(nowNanos - this.sinceNanos)
					: this.load;
		}

	}

}
