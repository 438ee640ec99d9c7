package dev.sm.internal.operations.event;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;

import dev.sm.event.ParticipantEvent;
import dev.sm.event.SmEvent;
import dev.sm.internal.operations.event.TimelineEntry.Move;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardState;
import org.jspecify.annotations.Nullable;

/**
 * Timeline of one service, which finds the cause of each shard that moves. Not
 * thread-safe, except for {@link #since(String)}.
 */
final class ServiceTimeline {

	/** The time without a move after which a cause has ended: 2 s. */
	private static final long QUIET = 2000;

	/** The time without an owner up to which a shard counts as being handed off: 3 s. */
	private static final long HANDOFF = 3000;

	/**
	 * The same for a shard that is on its way, so that nobody has to do anything, and for
	 * the first shard of a participant that has joined: 30 s.
	 */
	private static final long SLOW_HANDOFF = 30_000;

	private final BiFunction<Cause.Kind, String, Cause> open;

	private final Map<String, Cause> joined = new HashMap<>();

	private final Map<String, Cause> gone = new HashMap<>();

	private final Map<String, Absence> absent = new TreeMap<>();

	private final Map<String, Cause> notServed = new HashMap<>();

	private final Map<String, Long> since = new ConcurrentHashMap<>();

	private @Nullable Cause balanced;

	private @Nullable String controller;

	private boolean looked;

	/** Whether shards were on their way between participants. */
	private boolean moving;

	private long handoffs;

	private long longestGap;

	private List<Long> gaps = new ArrayList<>();

	/**
	 * Creates a timeline.
	 * @param open creates a cause of a kind, about a subject
	 */
	ServiceTimeline(BiFunction<Cause.Kind, String, Cause> open) {
		this.open = open;
	}

	/** Returns when a shard got its owner, if this instance has seen that. */
	@Nullable Long since(String shard) {
		return this.since.get(shard);
	}

	long handoffs() {
		return this.handoffs;
	}

	/**
	 * Returns how long each shard had no owner that has changed owners since the last
	 * call.
	 */
	List<Long> takeGaps() {
		List<Long> taken = this.gaps;
		this.gaps = new ArrayList<>();
		return taken;
	}

	/** Returns the longest time that a shard had no owner since the last call. */
	long takeLongestGap(long now) {
		long longest = this.longestGap;
		for (Absence absence : this.absent.values()) {
			longest = Math.max(longest, now - absence.since);
		}
		this.longestGap = 0;
		return longest;
	}

	void observe(List<SmEvent> events, ServiceChanges seen, ServiceDescription now, long at) {
		Collection<ShardChange> changes = seen.changes();
		for (SmEvent event : events) {
			if (event instanceof ParticipantEvent participant) {
				participant(participant, changes, now, at);
			}
		}
		elected(now.controller(), at);
		// the first participants have not just joined
		changes.stream()
			.filter((change) -> this.looked || !ShardChange.isServed(change.after()))
			.forEach((change) -> changed(change, at));
		this.looked = true;
		this.moving = now.shards().stream().anyMatch(ServiceTimeline::isMoving);
		this.absent.keySet().removeIf((shard) -> !seen.knows(shard));
	}

	private static boolean isMoving(ShardInfo shard) {
		return shard.state() == ShardState.DROPPING || shard.state() == ShardState.ADDING;
	}

	private void elected(@Nullable String controller, long at) {
		if (controller != null && this.controller != null && !controller.equals(this.controller)) {
			this.open.apply(Cause.Kind.ELECTED, controller).because("It takes over from " + this.controller).end(at);
		}
		this.controller = (controller != null) ? controller : this.controller;
	}

	private void participant(ParticipantEvent event, Collection<ShardChange> changes, ServiceDescription now, long at) {
		String id = event.participant();
		switch (event.kind()) {
			case JOINED -> this.joined.put(id, this.open.apply(Cause.Kind.JOINED, id));
			case DRAINING -> this.gone.put(id, this.open.apply(Cause.Kind.LEAVING, id).of(owned(changes, now, id)));
			case RESUMED -> {
				Cause drained = this.gone.remove(id);
				if (drained != null) {
					drained.resumed();
					drained.end(at);
				}
			}
			case LEFT -> left(id, changes);
		}
	}

	private void left(String id, Collection<ShardChange> changes) {
		this.joined.remove(id);
		Cause drained = this.gone.get(id);
		if (drained != null) {
			drained.left();
			return;
		}
		int had = (int) changes.stream().filter((change) -> id.equals(owner(change.before()))).count();
		Cause cause = this.open.apply((had > 0) ? Cause.Kind.LOST : Cause.Kind.LEAVING, id).of(had);
		cause.left();
		this.gone.put(id, cause);
	}

