package dev.sm.internal.operations.event;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.ToLongBiFunction;

import dev.sm.event.ParticipantEvent;
import dev.sm.event.SmEvent;
import dev.sm.internal.operations.event.TimelineEntry.Kind;
import dev.sm.internal.operations.event.TimelineEntry.Move;
import dev.sm.internal.ownership.FailureSummary;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardState;
import org.jspecify.annotations.Nullable;

/**
 * The part of the {@link Timeline} that is about one service. All moves up to a pause
 * make one entry, which shows the reason that the controller has recorded for most of
 * them. Times are in milliseconds since 1970. Not thread-safe.
 */
final class ServiceTimeline {

	/** The pause after which moves have settled. */
	private static final Duration SETTLE_TIME = Duration.ofSeconds(2);

	/** The time after which a shard that cannot be placed is reported. */
	private static final Duration UNPLACED_GRACE = Duration.ofSeconds(3);

	/** The same for a shard that is on its way to an owner. */
	private static final Duration HANDOFF_GRACE = Duration.ofSeconds(30);

	private static final int MAX_NAMED_SHARDS = 3;

	private final String service;

	private final BiFunction<Kind, String, Activity> open;

	private final ToLongBiFunction<String, Long> lastAliveEpochMillis;

	/** The participants that the latest description shows to be lost. */
	private final Set<String> lost = new HashSet<>();

	private final Map<String, Activity> drains = new HashMap<>();

	private final Map<String, Absence> absences = new TreeMap<>();

	private final Map<String, Long> ownedSinceEpochMillis = new HashMap<>();

	private final List<TimelineEntry> unlogged = new ArrayList<>();

	/** The number of shards of each participant, once a description was seen. */
	private @Nullable Map<String, Integer> shardCounts;

	private @Nullable String lastController;

	private boolean hasController;

	private boolean hadParticipant;

	private @Nullable Activity moves;

	/** The participants that have received the shards of {@link #moves}. */
	private final Set<String> receivers = new HashSet<>();

	/**
	 * The shards of {@link #moves}. A shard can move several times within one entry, and
	 * counting each move would report more shards than the service has.
	 */
	private final Set<String> movedShards = new HashSet<>();

	private boolean handoffInProgress;

	private long handoffs;

	private long longestGapMillis;

	/**
	 * When further failing shards may be reported. Devices go offline one by one, and an
	 * entry for each would fill the timeline and the log.
	 */
	private long nextFailureReportAtEpochMillis;

	/**
	 * @param open adds an entry of a kind, about a subject
	 * @param lastAliveEpochMillis the last sign of life of a participant that was lost at
	 * a time
	 */
	ServiceTimeline(String service, BiFunction<Kind, String, Activity> open,
			ToLongBiFunction<String, Long> lastAliveEpochMillis) {
		this.lastAliveEpochMillis = lastAliveEpochMillis;
		this.service = service;
		this.open = open;
	}

	@Nullable Long ownedSinceEpochMillis(String shard) {
		return this.ownedSinceEpochMillis.get(shard);
	}

	long handoffs() {
		return this.handoffs;
	}

	long takeLongestGapMillis(long nowEpochMillis) {
		long longestMillis = this.longestGapMillis;
		for (Absence absence : this.absences.values()) {
			longestMillis = Math.max(longestMillis, gapMillis(absence, nowEpochMillis));
		}
		this.longestGapMillis = 0;
		return longestMillis;
	}

	/**
	 * A shard was not served from when its owner failed, though that showed only later.
	 */
	private long gapMillis(Absence absence, long nowEpochMillis) {
		return nowEpochMillis - ((absence.from != null && absence.ownerLost)
				? this.lastAliveEpochMillis.applyAsLong(absence.from, absence.sinceEpochMillis)
				: absence.sinceEpochMillis);
	}

