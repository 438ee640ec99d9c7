package dev.sm.internal.ownership.controller;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.Offer.Stage;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.planner.Participant;
import dev.sm.internal.ownership.planner.Plan;
import dev.sm.internal.ownership.planner.PlanOptions;
import dev.sm.internal.ownership.planner.PlanRequest;
import dev.sm.internal.ownership.planner.Planner;
import dev.sm.internal.ownership.view.RequestedShards;
import dev.sm.internal.ownership.view.ServiceState;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * Translates the documents of a service into a {@link PlanRequest}, and runs the planner
 * on it. The planner knows nothing of offers, starting instances or the recovery grace
 * period. This class expresses them as exclusions, preferences and limits.
 */
final class PlanRequestFactory {

	/**
	 * How long a new controller waits for missing loads before it balances without them.
	 */
	private static final Duration LOAD_WARM_UP = Duration.ofSeconds(30);

	private final ServiceSettings settings;

	private final ServiceState state;

	private final RequestedShards requested;

	private final Planner planner = new Planner();

	/**
	 * The participants of the last plan, including those that have left but are awaited.
	 */
	private final Map<String, Participant> lastSeen = new HashMap<>();

	private final KnownOwners owners;

	private final ShardLoadTracker loads;

	private List<ShardSpec> specs = List.of();

	private long specVersion = -1;

	private Set<String> offered = Set.of();

	private OptionalLong warmUpUntilNanos = OptionalLong.empty();

	PlanRequestFactory(ServiceSettings settings, ServiceState state) {
		this.settings = settings;
		this.state = state;
		this.requested = state.requested();
		this.owners = new KnownOwners(state);
		this.loads = new ShardLoadTracker(state, settings.loads());
	}

	/**
	 * Computes a plan in which an awaited participant keeps its shards and gets no
	 * others.
	 * @param awaited participants that have left, but may come back
	 * @param measured the loads from {@link MeasuredImbalance}, which has its own
	 * cool-down
	 * @param failing the owners from {@link FailingOwners}, by shard
	 */
	Plan plan(Set<String> awaited, Map<String, Double> measured, Map<String, String> failing, long nowNanos) {
		Map<String, String> reserved = reservedShards(awaited);
		Map<String, Participant> participants = updateParticipants(awaited, reserved.values());
		List<ShardSpec> shards = specs();
		this.owners.refresh(participants, nowNanos);
		Map<String, Double> loads = this.loads.updateLoads(nowNanos);
		Set<String> resting = updateResting(participants.values(), nowNanos);
		// Busy times are used only if no handler reports loads, and all shards have the
		// same weight. With different weights, the next plan would undo the moves.
		if (!measured.isEmpty() && loads.isEmpty() && shards.stream().map(ShardSpec::weight).distinct().count() == 1) {
			loads = measured;
			resting = Set.of();
		}
		PlanOptions options = new PlanOptions(this.settings.tolerance(), this.settings.zoneSpread());
		// Guarantee O4: plan from the owners that are recorded in the store. Otherwise a
		// new controller would compute a different assignment, and move shards.
		PlanRequest request = new PlanRequest(shards, List.copyOf(participants.values()), this.owners.owners(),
				preferred(reserved), loads, resting, excluded(), options);
		for (Map.Entry<String, String> shard : failing.entrySet()) {
			Plan elsewhere = planElsewhere(request, shard.getKey(), shard.getValue());
			if (elsewhere != null) {
				this.owners.planned(null);
				return elsewhere;
			}
		}
		Plan plan = this.planner.plan(request);
		this.owners.planned(plan);
		return plan;
	}

