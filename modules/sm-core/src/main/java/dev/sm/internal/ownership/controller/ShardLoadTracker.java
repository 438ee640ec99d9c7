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
	Map<String, Double> at(long now) {
		boolean changed = false;
		for (Map.Entry<String, Versioned<StatusDocument>> entry : this.state.statuses().entrySet()) {
			Versioned<StatusDocument> before = this.seen.put(entry.getKey(), entry.getValue());
			if (before != entry.getValue()) {
				extendValidity(entry.getKey(), before, now);
				changed |= recordLoads(entry.getKey(), entry.getValue().value(), now);
			}
		}
		Set<String> gone = new HashSet<>(this.seen.keySet());
		gone.removeAll(this.state.statuses().keySet());
		for (String participant : gone) {
			Versioned<StatusDocument> lastStatus = this.seen.remove(participant);
			extendValidity(participant, lastStatus, now);
		}
		changed |= this.known.entrySet().removeIf((load) -> isExpired(load.getKey(), load.getValue(), now));
		if (changed || this.known.values().stream().anyMatch(Known::fades)) {
			Map<String, Double> current = new HashMap<>();
			this.known.forEach((shard, load) -> current.put(shard, load.at(now, this.settings)));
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
	private void extendValidity(String participant, @Nullable Versioned<StatusDocument> document, long now) {
		if (document != null) {
			document.value()
				.held()
				.forEach((shard, held) -> this.known.computeIfPresent(shard,
						(id, load) -> load.isFrom(participant, held) ? load.confirmed(now) : load));
		}
	}

	private boolean recordLoads(String participant, StatusDocument status, long now) {
		boolean recorded = false;
		for (Map.Entry<String, StatusDocument.Held> entry : status.held().entrySet()) {
			StatusDocument.Held held = entry.getValue();
			if (held.hasLoad()) {
				this.known.compute(entry.getKey(), (shard, before) -> next(before, participant, held, now));
				recorded = true;
			}
		}
		return recorded;
	}

	/** Merges a reported load into what is known. A former owner's report is ignored. */
	private Known next(@Nullable Known before, String participant, StatusDocument.Held held, long now) {
		if (before == null) {
			return new Known(participant, held.epoch(), held.load(), Double.NaN, now, now);
		}
		if (held.epoch() < before.epoch) {
			return before;
		}
		if (held.epoch() > before.epoch) {
			return new Known(participant, held.epoch(), held.load(), before.at(now, this.settings), now, now);
		}
		boolean faded = this.settings.sampleWeight(now - before.since) > 0.95;
		return new Known(participant, held.epoch(), held.load(), faded ? Double.NaN : before.inherited, before.since,
				now);
	}

	/**
	 * Whether a load has expired. It never does while its owner's status still has it,
	 * because a constant load is written only once.
	 */
	private boolean isExpired(String shard, Known load, long now) {
		if (now - load.confirmedAt - this.settings.maxAge().toNanos() < 0) {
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
	 * @param since when this owner first reported a load
	 * @param confirmedAt when the load was last known to be valid
	 */
	private record Known(String participant, long epoch, double load, double inherited, long since, long confirmedAt) {

		boolean isFrom(String reporter, StatusDocument.Held held) {
			return this.participant.equals(reporter) && this.epoch == held.epoch() && held.hasLoad();
		}

		Known confirmed(long now) {
			return new Known(this.participant, this.epoch, this.load, this.inherited, this.since, now);
		}

		boolean fades() {
			return !Double.isNaN(this.inherited);
		}

		double at(long now, LoadTrackingSettings settings) {
			return fades() ? this.inherited + (this.load - this.inherited) * settings.sampleWeight(now - this.since)
					: this.load;
		}

	}

}