	/** Returns how long each shard that has changed owners had none. */
	List<Long> observe(List<SmEvent> events, ServiceChanges changes, ServiceDescription description,
			long nowEpochMillis) {
		Map<String, Integer> before = this.shardCounts;
		this.lost.clear();
		for (SmEvent event : events) {
			if (event instanceof ParticipantEvent change && before != null) {
				participantChanged(change, before.getOrDefault(change.participant(), 0), changes, nowEpochMillis);
			}
		}
		Map<String, Integer> counts = new HashMap<>();
		description.participants().forEach((participant) -> counts.put(participant.id(), participant.shards()));
		this.shardCounts = counts;
		this.drains.forEach((id, drain) -> drainProgressed(drain, counts.getOrDefault(id, 0), nowEpochMillis));
		controllerSeen(description.controller());
		this.hasController = counts.containsKey(description.controller());
		this.hadParticipant |= !counts.isEmpty();
		if (!this.hadParticipant) {
			// Nobody misses the shards of a service that nobody uses.
			return List.of();
		}
		List<Long> gapsMillis = new ArrayList<>();
		for (ServiceChanges.ShardChange change : changes.changed()) {
			ShardInfo shard = change.after();
			String owner = shard.owner();
			String previousOwner = change.previousOwner();
			if (this.lost.contains(previousOwner)) {
				this.absences.putIfAbsent(shard.id(), new Absence(previousOwner, true, nowEpochMillis));
			}
			if (owner == null || !isServed(shard)) {
				this.absences.computeIfAbsent(shard.id(), (id) -> new Absence(previousOwner, false, nowEpochMillis))
					.update(shard);
			}
			// What is served in the first description has not just moved.
			else if (before != null) {
				onServed(shard, owner, previousOwner, nowEpochMillis, gapsMillis);
			}
		}
		changes.removed().forEach((shard) -> onRemoved(shard, nowEpochMillis));
		this.handoffInProgress = description.shards()
			.stream()
			.anyMatch((shard) -> shard.state() == ShardState.DROPPING || shard.state() == ShardState.ADDING);
		if (this.moves != null) {
			describeMoves(this.moves);
		}
		return List.copyOf(gapsMillis);
	}

	/** An owner serves a shard until it has dropped it, unless it never added it. */
	private boolean isServed(ShardInfo shard) {
		return shard.state() == ShardState.HELD
				|| (shard.state() == ShardState.DROPPING && !this.absences.containsKey(shard.id()));
	}

	private void participantChanged(ParticipantEvent event, int shards, ServiceChanges changes, long nowEpochMillis) {
		String id = event.participant();
		Activity drain = this.drains.remove(id);
		switch (event.kind()) {
			case JOINED ->
				recordInstantEntry(Kind.PARTICIPANT, id, id + " joined", "It can now own shards of " + this.service);
			case DRAINING -> {
				Activity started = this.open.apply(Kind.DRAIN, id);
				started.total = shards;
				this.drains.put(id, started);
			}
			case RESUMED -> {
				if (drain != null) {
					end(drain.describe("Drain of " + id + " ended", handedOver(drain)), nowEpochMillis);
				}
				recordInstantEntry(Kind.PARTICIPANT, id, id + " resumed",
						"It can own shards of " + this.service + " again");
			}
			case LEFT -> {
				if (drain != null) {
					// Its last handoffs and its departure can be in one description.
					drain.done = drain.total - (int) changes.changed()
						.stream()
						.filter((change) -> id.equals(change.previousOwner()) && change.after().owner() == null)
						.count();
					end(drain.describe(id + " stopped", handedOver(drain)), nowEpochMillis);
				}
				else if (shards > 0) {
					participantLost(id, shards, nowEpochMillis);
				}
				else {
					recordInstantEntry(Kind.PARTICIPANT, id, id + " stopped", "It owned no shards of " + this.service);
				}
			}
		}
	}

	private void participantLost(String id, int shards, long nowEpochMillis) {
		this.lost.add(id);
		Activity loss = this.open.apply(Kind.LOSS, id);
		loss.total = shards;
		loss.gapMillis = nowEpochMillis - this.lastAliveEpochMillis.applyAsLong(id, nowEpochMillis);
		loss.describe(id + " was lost",
				"It owned " + shards(shards) + ", and was last seen " + Activity.duration(loss.gapMillis) + " earlier");
		end(loss, loss.atEpochMillis);
	}

	private void drainProgressed(Activity drain, int remaining, long nowEpochMillis) {
		// A handoff that began before the drain can still bring it a shard.
		drain.total = Math.max(drain.total, drain.done + remaining);
		if (drain.done != drain.total - remaining) {
			drain.done = drain.total - remaining;
			drain.progressAtEpochMillis = nowEpochMillis;
		}
		if (remaining > 0) {
			drain.describe("Draining " + drain.subject, handedOver(drain));
		}
		else {
			drain.describe(drain.subject + " is drained", handedOver(drain) + ". It can be stopped now");
		}
	}