	/**
	 * Returns a plan that gives one shard another owner and changes nothing else, or
	 * {@code null} if there is none. It pretends that a participant has the shard
	 * already, and sees whether the planner would leave it at that. Participants take
	 * turns by their ids, so that two broken hosts do not pass the shard back and forth.
	 */
	private @Nullable Plan planElsewhere(PlanRequest request, String shard, String owner) {
		List<String> candidates = new ArrayList<>(this.state.registrations().keySet());
		Collections.rotate(candidates, -candidates.indexOf(owner));
		candidates.remove(owner);
		for (String candidate : candidates) {
			Map<String, String> owners = new HashMap<>(request.owners());
			owners.put(shard, candidate);
			Plan plan = this.planner.plan(new PlanRequest(request.shards(), request.participants(), owners,
					request.preferred(), request.loads(), request.resting(), request.excluded(), request.options()));
			if (plan.moves().isEmpty() && candidate.equals(plan.targets().get(shard))) {
				return plan;
			}
		}
		return null;
	}

	/** Makes the next term as controller begin with a new {@link #LOAD_WARM_UP}. */
	void resetWarmUp() {
		this.warmUpUntilNanos = OptionalLong.empty();
	}

	/**
	 * Returns the shards that load balancing must not move. Usually, these have moved
	 * recently. But a new controller lacks the loads of shards that have just moved, such
	 * as those of the previous controller, and would swap shards for no good reason. So
	 * all shards rest during its warm-up, unless a participant has none yet.
	 */
	private Set<String> updateResting(Collection<Participant> participants, long nowNanos) {
		if (this.warmUpUntilNanos.isEmpty()) {
			this.warmUpUntilNanos = OptionalLong.of(nowNanos + LOAD_WARM_UP.toNanos());
		}
		Map<String, String> owners = this.owners.owners();
		boolean warmingUp = nowNanos - this.warmUpUntilNanos.getAsLong() < 0 && this.loads.arePartial();
		return (warmingUp && allHoldShards(participants, owners)) ? owners.keySet()
				: this.owners.resting(this.settings.loads().coolDown().toNanos(), nowNanos);
	}

	private static boolean allHoldShards(Collection<Participant> participants, Map<String, String> owners) {
		Set<String> holders = new HashSet<>(owners.values());
		return participants.stream().allMatch((each) -> each.draining() || holders.contains(each.id()));
	}

	/**
	 * Returns all shards that should have an owner: the fixed ones, unless their spec was
	 * replaced, and those that were added or are offered.
	 * @return the specs, the same list as long as they are unchanged
	 */
	List<ShardSpec> specs() {
		Set<String> offered = this.state.offered();
		if (this.specVersion != this.requested.version() || !offered.equals(this.offered)) {
			this.offered = offered;
			this.specVersion = this.requested.version();
			this.specs = readSpecs();
			this.owners.planned(null);
		}
		return this.specs;
	}

	private List<ShardSpec> readSpecs() {
		ShardCount known = this.state.count();
		int count = (known != null) ? known.assignable() : this.settings.count();
		List<ShardSpec> specs = new ArrayList<>(count + this.requested.specs().size());
		for (int i = 0; i < count; i++) {
			String id = Integer.toString(i);
			if (!this.requested.specs().containsKey(id) && !this.requested.unreadableSpecs().contains(id)) {
				specs.add(ShardSpec.of(id));
			}
		}
		this.requested.specs().forEach((id, spec) -> {
			if (known == null || !known.drops(id)) {
				specs.add(spec);
			}
		});
		for (String id : this.offered) {
			if (!this.requested.stored().containsKey(id) && !ShardCount.isFixed(id, count)) {
				specs.add(ShardSpec.of(id));
			}
		}
		return List.copyOf(specs);
	}

	/**
	 * Returns the shards that awaited participants owned and were not ordered to drop,
	 * each with its participant.
	 */
	private Map<String, String> reservedShards(Set<String> awaited) {
		Map<String, String> reserved = new HashMap<>();
		for (String id : awaited) {
			ServiceState.entries(this.state.assignments().get(id)).forEach((shard, item) -> {
				if (item.mark() == AssignmentDocument.Mark.OWN) {
					reserved.put(shard, id);
				}
			});
		}
		return reserved;
	}

