package dev.sm.internal.ownership.participant;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;

import dev.sm.internal.ownership.FailureSummary;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.ShardMap;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.view.ActionQueue;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceEvent;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * All {@link LocalShard}s of one participant. This class passes assignments and the
 * results of handler calls on to them, limits how many call the handler concurrently, and
 * decides how soon their changes must be written to the status. A participant can have
 * many thousands of shards, so a step visits only those that have something to do.
 */
public final class LocalShards {

	/** From about this many changing shards on, the cost of status writes matters. */
	private static final int MANY_SHARDS = 1000;

	/** The maximum delay of status changes that no other participant waits for. */
	private static final Duration STATUS_DELAY = Duration.ofMillis(100);

	private static final Duration STATUS_DELAY_PER_SHARD = Duration.ofNanos(40_000);

	private static final Duration URGENT_STATUS_DELAY_PER_SHARD = Duration.ofNanos(5_000);

	/** How long the log waits for further failures, to sum them up with the first. */
	private static final Duration SUMMARY_DELAY = Duration.ofSeconds(1);

	private final ServiceSettings settings;

	private final ActionQueue out;

	private final BiFunction<String, Long, OwnedShard> shardFactory;

	private final Predicate<String> exists;

	private final Map<String, LocalShard> localShards = new LinkedHashMap<>();

	/**
	 * The shards that have something to do, in order of arrival. They stay here while
	 * they wait for their spec, or for the number of calls to fall below the limit.
	 */
	private final Set<LocalShard> active = new LinkedHashSet<>();

	private final Pauses pauses = new Pauses();

	private final HandlerCalls calls = new HandlerCalls();

	/** The entries of the last assignment document. */
	private ShardMap<Item> assigned = AssignmentDocument.NOTHING;

	/** The assigned entries that name a next owner. */
	private ShardMap<Item> leaving = AssignmentDocument.NOTHING;

	/** The shards from their add until their drop. Other threads read this map. */
	private final Map<String, OwnedShard> owned = new ConcurrentHashMap<>();

	private final ReportedShards reported = new ReportedShards(this.localShards);

	private final FailureSummary failures = new FailureSummary();

	/**
	 * The earliest time of the next summary, or {@code null} before the first failure.
	 */
	private @Nullable Long summaryAtNanos;

	/**
	 * The epochs of ownerships that have ended without an order to drop. The assignment
	 * may still grant such an epoch, but it must not be added again.
	 */
	private final Map<String, Long> endedEpochs = new HashMap<>();

	/** Whether a shutdown has used most of its time. */
	private boolean shortOfTime;

	/** Whether a shutdown has no time left to wait for busy shards. */
	private boolean outOfTime;

	private long changes;

	private long urgentChanges;

	LocalShards(ServiceSettings settings, ActionQueue out, BiFunction<String, Long, OwnedShard> shardFactory,
			Predicate<String> exists) {
		this.settings = settings;
		this.out = out;
		this.shardFactory = shardFactory;
		this.exists = exists;
	}

	/**
	 * Updates the desired state of all shards.
	 * @param entries the entries of the assignment document
	 */
	void assign(ShardMap<Item> entries) {
		ShardMap<Item> before = this.assigned;
		this.assigned = entries;
		this.changes++;
		List<String> changedIds = new ArrayList<>();
		entries.differences(before, (id, was, item) -> changedIds.add(id));
		if (changedIds.size() < MANY_SHARDS) {
			// A few shards are handled in the order of their ids. Many keep the order of
			// the document, so that each status write changes only a few chunks.
			Collections.sort(changedIds);
		}
		changedIds.forEach((id) -> assign(id, entries.get(id)));
	}

	private void assign(String id, @Nullable Item item) {
		if (item == null || item.mark() != AssignmentDocument.Mark.OWN) {
			reportUrgently();
		}
		if (item != null && item.mark() == AssignmentDocument.Mark.DROP) {
			this.endedEpochs.remove(id);
		}
		this.leaving = this.leaving.set(id, (item != null && item.nextOwner() != null) ? item : null);
		LocalShard local = this.localShards.computeIfAbsent(id, (name) -> new LocalShard(name, this, this.out));
		if (local.setDesired(item)) {
			activate(local);
		}
	}

	/** The orders to drop a shard and hand it to its next owner. */
	ShardMap<Item> leaving() {
		return this.leaving;
	}

	/** Drops all shards; each is held until its handler has returned. */
	void dropAll() {
		ShardMap<Item> drops = AssignmentDocument.NOTHING;
		for (OwnedShard shard : this.owned.values()) {
			if (shard.owned()) {
				drops = drops.with(shard.id(), new Item(AssignmentDocument.Mark.DROP, shard.epoch()));
			}
		}
		assign(drops);
	}

	public void started(long invocationId, long nowNanos) {
		this.calls.started(invocationId, nowNanos);
	}