	private String handedOver(Activity drain) {
		if (drain.total == 0) {
			return "It owned no shards of " + this.service;
		}
		if (drain.done < drain.total) {
			return "Handed over " + drain.done + " of its " + shards(drain.total);
		}
		return "Handed over its " + shards(drain.total);
	}

	private void controllerSeen(@Nullable String controller) {
		if (controller == null) {
			return;
		}
		if (this.lastController != null && !controller.equals(this.lastController)) {
			recordInstantEntry(Kind.ELECTION, controller, controller + " is the controller",
					"It replaces " + this.lastController + " as the controller of " + this.service);
		}
		this.lastController = controller;
	}

	private void onServed(ShardInfo shard, String owner, @Nullable String previousOwner, long nowEpochMillis,
			List<Long> gapsMillis) {
		Absence absence = this.absences.remove(shard.id());
		if (absence != null && absence.report != null) {
			absence.report.add(new Move(nowEpochMillis, shard.id(), "", owner, gapMillis(absence, nowEpochMillis),
					absence.reason));
			endIfComplete(absence.report, absence.reason, nowEpochMillis);
		}
		String from = (absence != null) ? absence.from : previousOwner;
		if (owner.equals(from)) {
			// The controller's report can arrive after the move that it explains.
			if (this.moves != null && !shard.reason().isEmpty()) {
				this.moves.moves.computeIfPresent(shard.id(), (id, move) -> move.withReason(shard.reason()));
			}
			return;
		}
		long gapMillis = (from != null && absence != null) ? gapMillis(absence, nowEpochMillis) : 0;
		if (from != null) {
			this.handoffs++;
			this.longestGapMillis = Math.max(this.longestGapMillis, gapMillis);
			gapsMillis.add(gapMillis);
		}
		if (this.moves == null) {
			this.moves = this.open.apply(Kind.MOVES, "");
			this.receivers.clear();
			this.movedShards.clear();
		}
		this.moves
			.add(new Move(nowEpochMillis, shard.id(), (from != null) ? from : "", owner, gapMillis, shard.reason()));
		this.movedShards.add(shard.id());
		this.moves.done = this.movedShards.size();
		this.receivers.add(owner);
		this.ownedSinceEpochMillis.put(shard.id(), nowEpochMillis);
	}

	private void onRemoved(String shard, long nowEpochMillis) {
		this.ownedSinceEpochMillis.remove(shard);
		Absence absence = this.absences.remove(shard);
		if (absence != null && absence.report != null) {
			absence.report.total--;
			endIfComplete(absence.report, absence.reason, nowEpochMillis);
		}
	}

	private void endIfComplete(Activity report, String reason, long nowEpochMillis) {
		if (report.done == report.total) {
			report.end(nowEpochMillis, ((report.done > 0) ? "Served again" : "Removed") + " after "
					+ Activity.duration(nowEpochMillis - report.atEpochMillis) + ": " + reason);
			this.unlogged.add(report.entry());
		}
	}

	private void describeMoves(Activity moves) {
		Map<String, Integer> reasons = new TreeMap<>();
		moves.moves.values().forEach((move) -> reasons.merge(move.reason(), 1, Integer::sum));
		// The controller's report has room for some hundred shards only.
		reasons.remove("");
		String reason = reasons.entrySet()
			.stream()
			.max(Map.Entry.comparingByValue())
			.map((most) -> " (" + most.getKey() + ((reasons.size() > 1) ? ", among other reasons)" : ")"))
			.orElse("");
		String to = (this.receivers.size() == 1) ? this.receivers.iterator().next()
				: this.receivers.size() + " participants";
		moves.describe(shards(moves.done) + " moved", "The move to " + to + " took "
				+ Activity.duration(Math.max(moves.progressAtEpochMillis - moves.atEpochMillis, moves.gapMillis))
				+ reason);
	}