	private Map<String, Participant> updateParticipants(Set<String> awaited, Collection<String> keepers) {
		Map<String, Participant> participants = new TreeMap<>();
		this.state.registrations()
			.forEach((id, registration) -> participants.put(id,
					registration.value().participant(id, this.state.drains().contains(id))));
		// Guarantee O8: a starting instance may not have loaded its data yet, so it must
		// not take shards from instances that are ready.
		leaveOutStarting(participants);
		this.lastSeen.putAll(participants);
		this.lastSeen.keySet().removeIf((id) -> !participants.containsKey(id) && !awaited.contains(id));
		for (String id : awaited) {
			participants.computeIfAbsent(id, (gone) -> placeholder(gone, this.lastSeen.get(gone), keepers));
		}
		return participants;
	}

	/**
	 * Marks participants as draining if another that can take shards is at a later stage
	 * of its startup. Those at the latest stage get shards even if they are not ready,
	 * because their startup may be waiting for a keyed call. For offered shards,
	 * {@link #offering} makes this choice shard by shard.
	 */
	private void leaveOutStarting(Map<String, Participant> participants) {
		Stage furthest = participants.values()
			.stream()
			.filter((each) -> !each.draining() && each.weight() > 0 && !Objects.equals(each.maxShards(), 0))
			.map((each) -> Objects.requireNonNull(this.state.registrations().get(each.id())).value().offered().stage())
			.reduce(Stage.LOADING, BinaryOperator.maxBy(Comparator.naturalOrder()));
		this.state.registrations().forEach((id, registration) -> {
			if (registration.value().offered().stage().compareTo(furthest) < 0 && this.state.offered().isEmpty()) {
				participants.put(id, registration.value().participant(id, true));
			}
		});
	}

	/**
	 * Creates a stand-in for an awaited participant. Its limit is the number of its
	 * reserved shards, so it keeps those and gets no others. If this controller never saw
	 * its registration, it gets every tag that a shard requires.
	 * @param keepers the participant of each reserved shard
	 */
	private Participant placeholder(String gone, @Nullable Participant known, Collection<String> keepers) {
		int limit = Collections.frequency(keepers, gone);
		if (known != null) {
			return new Participant(gone, known.zone(), known.weight(), limit, known.tags(), false);
		}
		Set<String> allTags = new HashSet<>();
		this.requested.specs().values().forEach((spec) -> allTags.addAll(spec.tags()));
		return new Participant(gone, "", 1, limit, allTags, false);
	}

	private Map<String, String> preferred(Map<String, String> reserved) {
		Map<String, String> preferred = new HashMap<>();
		this.state.moves().forEach((shard, move) -> preferred.put(shard, move.value()));
		preferred.putAll(reserved);
		return preferred;
	}

	/**
	 * Returns, for each offered shard, the participants that must not get it.
	 */
	private Map<String, Set<String>> excluded() {
		Map<String, Set<String>> excluded = new HashMap<>();
		for (String shard : this.offered) {
			Set<String> others = new HashSet<>(this.state.registrations().keySet());
			others.removeAll(offering(shard));
			excluded.put(shard, others);
		}
		return excluded;
	}

	/**
	 * Returns the candidates for an offered shard. Participants that are not ready, or
	 * offer it as a last resort, count only if there are no others. One that is shutting
	 * down never counts, because it would keep a shard that nobody else offers until its
	 * shutdown times out.
	 */
	private Set<String> offering(String shard) {
		Set<String> offering = new HashSet<>();
		Set<String> lastResort = new HashSet<>();
		this.state.registrations().forEach((id, registration) -> {
			Offer offer = registration.value().offered();
			if (!registration.value().draining() && offer.shards().contains(shard)) {
				// Guarantee O8: an instance that is not ready must not take a job from an
				// instance that is ready.
				if (offer.stage() != Stage.READY || offer.lastResort().contains(shard)) {
					lastResort.add(id);
				}
				else {
					offering.add(id);
				}
			}
		});
		return offering.isEmpty() ? lastResort : offering;
	}

	/** Returns the shards from which all participants are excluded, with the reasons. */
	Map<String, String> givenUp() {
		Map<String, String> givenUp = new HashMap<>();
		for (String shard : this.offered) {
			if (offering(shard).isEmpty()) {
				givenUp.put(shard, "every participant that offers it is shutting down");
			}
		}
		return givenUp;
	}

}
