package dev.sm.manager.runtime;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

import dev.sm.coordination.Entry;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.FixedShards;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ServiceSettings;
import dev.sm.manager.controller.StandbyRegistry;
import dev.sm.manager.document.AssignmentDocument;
import dev.sm.manager.document.AssignmentDocument.Item;
import dev.sm.manager.document.AssignmentDocument.Mark;
import dev.sm.manager.document.PlacementIndex;
import dev.sm.manager.document.Registration;
import dev.sm.manager.document.ServiceKeys;
import dev.sm.manager.document.ShardCount;
import dev.sm.manager.document.StatusDocument;
import dev.sm.manager.document.Versioned;
import dev.sm.manager.state.DocumentSnapshot;
import dev.sm.shard.Assignment;
import dev.sm.shard.Ownership;
import org.jspecify.annotations.Nullable;

/**
 * Factory for the descriptions and assignments that operators and routers read, computed
 * from the documents of a service. This takes time in proportion to the number of shards.
 */
final class Descriptions {

	private static final Comparator<String> BY_NUMBER = Comparator
		.<String>comparingInt((id) -> isNumber(id) ? id.length() : Integer.MAX_VALUE)
		.thenComparing(Comparator.naturalOrder());

	private final ServiceSettings settings;

	private final ServiceKeys keys;

	private final DocumentSnapshot state;

	private final PlacementIndex index = new PlacementIndex();

	Descriptions(ServiceSettings settings, ServiceKeys keys, DocumentSnapshot state) {
		this.settings = settings;
		this.keys = keys;
		this.state = state;
		state.assignments()
			.forEach((id,
					document) -> document.value().entries().forEach((shard, item) -> this.index.set(id, shard, item)));
	}

	private static boolean isNumber(String id) {
		for (int i = 0; i < id.length(); i++) {
			if (id.charAt(i) < '0' || id.charAt(i) > '9') {
				return false;
			}
		}
		return id.length() <= 9;
	}

	Assignment assignment() {
		Map<String, Ownership> owners = new TreeMap<>();
		for (String shard : this.index.shards()) {
			Ownership owner = owner(shard);
			if (owner != null) {
				owners.put(shard, owner);
			}
		}
		return new Assignment(this.state.generation(), owners);
	}

	private @Nullable Ownership owner(String shard) {
		for (String participant : this.index.participants(shard)) {
			Item item = this.index.item(participant, shard);
			Versioned<AssignmentDocument> document = this.state.assignments().get(participant);
			if (item != null && item.owns() && document != null
					&& document.value().incarnation().equals(this.state.incarnation(participant))) {
				return new Ownership(participant, item.epoch());
			}
		}
		return null;
	}

	ServiceDescription describe() {
		Map<String, Integer> counts = new HashMap<>();
		List<ShardInfo> shards = new ArrayList<>();
		for (String shard : shards()) {
			ShardInfo info = describe(shard);
			shards.add(info);
			if (info.owner() != null) {
				counts.merge(info.owner(), 1, Integer::sum);
			}
		}
		List<ParticipantInfo> participants = new ArrayList<>();
		this.state.registrations()
			.forEach((id, registration) -> participants
				.add(describe(id, registration.value(), counts.getOrDefault(id, 0))));
		ShardCount count = this.state.count();
		return new ServiceDescription(this.settings.service(), this.state.generation(), this.state.controllerId(),
				participants, shards,
				(count != null)
						? new FixedShards(count.count(), AskedCounts.waitsFor(count, this.state.registrations()))
						: null);
	}

	private List<String> shards() {
		ShardCount known = this.state.count();
		int count = (known != null) ? known.count() : this.settings.count();
		List<String> shards = new ArrayList<>(count);
		for (int i = 0; i < count; i++) {
			shards.add(Integer.toString(i));
		}
		Set<String> others = new TreeSet<>(BY_NUMBER);
		others.addAll(this.state.specified());
		others.addAll(this.index.shards().stream().filter((shard) -> !ShardCount.isFixed(shard, count)).toList());
		others.removeIf((shard) -> ShardCount.isFixed(shard, count));
		shards.addAll(others);
		return shards;
	}

