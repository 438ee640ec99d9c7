package dev.sm.internal.ownership.controller;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.NextOwner;
import dev.sm.internal.ownership.planner.Participant;
import dev.sm.internal.ownership.planner.Plan;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the owner of each shard, as input for the planner. During a handoff, the next
 * owner already counts as the owner. Otherwise each new plan would decide that move
 * again. Only changed entries are processed, so that frequent plans stay cheap with many
 * shards.
 */
final class KnownOwners {

	private final ServiceState state;

	private final ChangedEntries changed;

	private final Map<String, String> owners = new HashMap<>();

	/** When each shard last moved away from a participant that had not left. */
	private final Map<String, Long> movedAtNanos = new HashMap<>();

	/** The participants that are registered and not draining. */
	private Set<String> active = Set.of();

	private @Nullable Plan plan;

	/** The shards whose owner may differ from their target in the last plan. */
	private final Set<String> differingFromPlan = new HashSet<>();

	KnownOwners(ServiceState state) {
		this.state = state;
		this.changed = new ChangedEntries(state);
	}

	void refresh(Map<String, Participant> participants, long nowNanos) {
		Set<String> touched = this.changed.poll();
		addAffectedHandoffs(touched, participants);
		touched.forEach((shard) -> update(shard, participants, nowNanos));
	}

	/**
	 * Adds all shards in a handoff to {@code touched} if the active participants have
	 * changed. A next owner counts only while it is active, so the owner of such a shard
	 * can change without any change of its entries.
	 */
	private void addAffectedHandoffs(Set<String> touched, Map<String, Participant> participants) {
		Set<String> nowActive = new HashSet<>();
		participants.forEach((id, participant) -> {
			if (!participant.draining() && this.state.sessionId(id) != null) {
				nowActive.add(id);
			}
		});
		if (!nowActive.equals(this.active)) {
			this.state.assignments()
				.values()
				.forEach((document) -> document.value().entries().forEach((shard, item) -> {
					if (item.mark() == Mark.PREPARE || item.nextOwner() != null) {
						touched.add(shard);
					}
				}));
		}
		this.active = nowActive;
	}

	private void update(String shard, Map<String, Participant> participants, long nowNanos) {
		String owner = owner(shard);
		String before = (owner != null) ? this.owners.put(shard, owner) : this.owners.remove(shard);
		if (Objects.equals(before, owner)) {
			return;
		}
		if (this.plan != null) {
			this.differingFromPlan.add(shard);
		}
		if (before != null && owner != null && participants.containsKey(before)) {
			this.movedAtNanos.put(shard, nowNanos);
		}
	}

	private @Nullable String owner(String shard) {
		String owner = null;
		String next = null;
		for (String participant : this.state.index().participants(shard)) {
			Item item = this.state.item(participant, shard);
			if (item != null && item.mark() == Mark.PREPARE && this.active.contains(participant)) {
				next = participant;
			}
			else if (owner == null && item != null && item.owns()) {
				NextOwner named = item.nextOwner();
				owner = (named != null && this.active.contains(named.participant())) ? named.participant()
						: participant;
			}
		}
		return (next != null) ? next : owner;
	}

	/**
	 * Returns the owners for a plan request. If possible, they are derived from the last
	 * plan's targets, which saves the planner from sorting and looking up all shards.
	 */
	Map<String, String> owners() {
		return (this.plan != null) ? this.plan.targets().except(this.differingFromPlan, this.owners) : this.owners;
	}

	/**
	 * Returns the shards that have moved recently, and that load balancing should leave
	 * in place.
	 * @param coolDownNanos how long a move counts as recent
	 */
	Set<String> resting(long coolDownNanos, long nowNanos) {
		this.movedAtNanos.values().removeIf((lastMoveNanos) -> nowNanos - lastMoveNanos - coolDownNanos >= 0);
		return this.movedAtNanos.keySet();
	}

	/**
	 * Stores the plan that was computed from these owners.
	 * @param planned the plan, or {@code null} to start again
	 */
	void planned(@Nullable Plan planned) {
		this.plan = planned;
		this.differingFromPlan.clear();
		if (planned != null) {
			planned.moves().forEach((move) -> this.differingFromPlan.add(move.shardId()));
			this.differingFromPlan.addAll(planned.unplaced().keySet());
		}
	}

}