	private static int owned(Collection<ShardChange> changes, ServiceDescription now, String participant) {
		long had = changes.stream()
			.filter((change) -> participant.equals(owner(change.before()))
					&& !participant.equals(change.after().owner()))
			.count();
		return (int) had + now.participants()
			.stream()
			.filter((info) -> info.id().equals(participant))
			.mapToInt(ServiceDescription.ParticipantInfo::shards)
			.sum();
	}

	private static @Nullable String owner(@Nullable ShardInfo shard) {
		return (shard != null) ? shard.owner() : null;
	}

	private void changed(ShardChange change, long at) {
		ShardInfo shard = change.after();
		if (!ShardChange.isServed(shard)) {
			String from = owner(change.before());
			this.absent.computeIfAbsent(shard.id(), (id) -> new Absence(from, at)).because(shard);
			return;
		}
		Absence absence = this.absent.remove(shard.id());
		String from = (absence != null) ? absence.from : owner(change.before());
		String to = Objects.requireNonNullElse(shard.owner(), "");
		if (absence != null && absence.notServed != null) {
			absence.notServed.moved(new Move(at, shard.id(), "", to, at - absence.since, absence.reason));
		}
		if (!to.equals(from)) {
			this.since.put(shard.id(), at);
			long gap = (from != null && absence != null) ? at - absence.since : 0;
			moved(new Move(at, shard.id(), (from != null) ? from : "", to, gap, shard.reason()));
		}
	}

	private void moved(Move move) {
		this.longestGap = Math.max(this.longestGap, move.gap());
		if (!move.from().isEmpty()) {
			this.handoffs++;
			this.gaps.add(move.gap());
		}
		Cause cause = this.gone.get(move.from());
		if (cause == null) {
			cause = this.joined.get(move.to());
		}
		if (cause == null && move.from().isEmpty()) {
			// it joined before this instance started to watch, and gets its first shards
			// now
			cause = this.open.apply(Cause.Kind.JOINED, move.to());
			this.joined.put(move.to(), cause);
		}
		if (cause == null) {
			cause = (this.balanced != null) ? this.balanced : this.open.apply(Cause.Kind.BALANCED, "");
			this.balanced = cause.because(move.reason());
		}
		cause.moved(move);
	}

	/**
	 * Ends finished entries, and reports shards that have had no owner for longer than a
	 * handoff takes.
	 */
	void settle(String service, long now) {
		this.joined.values().removeIf((cause) -> isOver(cause, now, !this.moving && hasShares(cause, now)));
		this.gone.values().removeIf((cause) -> isOver(cause, now, cause.isDone()));
		if (this.balanced != null && isOver(this.balanced, now, !this.moving)) {
			this.balanced = null;
		}
		Map<String, List<Absence>> fresh = new TreeMap<>();
		Map<String, List<String>> shards = new HashMap<>();
		this.absent.forEach((shard, absence) -> {
			if (absence.notServed == null && now - absence.since >= absence.patience) {
				fresh.computeIfAbsent(absence.reason, (any) -> new ArrayList<>()).add(absence);
				shards.computeIfAbsent(absence.reason, (any) -> new ArrayList<>()).add(shard);
			}
		});
		fresh.forEach((reason, absences) -> {
			Cause cause = this.open
				.apply(Cause.Kind.NOT_SERVED, Cause.names(service, shards.getOrDefault(reason, List.of())))
				.because(reason)
				.of(absences.size());
			absences.forEach((absence) -> absence.notServed = cause);
			this.notServed.put(reason, cause);
		});
		this.notServed.values().removeIf((cause) -> {
			if (cause.isDone()) {
				cause.end(now);
			}
			return cause.isDone();
		});
	}

	/** Whether a participant that has joined has shards, or will hardly get any. */
	private static boolean hasShares(Cause joined, long now) {
		return !joined.moves().isEmpty() || joined.isQuiet(now, SLOW_HANDOFF);
	}

	private static boolean isOver(Cause cause, long now, boolean done) {
		boolean over = done && cause.isQuiet(now, QUIET);
		if (over) {
			cause.end(now);
		}
		return over;
	}

	/** Whether a cause is in progress that will end after some time. */
	boolean isBusy() {
		return this.balanced != null || !this.joined.isEmpty() || !this.gone.isEmpty() || !this.absent.isEmpty();
	}

	/** Time in which a shard has no owner. */
	private static final class Absence {

		private final @Nullable String from;

		private final long since;

		private String reason = "";

		private long patience = HANDOFF;

		private @Nullable Cause notServed;

		private Absence(@Nullable String from, long since) {
			this.from = from;
			this.since = since;
		}

		private void because(ShardInfo shard) {
			boolean added = shard.state() == ShardState.ADDING;
			boolean onItsWay = added || shard.reason().isEmpty();
			this.patience = onItsWay ? SLOW_HANDOFF : HANDOFF;
			this.reason = added ? "Its handler has not finished adding it"
					: onItsWay ? "It waits for a new owner" : shard.reason();
		}

	}

}