	public void done(ServiceEvent.InvocationDone done, long nowNanos) {
		LocalShard local = this.calls.endCall(done.invocationId());
		if (local != null) {
			this.changes++;
			local.done(done, nowNanos);
			activate(local);
		}
	}

	/** Processes the response that a shard is busy, and was not dropped. */
	public void deferred(long invocationId) {
		LocalShard local = this.calls.endCall(invocationId);
		if (local != null) {
			// Once the controller knows of the delay, it can start another move.
			reportUrgently();
			local.deferred();
			activate(local);
		}
	}

	public void quiesced(String id, long epoch) {
		LocalShard local = this.localShards.get(id);
		if (local != null) {
			local.quiesced(epoch);
			activate(local);
		}
	}

	public void fencedOff(String id, long epoch, long nowNanos) {
		change(id, (local) -> local.fencedOff(epoch, nowNanos));
	}

	public void restart(String id, long epoch, long nowNanos) {
		change(id, (local) -> local.restart(epoch, nowNanos));
	}

	void taskChanged(String id, @Nullable String task) {
		change(id, (local) -> local.taskChanged(task));
	}

	void deleted(String id) {
		change(id, LocalShard::deleted);
	}

	private void change(String id, Consumer<LocalShard> change) {
		LocalShard local = this.localShards.get(id);
		if (local != null) {
			change.accept(local);
			reportUrgently();
			activate(local);
		}
	}

	/**
	 * Lets busy shards start no more work, because {@link #stopDeferringDrops()} is near.
	 * Running drops count as busy from now on, so that the controller moves the remaining
	 * shards without waiting for them. Otherwise the process could end before those
	 * shards have closed their objects and written their state.
	 */
	public void expectForcedDrops() {
		this.owned.values().forEach((shard) -> shard.backgroundWork().admitNothingInDrain());
		this.shortOfTime = true;
		this.owned.keySet().forEach(this.reported::changed);
		reportUrgently();
	}

	boolean isShortOfTime() {
		return this.shortOfTime;
	}

	/** Drops busy shards without waiting from now on, because no time is left. */
	public void stopDeferringDrops() {
		if (waitsForBusyShards()) {
			List<LocalShard> busy = this.localShards.values().stream().filter(LocalShard::isDeferred).toList();
			this.outOfTime = true;
			busy.forEach(this::activate);
			if (!busy.isEmpty()) {
				this.out.warn("the time for the shutdown is used up, so " + busy.size()
						+ " shards are dropped while they are busy, such as '" + busy.get(0).id()
						+ "'. To wait longer, raise 'spring.lifecycle.timeout-per-shutdown-phase'");
			}
		}
	}

	boolean waitsForBusyShards() {
		return !this.outOfTime;
	}

	/** Whether any shard is still held only because its work has not ended. */
	boolean hasDeferredDrops() {
		return this.owned.keySet()
			.stream()
			.map(this.localShards::get)
			.anyMatch((local) -> local != null && local.isDeferred());
	}

	private void activate(LocalShard local) {
		this.reported.changed(local.id());
		if (local.isCalling()) {
			this.calls.markDesiredStateChanged();
		}
		else {
			this.active.add(local);
		}
	}

	void advance(long nowNanos) {
		boolean wasBusy = isBusy();
		this.calls.checkWaiting(nowNanos, this.reported::changed);
		endPauses(nowNanos);
		startCalls(nowNanos);
		logFailuresIfDue(nowNanos);
		if (wasBusy && !isBusy()) {
			reportUrgently();
		}
	}

	/** Advances the active shards, until the limit of concurrent calls is reached. */
	private void startCalls(long nowNanos) {
		Iterator<LocalShard> iterator = this.active.iterator();
		while (iterator.hasNext() && this.calls.hasRoom()) {
			LocalShard local = iterator.next();
			local.advance(nowNanos);
			this.reported.changed(local.id());
			if (local.isSettled()) {
				iterator.remove();
			}
			else if (local.isCalling()) {
				iterator.remove();
				this.calls.addWaiting(local);
			}
			if (local.isIdle()) {
				this.localShards.remove(local.id());
				this.pauses.cancel(local);
			}
		}
	}

	/**
	 * Whether so many shards wait for a call that a status would be outdated immediately.
	 */
	boolean isBusyWithMany() {
		return this.active.size() + this.calls.waitingCount() > MANY_SHARDS;
	}

	private boolean isBusy() {
		return !this.active.isEmpty() || this.calls.waitingCount() > 0;
	}

	private void endPauses(long nowNanos) {
		for (int room = this.calls.roomForRetries(); room > 0; room--) {
			LocalShard local = this.pauses.pollDue(nowNanos);
			if (local == null) {
				return;
			}
			activate(local);
		}
	}

