package dev.sm.internal.operations.event;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

import dev.sm.event.ElectionEvent;
import dev.sm.event.HandoffEvent;
import dev.sm.event.ParticipantEvent;
import dev.sm.event.ShardEvent;
import dev.sm.event.SmEvent;
import dev.sm.manager.ParticipantState;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardState;
import org.jspecify.annotations.Nullable;

/**
 * Derivation of a service's events from its current state. The first state causes no
 * events except that of the controller. Not thread-safe.
 */
final class ServiceChanges {

	private static final Set<ShardState> UNSERVED = Set.of(ShardState.UNPLACED, ShardState.FAILING);

	private final String participantId;

	private final Map<String, String> handoffs = new TreeMap<>();

	/**
	 * The shards that the last events reported as unplaced or failing, with that state.
	 */
	private final Map<String, ShardState> unserved = new HashMap<>();

	private @Nullable ServiceDescription seen;

	private final List<ShardChange> changes = new ArrayList<>();

	private Set<String> removed = Set.of();

	private Map<String, ShardInfo> shards = new HashMap<>();

	ServiceChanges(String participantId) {
		this.participantId = participantId;
	}

	/** The shards that have changed since the previous description. */
	List<ShardChange> changed() {
		return this.changes;
	}

	/** The shards that the previous description had, and the latest one has not. */
	Set<String> removed() {
		return this.removed;
	}

	// A manager returns the same description until something changes; equals would
	// compare all shards.
	@SuppressWarnings("ReferenceEquality")
	List<SmEvent> advanceTo(ServiceDescription now) {
		this.changes.clear();
		this.removed = Set.of();
		ServiceDescription before = this.seen;
		if (before == now) {
			return List.of();
		}
		List<SmEvent> events = new ArrayList<>();
		String controller = (before != null) ? before.controller() : null;
		if (!Objects.equals(controller, now.controller())) {
			events.add(new ElectionEvent(now.service(), now.controller(), isHere(now)));
		}
		if (before != null && !before.participants().equals(now.participants())) {
			participants(before, now, events);
		}
		shards(before != null, now, events);
		this.seen = now;
		return List.copyOf(events);
	}

	private boolean isHere(ServiceDescription service) {
		return this.participantId.equals(service.controller());
	}

	private static void participants(ServiceDescription before, ServiceDescription now, List<SmEvent> events) {
		Map<String, ParticipantState> states = new TreeMap<>();
		before.participants().forEach((participant) -> states.put(participant.id(), participant.state()));
		for (ParticipantInfo participant : now.participants()) {
			ParticipantState known = states.remove(participant.id());
			if (known == null) {
				events.add(new ParticipantEvent(now.service(), participant.id(), ParticipantEvent.Kind.JOINED));
			}
			else if ((known == ParticipantState.DRAINING) != (participant.state() == ParticipantState.DRAINING)) {
				events.add(new ParticipantEvent(now.service(), participant.id(),
						participant.state() == ParticipantState.DRAINING ? ParticipantEvent.Kind.DRAINING
								: ParticipantEvent.Kind.RESUMED));
			}
		}
		states.keySet()
			.forEach((gone) -> events.add(new ParticipantEvent(now.service(), gone, ParticipantEvent.Kind.LEFT)));
	}

	private void shards(boolean known, ServiceDescription now, List<SmEvent> events) {
		Map<String, ShardInfo> next = new HashMap<>(now.shards().size() * 2);
		Set<String> present = now.participants().stream().map(ParticipantInfo::id).collect(Collectors.toSet());
		for (ShardInfo shard : now.shards()) {
			ShardInfo before = this.shards.remove(shard.id());
			next.put(shard.id(), shard);
			if (shard.equals(before)) {
				continue;
			}
			this.changes.add(new ShardChange((before != null) ? before.owner() : null, shard));
			place(now.service(), shard, known ? events : new ArrayList<>());
			String from = isHere(now) ? handedOffBy(before, shard, present) : null;
			if (from != null && !this.handoffs.containsKey(shard.id())) {
				this.handoffs.put(shard.id(), from);
				events.add(new HandoffEvent(now.service(), shard.id(), from, null, HandoffEvent.Kind.STARTED));
			}
			endHandoff(now.service(), shard, events);
		}
		this.handoffs.entrySet().removeIf((handoff) -> {
			boolean over = !isHere(now) || !next.containsKey(handoff.getKey());
			if (over) {
				events.add(new HandoffEvent(now.service(), handoff.getKey(), handoff.getValue(), null,
						HandoffEvent.Kind.CANCELLED));
			}
			return over;
		});
		this.unserved.keySet().retainAll(next.keySet());
		this.removed = this.shards.keySet();
		this.shards = next;
	}

	/**
	 * Adds the events for a shard's placement. A shard without an owner and without a
	 * reason is about to be assigned.
	 */
	private void place(String service, ShardInfo shard, List<SmEvent> events) {
		if (!UNSERVED.contains(shard.state())) {
			if (shard.owner() != null && this.unserved.containsKey(shard.id())) {
				this.unserved.remove(shard.id());
				events.add(new ShardEvent(service, shard.id(), shard.epoch(), ShardEvent.Kind.PLACED, shard.reason()));
			}
		}
		else if (!shard.reason().isEmpty() && shard.state() != this.unserved.get(shard.id())) {
			this.unserved.put(shard.id(), shard.state());
			events.add(new ShardEvent(service, shard.id(), shard.epoch(),
					(shard.state() == ShardState.UNPLACED) ? ShardEvent.Kind.UNPLACED : ShardEvent.Kind.FAILING,
					shard.reason()));
		}
	}

	/**
	 * Returns the participant that hands a shard off, if any. A fast drop can lie between
	 * two descriptions. It differs from a failover in that the last owner is still there.
	 */
	private static @Nullable String handedOffBy(@Nullable ShardInfo before, ShardInfo shard, Set<String> present) {
		if (shard.state() == ShardState.DROPPING) {
			return shard.owner();
		}
		String last = (before != null && before.state() == ShardState.HELD) ? before.owner() : null;
		boolean moved = last != null && shard.owner() != null && !last.equals(shard.owner());
		return (moved && present.contains(last)) ? last : null;
	}

	private void endHandoff(String service, ShardInfo shard, List<SmEvent> events) {
		String from = shard.state() == ShardState.HELD ? this.handoffs.remove(shard.id()) : null;
		if (from != null) {
			events.add(new HandoffEvent(service, shard.id(), from, shard.owner(),
					from.equals(shard.owner()) ? HandoffEvent.Kind.CANCELLED : HandoffEvent.Kind.ENDED));
		}
	}

	/**
	 * @param previousOwner {@code null} if the shard is new or had no owner
	 */
	record ShardChange(@Nullable String previousOwner, ShardInfo after) {

	}

}
