package dev.sm.internal.ownership.participant;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongSupplier;

import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.NextOwner;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.document.ShardMap;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.view.ActionQueue;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.RetryTimer;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceCache;
import dev.sm.internal.ownership.view.ServiceState;
import dev.sm.manager.OwnershipMode;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of this instance's participant in one service. Each
 * {@linkplain #advance step} keeps the instance registered, passes any new assignment
 * document to the {@link LocalShards}, and writes their progress to the status document.
 * The status includes the revision of the assignment that it reflects, so that the
 * controller cannot mistake a stale status for confirmation that a shard was dropped.
 * This class runs on the event loop.
 */
public final class ParticipantStateMachine {

	private static final Duration LOAD_INTERVAL = Duration.ofSeconds(10);

	private final String id;

	private final ServiceSettings service;

	private final String fencedService;

	private final ServiceState state;

	private final ServiceCache cache;

	private final ActionQueue out;

	private final Registrar registrar;

	private final LocalShards localShards;

	private final LongSupplier clock;

	private final RetryTimer statusBackoff = new RetryTimer();

	private final HandoffRetries handoffRetries;

	private boolean writingStatus;

	private @Nullable SessionValidity session;

	private @Nullable String previousSessionId;

	private @Nullable Versioned<AssignmentDocument> appliedDocument;

	private Set<String> nextOwners = Set.of();

	/** Whether assignments are ignored until the cache is in sync with the store. */
	private boolean awaitsSync;

	/** Whether a shutdown has {@linkplain #release() released} all shards. */
	private boolean released;

	private @Nullable WrittenStatus written;

	private @Nullable Long measuredAtNanos;

	private long measurements;

	public ParticipantStateMachine(OwnershipSettings settings, ServiceSettings service, boolean prepares, Offer offer,
			ServiceState state, ServiceCache cache, ActionQueue out, LongSupplier clock) {
		this.id = settings.participantId();
		this.service = service;
		this.fencedService = service.service() + settings.fenceSuffix();
		this.state = state;
		this.cache = cache;
		this.out = out;
		this.clock = clock;
		this.registrar = new Registrar(settings, service.count(), prepares, offer, state, cache, out);
		this.localShards = new LocalShards(service, out, this::newShard, this::exists);
		this.handoffRetries = new HandoffRetries(state);
	}

	private OwnedShard newShard(String shard, long epoch) {
		ShardSpec spec = this.state.requested().specs().get(shard);
		// Guarantee O1: the shard must become invalid together with the session, because
		// the controller reassigns the shards of an expired session.
		boolean endsWithSession = this.service.ownership() == OwnershipMode.EXCLUSIVE;
		String task = (spec != null) ? spec.task() : null;
		return new OwnedShard(this.service.service(), this.fencedService, shard, task, epoch, count(), this.clock,
				endsWithSession ? this.session : null);
	}

	private ShardCount count() {
		return Objects.requireNonNullElseGet(this.state.count(), () -> new ShardCount(this.service.count(), null));
	}

	private boolean exists(String shard) {
		return ShardCount.isFixed(shard, count().count()) || this.state.requested().stored().containsKey(shard)
				|| this.registrar.offers(shard);
	}

	public void begin(SessionValidity session) {
		this.session = session;
		this.appliedDocument = null;
		awaitSyncedCache();
	}

	/** Ignores further assignments until the cache is in sync with the store. */
	public void awaitSyncedCache() {
		this.awaitsSync = true;
	}

	/**
	 * Handles the end of the session. With exclusive ownership, all shards are released.
	 * With affinity, the participant keeps its shards.
	 */
	public void end() {
		if (this.session == null) {
			return;
		}
		this.previousSessionId = this.session.id();
		this.session = null;
		this.appliedDocument = null;
		if (this.service.ownership() == OwnershipMode.EXCLUSIVE) {
			this.localShards.assign(AssignmentDocument.NOTHING);
		}
	}

	/**
	 * Drops all shards without a handoff. Called during shutdown if no other participant
	 * can take the shards, or if the time has run out.
	 */
	public void release() {
		if (!this.released) {
			this.released = true;
			this.localShards.dropAll();
		}
	}

	public void advance(boolean draining, long nowNanos) {
		this.registrar.advance(this.released ? null : this.session, draining, nowNanos);
		applyDocument();
		this.localShards.advance(nowNanos);
		measureLoadsIfDue(nowNanos);
		writeStatus(nowNanos);
	}

	/**
	 * Applies a changed assignment to the local shards. At the beginning of a session,
	 * this waits until the cache is in sync with the store.
	 */
	private void applyDocument() {
		Versioned<AssignmentDocument> document = this.state.assignments().get(this.id);
		if (this.session == null
				|| (this.awaitsSync ? !this.cache.synced() : Objects.equals(this.appliedDocument, document))) {
			return;
		}
		this.awaitsSync = false;
		this.appliedDocument = document;
		if (this.released) {
			// This participant will not add any more shards, so its status may safely
			// report the new revision even though the entries are ignored.
			return;
		}
		if (document != null) {
			this.handoffRetries.retainPending(document.value());
		}
		if (document == null) {
			this.localShards.assign(AssignmentDocument.NOTHING);
		}
		else if (document.value().sessionId().equals(this.session.id())) {
			this.localShards.assign(document.value().entries());
		}
		else {
			// The document is addressed to an earlier session. The controller reassigns
			// the shards of that session, so adding them here could create a second
			// owner.
			this.localShards.assign(retained(document.value()));
		}
		Set<String> nextOwners = new TreeSet<>();
		this.localShards.leaving().forEach((shard, item) -> {
			NextOwner nextOwner = item.nextOwner();
			if (nextOwner != null) {
				nextOwners.add(nextOwner.participant());
			}
		});
		this.nextOwners = nextOwners;
	}

	/**
	 * Returns the shards of the previous session that this participant keeps until they
	 * are reassigned. The result is empty unless the ownership mode is affinity.
	 */
	private ShardMap<AssignmentDocument.Item> retained(AssignmentDocument document) {
		ShardMap<AssignmentDocument.Item> retained = AssignmentDocument.NOTHING;
		if (this.service.ownership() == OwnershipMode.AFFINITY && document.sessionId().equals(this.previousSessionId)) {
			for (ManagedShard shard : this.localShards.owned().values()) {
				AssignmentDocument.Item item = document.entries().get(shard.id());
				if (item != null && item.epoch() == shard.epoch() && shard.isValid()) {
					retained = retained.with(shard.id(), item);
				}
			}
		}
		return retained;
	}

	/**
	 * Writes the status document, unless the stored status is recent enough or the write
	 * has to wait.
	 */
	private void writeStatus(long nowNanos) {
		if (this.session == null || this.writingStatus || !shouldReportStatus()
				|| !this.registrar.registered(this.session)) {
			return;
		}
		boolean backingOff = this.statusBackoff.waiting(nowNanos) || this.handoffRetries.waiting(nowNanos);
		if (backingOff || awaitsDocumentsOfNextOwners()) {
			return;
		}
		Versioned<StatusDocument> known = this.state.statuses().get(this.id);
		long revision = (this.appliedDocument != null) ? this.appliedDocument.revision() : 0;
		if (this.written != null && known != null) {
			StatusDocument stored = known.value();
			boolean revisionSuffices = stored.docRevision() == revision || this.localShards.isBusyWithMany();
			boolean ofThisSession = stored.sessionId().equals(this.session.id());
			boolean recentEnough = revisionSuffices && ofThisSession
					&& !this.written.outdated(this.localShards, nowNanos);
			if (recentEnough && stored.equals(this.written.status())) {
				this.written = this.written.withStatus(stored);
				return;
			}
		}
		StatusWrite write = new StatusWrite(this.state, this.id, this.session.id(), this.localShards, revision,
				assignmentOfSession(this.session.id()));
		write.handOver(this.handoffRetries.exhausted());
		this.written = new WrittenStatus(write.status(), this.localShards.changes(), this.localShards.urgentChanges(),
				nowNanos);
		if (known != null && known.value().equals(write.status()) && write.handedOver().isEmpty()) {
			return;
		}
		commit(write);
	}

	/**
	 * Whether the status still has to be written. After a shutdown has released all
	 * shards, the status is needed only while busy shards delay the shutdown. An instance
	 * that starts during that time can then take over the shards that have already been
	 * dropped.
	 */
	private boolean shouldReportStatus() {
		return !this.released || this.localShards.hasDeferredDrops();
	}

	private void commit(StatusWrite write) {
		this.writingStatus = true;
		this.out.commit(write.build(), (outcome, reason, nowNanos) -> {
			this.writingStatus = false;
			if (outcome == ActionQueue.Outcome.APPLIED) {
				this.statusBackoff.succeeded();
				StatusWrite remainder = write.remainder();
				if (remainder != null && this.session != null && shouldReportStatus()) {
					commit(remainder);
				}
			}
			else if (outcome == ActionQueue.Outcome.REFUSED && !write.handedOver().isEmpty()) {
				this.written = null;
				this.handoffRetries.refused(write.handedOver(), nowNanos);
			}
			else {
				this.statusBackoff.failed(nowNanos);
				this.cache.refresh();
			}
		});
	}

	/**
	 * Whether a handoff is pending, and the next owners' documents may not have been read
	 * yet. The handoff transaction needs their revisions.
	 */
	private boolean awaitsDocumentsOfNextOwners() {
		return !this.nextOwners.isEmpty() && !this.cache.synced();
	}

	/**
	 * Returns the applied assignment, or {@code null} unless it is readable and addressed
	 * to the given session.
	 */
	private @Nullable Versioned<AssignmentDocument> assignmentOfSession(String sessionId) {
		Versioned<AssignmentDocument> document = this.appliedDocument;
		return (document != null && document.value().readable() && document.value().sessionId().equals(sessionId))
				? document : null;
	}

	/**
	 * Returns the participants that receive shards as soon as this participant has
	 * dropped those shards.
	 */
	public Set<String> nextOwners() {
		return this.nextOwners;
	}

	private void measureLoadsIfDue(long nowNanos) {
		if (this.measuredAtNanos == null) {
			this.measuredAtNanos = nowNanos;
		}
		if (nowNanos - this.measuredAtNanos - LOAD_INTERVAL.toNanos() >= 0) {
			this.measuredAtNanos = nowNanos;
			this.localShards.updateEach((shard, local) -> local.updateWaitsFor());
			List<Shard> added = this.localShards.added();
			// Each sample rewrites the status entries of all busy shards. If the load is
			// only displayed and not used for balancing, a participant with many shards
			// samples less often, to limit those writes.
			int sampleEvery = this.service.loads().measuredLoad() ? 1 : 1 + added.size() / 500;
			if (this.measurements % sampleEvery == 0) {
				this.localShards.updateEach((shard, local) -> local.sampleBusyTime());
			}
			this.measurements++;
			if (!added.isEmpty()) {
				this.out.add(new ServiceAction.MeasureLoads(added));
			}
		}
	}

	/** Handles the change or removal of a shard spec. An unreadable spec is ignored. */
	public void specChanged(String shard) {
		if (!exists(shard)) {
			this.localShards.deleted(shard);
		}
		else if (!this.state.requested().unreadableSpecs().contains(shard)) {
			ShardSpec spec = this.state.requested().specs().get(shard);
			this.localShards.taskChanged(shard, (spec != null) ? spec.task() : null);
		}
	}

	public void offer(Offer offer) {
		this.registrar.offer(offer);
	}

	public void setUnreachableSessions(Set<String> sessions) {
		this.registrar.setUnreachableSessions(sessions);
	}

	public boolean registered() {
		return this.registrar.registered(this.session);
	}

	public LocalShards localShards() {
		return this.localShards;
	}

	public void wake(NextDeadline wakeUp, long nowNanos) {
		this.registrar.wake(wakeUp, nowNanos);
		this.localShards.wake(wakeUp);
		this.statusBackoff.wake(wakeUp, nowNanos);
		this.handoffRetries.wake(wakeUp);
		if (this.written != null && this.written.changes() != this.localShards.changes()) {
			wakeUp.at(this.written.builtAtNanos() + this.localShards.statusDelayNanos(this.written.urgentChanges()));
		}
		if (this.measuredAtNanos != null) {
			wakeUp.at(this.measuredAtNanos + LOAD_INTERVAL.toNanos());
		}
	}

	/**
	 * The status that was most recently built for writing.
	 *
	 * @param changes the value of {@link LocalShards#changes()} when the status was built
	 * @param urgentChanges the value of {@link LocalShards#urgentChanges()} when the
	 * status was built
	 */
	private record WrittenStatus(StatusDocument status, long changes, long urgentChanges, long builtAtNanos) {

		/**
		 * Returns a copy that refers to the equal status object that was read from the
		 * store. Later comparisons then succeed by identity, without visiting each shard.
		 */
		private WrittenStatus withStatus(StatusDocument known) {
			return new WrittenStatus(known, this.changes, this.urgentChanges, this.builtAtNanos);
		}

		boolean outdated(LocalShards localShards, long nowNanos) {
			return localShards.changes() != this.changes
					&& nowNanos - this.builtAtNanos - localShards.statusDelayNanos(this.urgentChanges) >= 0;
		}

	}

}