	/** Notes a failure for the status, and for the next summary in the log. */
	void failed(String id, String reason, long nowNanos) {
		this.changes++;
		this.out.detail("the handler has failed for shard '" + id + "': " + reason);
		if (this.summaryAtNanos == null || (this.failures.isEmpty() && nowNanos - this.summaryAtNanos >= 0)) {
			this.summaryAtNanos = nowNanos + SUMMARY_DELAY.toNanos();
		}
		this.failures.add(id, reason);
	}

	private void logFailuresIfDue(long nowNanos) {
		if (this.summaryAtNanos != null && nowNanos - this.summaryAtNanos >= 0 && !this.failures.isEmpty()) {
			this.summaryAtNanos = nowNanos + FailureSummary.INTERVAL.toNanos();
			this.out.warn("the handler has failed for " + this.failures.take()
					+ ". sm repeats failed adds, and /actuator/shards lists the shards that still fail");
		}
	}

	void wake(NextDeadline wakeUp) {
		this.pauses.wake(wakeUp);
		this.calls.wake(wakeUp);
		if (this.summaryAtNanos != null) {
			wakeUp.at(this.summaryAtNanos);
		}
	}

	/**
	 * Creates the status document.
	 * @param docRevision the revision of the assignment document that was processed last
	 * @param known the status in the store, if that is known
	 */
	StatusDocument status(String sessionId, long docRevision, @Nullable StatusDocument known) {
		return this.reported.status(sessionId, docRevision, known);
	}

	/** Notes a status change that other participants wait for. */
	void reportUrgently() {
		this.changes++;
		this.urgentChanges++;
	}

	/** A counter that grows whenever the status may have changed. */
	long changes() {
		return this.changes;
	}

	/**
	 * A counter that grows whenever the status may have changed in a way that other
	 * participants wait for.
	 */
	long urgentChanges() {
		return this.urgentChanges;
	}

	/**
	 * Returns how long after the last status write the next one is due, in nanoseconds.
	 * Each write costs time in proportion to the number of shards, above all on the
	 * controller, so the delay grows with that number. Urgent changes wait only briefly,
	 * and only while further handler calls are pending.
	 * @param written the value of {@link #urgentChanges()} at the last write
	 */
	long statusDelayNanos(long written) {
		int shards = Math.max(this.settings.count(), this.localShards.size());
		if (this.urgentChanges == written) {
			return Math.max((isBusyWithMany() ? 20 : 1) * STATUS_DELAY.toNanos(),
					STATUS_DELAY_PER_SHARD.toNanos() * shards);
		}
		return isBusy() ? URGENT_STATUS_DELAY_PER_SHARD.toNanos() * shards : 0;
	}

	/** Whether no shard is held and no handler call is running. */
	public boolean isEmpty() {
		return this.reported.isEmpty();
	}

	/**
	 * The shards that were added or are being added; some may no longer be held. Any
	 * thread may read this map, which follows all changes.
	 */
	public Map<String, ManagedShard> owned() {
		return Collections.unmodifiableMap(this.owned);
	}

	/** The shards that the handler has added, and that are not released. */
	List<Shard> added() {
		List<Shard> added = new ArrayList<>();
		for (LocalShard local : this.localShards.values()) {
			OwnedShard shard = local.shard();
			if (shard != null && shard.owned() && local.isAdded()) {
				added.add(shard);
			}
		}
		return added;
	}

	public void recordLoads(Map<String, Double> loads, long nowNanos) {
		updateEach((id, local) -> local.recordLoad(loads.getOrDefault(id, Double.NaN), nowNanos));
	}

	/** Applies an update, which returns whether the shard's status may have changed. */
	void updateEach(BiPredicate<String, LocalShard> update) {
		this.localShards.forEach((id, local) -> {
			if (update.test(id, local)) {
				this.changes++;
				this.reported.changed(id);
			}
		});
	}

	/** Whether this instance knows the shard, and so its task. */
	boolean exists(String id) {
		return this.exists.test(id);
	}

	OwnedShard newShard(String id, long epoch) {
		return this.shardFactory.apply(id, epoch);
	}

	/** Creates a shard that this participant owns until it is {@link #dropped}. */
	OwnedShard own(String id, long epoch) {
		OwnedShard shard = newShard(id, epoch);
		this.owned.put(id, shard);
		this.endedEpochs.remove(id);
		return shard;
	}

	void dropped(OwnedShard shard) {
		this.owned.remove(shard.id());
	}

	void invoke(LocalShard local, ServiceAction.Invoke invoke) {
		this.calls.began(invoke.invocationId(), local);
		this.out.add(invoke);
	}

	void endEpoch(String id, long epoch) {
		this.endedEpochs.put(id, epoch);
	}

	/** The epoch that a shard's next ownership must exceed, or -1 if any will do. */
	long endedEpoch(String id) {
		return this.endedEpochs.getOrDefault(id, -1L);
	}

	Pauses pauses() {
		return this.pauses;
	}

	ServiceSettings settings() {
		return this.settings;
	}

}
