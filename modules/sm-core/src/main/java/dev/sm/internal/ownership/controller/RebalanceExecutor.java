package dev.sm.internal.ownership.controller;

import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.NextOwner;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.ShardChunks;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.planner.Plan;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Moves shards towards their <em>targets</em>, the owners that the plan has chosen. A
 * move has three steps: the target prepares the shard, the old owner drops it, and the
 * target gets it with a new epoch. In each round of the controller, {@link #addSteps}
 * derives the next step of each shard from the documents.
 * <p>
 * A shard is assigned only when no participant can hold it any longer. That rule prevents
 * two owners; see {@link #hasReleased}.
 */
final class RebalanceExecutor {

	/**
	 * Above this number of shards, the work takes several transactions, and is batched.
	 */
	private static final int MANY_SHARDS = 1000;

	/** The time between steps for each handoff in progress, if there are many. */
	private static final Duration PAUSE_PER_HANDOFF = Duration.ofNanos(30_000);

	/**
	 * Up to this number of shards, a next owner with nothing to prepare still takes that
	 * step, because it shows that the next owner responds.
	 */
	private static final int MAX_SHARDS_WITH_EMPTY_PREPARE = 2000;

	private final ServiceState state;

	private final Preparations preparations;

	private final MoveBudget budget;

	/** The shards that need a step, other than those in {@link #planned}. */
	private final Set<String> pending = new LinkedHashSet<>();

	/** The pending shards whose handoff has started. */
	private final Set<String> inFlight = new LinkedHashSet<>();

	/** The shards that another participant should own, and whose move has not started. */
	private final Set<String> planned = new LinkedHashSet<>();

	private final ChangedEntries changed;

	private final Map<String, String> refused = new TreeMap<>();

	private final PendingHandoffs handoffs;

	private Map<String, String> targets = Map.of();

	RebalanceExecutor(ServiceState state, long prepareTimeoutNanos, @Nullable Integer maxMoves) {
		this.state = state;
		this.changed = new ChangedEntries(state);
		this.preparations = new Preparations(state, prepareTimeoutNanos);
		this.budget = new MoveBudget(state, maxMoves, this::hasReleased);
		this.handoffs = new PendingHandoffs(state);
	}

	/** Forgets everything, because another instance may be the controller by now. */
	void reset() {
		this.pending.clear();
		this.inFlight.clear();
		this.planned.clear();
		this.changed.reset();
		this.preparations.retain(Set.of());
		this.handoffs.reset();
		this.targets = Map.of();
	}

	/**
	 * Starts to execute a new plan.
	 * @param awaited participants that have left, but may come back: they keep their
	 * shards
	 */
	void follow(Plan plan, Set<String> awaited) {
		this.targets = new LinkedHashMap<>(plan.targets());
		// The planner leaves a shard on a draining owner if nobody else may own it. An
		// owner that shuts down would then keep it until no time is left for a planned
		// drop, so the shard loses its target. If all instances are shutting down, each
		// decides for itself when to drop.
		if (!this.state.registrations().keySet().stream().allMatch(this::isShuttingDown)) {
			this.targets.values().removeIf(this::isShuttingDown);
		}
		this.pending.clear();
		this.inFlight.clear();
		this.planned.clear();
		this.changed.poll();
		if (plan.moves().size() <= MANY_SHARDS) {
			// The plan lists the most urgent moves first.
			plan.moves().forEach((move) -> classify(move.shardId(), awaited));
		}
		this.targets.keySet().forEach((shard) -> classify(shard, awaited));
		for (String shard : this.state.index().shards()) {
			if (!this.targets.containsKey(shard)) {
				classify(shard, awaited);
			}
		}
		this.preparations.retain(this.pending);
		sortByChunk(this.pending);
		sortByChunk(this.planned);
	}

	private boolean isShuttingDown(String participant) {
		Versioned<Registration> registration = this.state.registrations().get(participant);
		return registration != null && registration.value().draining();
	}

	/**
	 * Sorts many shards so that those of one chunk are adjacent. A transaction then
	 * rewrites few chunks, and has room for more shards.
	 */
	private static void sortByChunk(Set<String> shards) {
		if (shards.size() > MANY_SHARDS) {
			List<String> ordered = ShardChunks.ordered(shards);
			shards.clear();
			shards.addAll(ordered);
		}
	}

	/**
	 * Classifies the shards whose entries have changed again, under the same plan.
	 * @param awaited participants that have left, but may come back: they keep their
	 * shards
	 */
	void update(Set<String> awaited) {
		Collection<String> shards = this.changed.poll();
		for (String shard : (shards.size() > MANY_SHARDS) ? ShardChunks.ordered(shards) : shards) {
			classify(shard, awaited);
			if (!this.pending.contains(shard)) {
				this.preparations.remove(shard);
			}
		}
	}

	/**
	 * Puts a shard into the sets that match its progress. A shard needs no step if it is
	 * settled, is reserved for an awaited participant, or has an unreadable spec.
	 */
	private void classify(String shard, Set<String> awaited) {
		String target = this.targets.get(shard);
		boolean waits = target != null && awaited.contains(target) && this.state.sessionId(target) == null;
		boolean needsStep = !this.state.requested().unreadableSpecs().contains(shard) && !waits && !isSettled(shard);
		boolean move = needsStep && target != null && isOwnedByAnother(shard, target);
		setMember(this.planned, shard, move);
		setMember(this.pending, shard, needsStep && !move);
		setMember(this.inFlight, shard, needsStep && !move && hasBegun(shard));
	}

	private static void setMember(Set<String> shards, String shard, boolean member) {
		if (member) {
			shards.add(shard);
		}
		else {
			shards.remove(shard);
		}
	}

	/**
	 * Whether exactly one participant has a shard, owns it, and is not the planned owner.
	 */
	private boolean isOwnedByAnother(String shard, String target) {
		Set<String> withEntry = this.state.index().participants(shard);
		String owner = (withEntry.size() == 1) ? withEntry.iterator().next() : target;
		Item item = this.state.item(owner, shard);
		return !owner.equals(target) && item != null && item.mark() == Mark.OWN && !hasReleased(owner, shard);
	}

	private boolean hasBegun(String shard) {
		return this.state.index().items(shard).values().stream().anyMatch((item) -> item.mark() != Mark.OWN);
	}

	/**
	 * Whether a shard is as planned: its only entry makes the target's current session
	 * its owner, or it has neither a target nor an entry.
	 */
	private boolean isSettled(String shard) {
		String target = this.targets.get(shard);
		if (target == null) {
			return this.state.index().participants(shard).isEmpty();
		}
		Item item = this.state.item(target, shard);
		return this.state.index().participants(shard).size() == 1 && item != null && item.mark() == Mark.OWN
				&& this.state.currentAssignment(target) != null;
	}

	/** Adds all steps that are possible now. */
	void addSteps(AssignmentTransaction change, long nowNanos) {
		this.refused.clear();
		this.handoffs.refresh(this.inFlight, nowNanos);
		this.budget.recount(this.inFlight.stream().filter((shard) -> !isBusy(shard)), this.targets.size());
		for (String shard : this.pending) {
			if (change.isFull()) {
				return;
			}
			step(shard, change, nowNanos);
		}
		if (this.handoffs.blocksAll()) {
			return;
		}
		this.state.ended().forEach((owner, shards) -> renewEpochs(owner, shards, change));
		for (String shard : this.planned) {
			// Guarantee O6: without the budget, a rebalance would interrupt all moving
			// shards at the same time.
			if (change.isFull() || !this.budget.hasRoom()) {
				return;
			}
			step(shard, change, nowNanos);
		}
	}

	/**
	 * Gives an owner a higher epoch for each shard that it has dropped for a restart. A
	 * shard that is about to move gets one from that move.
	 */
	private void renewEpochs(String owner, Set<String> shards, AssignmentTransaction change) {
		AssignmentDocument document = this.state.currentAssignment(owner);
		if (document == null || !this.handoffs.canWrite(Set.of(owner))) {
			return;
		}
		for (String shard : shards) {
			if (change.isFull()) {
				return;
			}
			Item item = this.state.item(owner, shard);
			StatusDocument.Held ended = this.state.held(owner, shard);
			boolean stays = owner.equals(this.targets.get(shard)) && isSettled(shard);
			if (stays && item != null && ended != null && item.epoch() <= ended.epoch()) {
				change.assign(shard, owner, document.sessionId());
			}
		}
	}

	/**
	 * Whether a handoff waits for the owner's work to end. That may take hours, so such a
	 * handoff does not count against the budget, where it would block other moves.
	 */
	private boolean isBusy(String shard) {
		return this.state.index().participants(shard).stream().anyMatch((each) -> this.state.isBusy(each, shard));
	}

	/** Adds the next step of one shard to the transaction, if one is possible now. */
	private void step(String shard, AssignmentTransaction change, long nowNanos) {
		Set<String> withEntry = this.state.index().participants(shard);
		Set<String> notHolding = new HashSet<>();
		String owner = null;
		boolean waiting = blockedByUnreadable(shard);
		String target = this.targets.get(shard);
		for (String participant : withEntry) {
			Item item = this.state.item(participant, shard);
			if (item == null || !item.owns() || hasReleased(participant, shard)) {
				notHolding.add(participant);
			}
			else if (item.mark() == Mark.OWN) {
				owner = participant;
			}
			else {
				// This participant was ordered to drop the shard, and may still hold it.
				waiting = true;
				cancelOutdatedHandoff(shard, participant, item.nextOwner(), target, change);
				if (target != null && item.nextOwner() == null && this.state.isBusy(participant, shard)) {
					prepareMeanwhile(shard, target, change);
				}
			}
		}
		// Guarantee O1: assign the shard only when no participant can still hold it.
		// Otherwise the next owner would start while the previous owner is still working.
		if (owner == null && !waiting) {
			assignOrRemove(shard, target, withEntry, change);
		}
		else if (owner != null) {
			if (target != null && !owner.equals(target)) {
				notHolding.remove(target);
			}
			if (!notHolding.isEmpty() && this.handoffs.canWrite(notHolding)) {
				change.removeEntries(shard, notHolding, owner);
			}
			if (!owner.equals(target) && this.handoffs.canWrite(owner, target)) {
				move(shard, owner, target, change, nowNanos);
			}
		}
	}

	/**
	 * Turns the order for a handoff into a plain drop if its next owner is no longer the
	 * target, or has lost its session.
	 */
	private void cancelOutdatedHandoff(String shard, String owner, @Nullable NextOwner nextOwner,
			@Nullable String target, AssignmentTransaction change) {
		if (nextOwner != null && !(nextOwner.participant().equals(target)
				&& nextOwner.sessionId().equals(this.state.sessionId(nextOwner.participant())))) {
			change.orderDrop(shard, owner);
		}
	}

	/**
	 * Lets the target prepare a shard while its owner is still busy, if the order to drop
	 * names no next owner, for example because that one has left.
	 */
	private void prepareMeanwhile(String shard, String target, AssignmentTransaction change) {
		String sessionId = this.state.sessionId(target);
		if (sessionId != null && this.state.item(target, shard) == null && this.preparations.areNeededBy(target)
				&& checkRoom(shard, target, change)) {
			change.prepare(shard, target, sessionId);
		}
	}

	/** Assigns a shard that nobody holds, or removes its entries if it has no target. */
	private void assignOrRemove(String shard, @Nullable String target, Set<String> withEntry,
			AssignmentTransaction change) {
		String sessionId = (target != null) ? this.state.sessionId(target) : null;
		if (target == null) {
			change.removeEntries(shard, new HashSet<>(withEntry), null);
		}
		else if (sessionId != null && checkRoom(shard, target, change)) {
			change.assign(shard, target, sessionId);
		}
	}

	/**
	 * Takes the next step for a shard whose owner is not its target: first orders the
	 * target to prepare it, and later orders the owner to hand it off.
	 */
	private void move(String shard, String owner, @Nullable String target, AssignmentTransaction change,
			long nowNanos) {
		String sessionId = (target != null) ? this.state.sessionId(target) : null;
		if (target == null) {
			change.orderDrop(shard, owner);
		}
		else if (sessionId != null && checkRoom(shard, target, change)) {
			Item item = this.state.item(target, shard);
			if (item != null && item.prepares() && this.state.currentAssignment(target) != null) {
				// Guarantee O5: the owner keeps the shard until the next owner has
				// prepared it or has timed out. Otherwise the shard would be down while
				// its data loads.
				if (this.preparations.tryProceed(shard, target, nowNanos)
						&& change.orderHandoff(shard, owner, target, sessionId)) {
					this.preparations.remove(shard);
				}
			}
			else {
				this.preparations.remove(shard);
				boolean direct = item == null && this.targets.size() > MAX_SHARDS_WITH_EMPTY_PREPARE
						&& !this.preparations.areNeededBy(target);
				if (this.budget.hasRoom() && (direct ? change.orderHandoff(shard, owner, target, sessionId)
						: change.prepare(shard, target, sessionId))) {
					this.budget.use(1);
				}
			}
		}
	}

	/**
	 * Whether the target's document can take an entry for a shard. If it cannot, the
	 * reason is noted for the report.
	 */
	private boolean checkRoom(String shard, String target, AssignmentTransaction change) {
		if (!isWritable(target)) {
			this.refused.put(shard, "the assignment document of participant '" + target + "' cannot be read");
			return false;
		}
		if (change.hasRoomFor(shard, target)) {
			return true;
		}
		this.refused.put(shard, "the assignment document of participant '" + target
				+ "' is full: too many of its shards have the same hash");
		return false;
	}

	/**
	 * Whether a participant can no longer hold a shard: its session has ended, or it has
	 * dropped the shard. Only then may another participant get it.
	 */
	private boolean hasReleased(String participant, String shard) {
		Versioned<AssignmentDocument> document = this.state.assignments().get(participant);
		// Guarantee O3: an ended session releases its shards without confirmation.
		// Otherwise the shards of a crashed owner would never be reassigned.
		return document == null || hasSessionEnded(participant, document.value())
				|| hasDropped(participant, shard, document);
	}

	/**
	 * Whether the session that a document is meant for has certainly ended. If an
	 * unreadable document or registration hides the session, it may still be alive.
	 */
	private boolean hasSessionEnded(String participant, AssignmentDocument document) {
		String registered = this.state.sessionId(participant);
		return document.readable() && !document.sessionId().equals(registered)
				&& !Registration.UNKNOWN.equals(registered);
	}

	/**
	 * Whether a participant has confirmed the drop of a shard. An unreadable document
	 * counts as an order to drop, because its participant then drops all shards.
	 */
	private boolean hasDropped(String participant, String shard, Versioned<AssignmentDocument> document) {
		Item item = document.value().entries().get(shard);
		boolean ordered = (item != null) ? item.mark() == Mark.DROP : !document.value().readable();
		StatusDocument status = ordered ? statusAfter(participant, document) : null;
		return status != null && !status.held().containsKey(shard);
	}

	/**
	 * Returns a participant's status if that reflects the given document, or else {@code
	 * null}. An older status may lack a shard only because the participant had not added
	 * it yet. Taking that for a drop would give the shard two owners.
	 */
	private @Nullable StatusDocument statusAfter(String participant, Versioned<AssignmentDocument> document) {
		Versioned<StatusDocument> status = this.state.statuses().get(participant);
		String sessionId = document.value().readable() ? document.value().sessionId()
				: this.state.sessionId(participant);
		return (status != null && status.value().sessionId().equals(sessionId)
				&& status.value().docRevision() >= document.revision()) ? status.value() : null;
	}

	/**
	 * Whether a participant's document may be written. An unreadable one is replaced only
	 * after the participant has dropped all shards. Otherwise shards that it still holds
	 * would have no entry, and look free.
	 */
	private boolean isWritable(String participant) {
		Versioned<AssignmentDocument> document = this.state.assignments().get(participant);
		if (document == null || document.value().readable()) {
			return true;
		}
		StatusDocument status = statusAfter(participant, document);
		return status != null && status.held().isEmpty();
	}

	/**
	 * Whether an unreadable document prevents a shard from being assigned. It may have
	 * assigned any shard to its participant, unless another document has assigned that
	 * shard.
	 */
	private boolean blockedByUnreadable(String shard) {
		if (this.state.index().items(shard).values().stream().anyMatch(Item::owns)) {
			return false;
		}
		for (Map.Entry<String, Versioned<AssignmentDocument>> entry : this.state.assignments().entrySet()) {
			if (!entry.getValue().value().readable() && this.state.sessionId(entry.getKey()) != null
					&& !hasReleased(entry.getKey(), shard)) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Returns how many nanoseconds to collect changes before the next round. Each round
	 * looks at all handoffs in progress, so with many of them, a round for every change
	 * would be too expensive.
	 */
	long roundDelayNanos() {
		return (this.inFlight.size() > MANY_SHARDS) ? PAUSE_PER_HANDOFF.toNanos() * this.inFlight.size() : 0;
	}

	/**
	 * Whether any handoff is in progress, apart from those that wait for a busy owner.
	 */
	boolean isMoving() {
		return !this.inFlight.stream().allMatch(this::isBusy);
	}

	/** Why shards cannot go to their planned owners. */
	Map<String, String> refused() {
		return this.refused;
	}

	void wake(NextDeadline wakeUp) {
		this.handoffs.wake(wakeUp);
		this.preparations.wake(wakeUp);
	}

}