	private ParticipantInfo describe(String id, Registration registration, int shards) {
		Versioned<StatusDocument> status = this.state.statuses().get(id);
		double load = 0;
		if (status != null) {
			load = status.value()
				.held()
				.values()
				.stream()
				.mapToDouble((held) -> held.load().isEmpty() ? 0 : held.load().value())
				.sum();
		}
		boolean draining = registration.draining() || this.state.drains().contains(id);
		return new ParticipantInfo(id, registration.address(), registration.zone(), registration.weight(),
				draining ? "DRAINING" : "ACTIVE", load, shards);
	}

	private ShardInfo describe(String shard) {
		String reason = this.state.report().reasons().getOrDefault(shard, "");
		String unreadable = this.state.corrupt().isEmpty() ? null : this.state.corrupt().get(this.keys.spec(shard));
		if (unreadable != null) {
			reason = "its spec cannot be read: " + unreadable;
		}
		Ownership owner = owner(shard);
		List<String> standbys = standbys(shard);
		if (owner == null) {
			reason = withoutOwner(shard, reason);
			String failed = failure(shard);
			return new ShardInfo(shard, null, 0, (failed != null) ? "QUARANTINED" : "UNPLACED", 0, standbys,
					(failed != null) ? together(reason, failed) : reason);
		}
		Versioned<StatusDocument> status = this.state.statuses().get(owner.participantId());
		StatusDocument.Held held = (status != null) ? status.value().held().get(shard) : null;
		String quarantined = (status != null) ? status.value().quarantined().get(shard) : null;
		Item item = this.index.item(owner.participantId(), shard);
		String stage = stage(item, (held != null && held.epoch() == owner.epoch()) ? held.stage() : null);
		double load = (held == null || held.load().isEmpty()) ? 0 : held.load().value();
		return new ShardInfo(shard, owner.participantId(), owner.epoch(), stage, load, standbys,
				(quarantined != null) ? quarantined : reason);
	}

	/**
	 * Explains why a shard has no owner. The controller's reason was true while the shard
	 * had one. If the owner has failed, the shard is about to get another, unless the
	 * store accepts no changes.
	 */
	private String withoutOwner(String shard, String reason) {
		for (String participant : this.index.participants(shard)) {
			Item item = this.index.item(participant, shard);
			if (item != null && item.owns()) {
				return this.state.fault().isEmpty() ? "" : "its owner '" + participant
						+ "' failed, and the coordination store accepts no changes: " + this.state.fault();
			}
		}
		return reason;
	}

	/** Joins the reason of the controller and the failure of the handler. */
	private static String together(String reason, String failed) {
		String said = failed.substring(failed.indexOf(": ") + 2);
		return reason.isEmpty() ? failed : reason.contains(said) ? reason : reason + "; " + failed;
	}

	/** The participants with a copy that can be read. */
	private List<String> standbys(String shard) {
		return this.index.participants(shard)
			.stream()
			.filter((participant) -> StandbyRegistry.isReady(this.state, shard, participant))
			.toList();
	}

	/** Why a live participant has quarantined a shard, or {@code null}. */
	private @Nullable String failure(String shard) {
		for (Map.Entry<String, Versioned<StatusDocument>> entry : this.state.statuses().entrySet()) {
			String reason = entry.getValue().value().quarantined().get(shard);
			if (reason != null
					&& entry.getValue().value().incarnation().equals(this.state.incarnation(entry.getKey()))) {
				return "quarantined on participant '" + entry.getKey() + "': " + reason;
			}
		}
		return null;
	}

	private static String stage(@Nullable Item item, StatusDocument.@Nullable Stage stage) {
		if (item != null && item.mark() == Mark.DROP || stage == StatusDocument.Stage.DROPPING) {
			return "DROPPING";
		}
		if (stage == StatusDocument.Stage.FAILED) {
			return "QUARANTINED";
		}
		return (stage == StatusDocument.Stage.HELD) ? "HELD" : "ADDING";
	}

}