	/**
	 * Ends moves and drains that have settled, and reports shards that are not served.
	 * @return the entries to log
	 */
	List<TimelineEntry> settle(long nowEpochMillis) {
		// A handler that never finishes adding a shard must not keep the entry open.
		if (this.moves != null
				&& isQuiet(this.moves, this.handoffInProgress ? HANDOFF_GRACE : SETTLE_TIME, nowEpochMillis)) {
			end(this.moves, this.moves.progressAtEpochMillis);
			this.moves = null;
		}
		this.drains.values().removeIf((drain) -> {
			// Waits a moment, so that a graceful shutdown is one entry.
			boolean settled = drain.done == drain.total && isQuiet(drain, SETTLE_TIME, nowEpochMillis);
			if (settled) {
				end(drain, drain.progressAtEpochMillis);
			}
			return settled;
		});
		Map<String, List<Map.Entry<String, Absence>>> overdue = new TreeMap<>();
		boolean reportsFailures = nowEpochMillis >= this.nextFailureReportAtEpochMillis;
		this.absences.forEach((shard, absence) -> {
			if (absence.report == null && nowEpochMillis - absence.sinceEpochMillis >= absence.grace.toMillis()
					&& (reportsFailures || !absence.failing)) {
				if (absence.failing) {
					this.nextFailureReportAtEpochMillis = nowEpochMillis + FailureSummary.INTERVAL.toMillis();
				}
				overdue.computeIfAbsent(absence.reason, (any) -> new ArrayList<>()).add(Map.entry(shard, absence));
			}
		});
		overdue.forEach((reason, shards) -> {
			Activity report = this.open.apply(Kind.NOT_SERVED, "");
			report.total = shards.size();
			report.describe(names(shards.stream().map(Map.Entry::getKey).toList()) + " not served", reason);
			shards.forEach((shard) -> shard.getValue().report = report);
			this.unlogged.add(report.entry());
		});
		// Only the controller logs, and this instance may be the next one.
		if (!this.hasController) {
			return List.of();
		}
		List<TimelineEntry> entries = List.copyOf(this.unlogged);
		this.unlogged.clear();
		return entries;
	}

	boolean isBusy() {
		return this.moves != null || this.drains.values().stream().anyMatch((drain) -> drain.done == drain.total)
				|| this.absences.values().stream().anyMatch((absence) -> absence.report == null);
	}

	private static boolean isQuiet(Activity activity, Duration time, long nowEpochMillis) {
		return nowEpochMillis - activity.progressAtEpochMillis >= time.toMillis();
	}

	private void recordInstantEntry(Kind kind, String subject, String title, String text) {
		Activity activity = this.open.apply(kind, subject);
		end(activity.describe(title, text), activity.atEpochMillis);
	}

	private void end(Activity activity, long atEpochMillis) {
		activity.end(atEpochMillis);
		this.unlogged.add(activity.entry());
	}

	private String shards(int count) {
		return Activity.shards(count) + " of " + this.service;
	}

	/** For example "orders 3 and 7", or "orders 1, 2, 3 and 97 more". */
	private String names(List<String> ids) {
		int listed = Math.min(ids.size() - 1, MAX_NAMED_SHARDS);
		String last = (ids.size() > MAX_NAMED_SHARDS) ? String.format(Locale.ROOT, "%,d more", ids.size() - listed)
				: ids.get(listed);
		return this.service + " " + String.join(", ", ids.subList(0, listed)) + ((listed > 0) ? " and " : "") + last;
	}

	/** Time in which a shard is not served. */
	private static final class Absence {

		private final @Nullable String from;

		private final boolean ownerLost;

		private final long sinceEpochMillis;

		private String reason = "";

		private Duration grace = HANDOFF_GRACE;

		private boolean failing;

		/** Its "not served" entry, once the grace is over. */
		private @Nullable Activity report;

		private Absence(@Nullable String from, boolean ownerLost, long sinceEpochMillis) {
			this.from = from;
			this.ownerLost = ownerLost;
			this.sinceEpochMillis = sinceEpochMillis;
		}

		private void update(ShardInfo shard) {
			if (this.report != null) {
				// Keeps the reason that the entry shows.
				return;
			}
			// A failing shard that moves is still the same offline device.
			this.failing |= shard.state() == ShardState.FAILING;
			if (shard.state() == ShardState.ADDING) {
				this.grace = HANDOFF_GRACE;
				this.reason = "Its handler has not finished adding it";
			}
			else if (shard.state() == ShardState.DROPPING || shard.reason().isEmpty()) {
				this.grace = HANDOFF_GRACE;
				this.reason = "It is waiting for a new owner";
			}
			else {
				this.grace = UNPLACED_GRACE;
				this.reason = shard.reason();
			}
		}

	}

}
