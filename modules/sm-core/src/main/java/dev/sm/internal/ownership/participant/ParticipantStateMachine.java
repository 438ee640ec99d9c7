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
 * The state machine of one service's participant. In each {@linkplain #advance step}, it
 * keeps the instance registered, passes a new assignment document to the
 * {@link LocalShards}, and writes their progress to the status document. The status names
 * the revision of the assignment that it reflects, so that the controller cannot mistake
 * an old status for the confirmation of a drop. Runs on the event loop.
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

	private @Nullable Long measuredAt;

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
		// Once the session has expired, the controller gives the shard to another owner.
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

	/** Applies no further assignment until the cache is in sync with the store. */
	public void awaitSyncedCache() {
		this.awaitsSync = true;
	}

	/**
	 * Processes the end of the session: releases all shards, unless the participant may
	 * keep them without the store.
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
	 * Drops all shards without a handoff, because no other participant is running or no
	 * time is left.
	 */
	public void release() {
		if (!this.released) {
			this.released = true;
			this.localShards.dropAll();
		}
	}

	public void advance(boolean draining, long now) {
		this.registrar.advance(this.released ? null : this.session, draining, now);
		applyDocument();
		this.localShards.advance(now);
		measureLoadsIfDue(now);
		writeStatus(now);
	}

	/**
	 * Passes a changed assignment on to the shards. A new session first waits until the
	 * cache is in sync with the store.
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
			// This participant adds no more shards. So its status may name the new
			// revision although the entries are ignored.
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
			// The document is meant for an earlier session. The controller gives those
			// shards away, so adding them here could create a second owner.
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
	 * With affinity, returns the shards of an earlier session, which are kept until
	 * another participant gets them.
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

	/** Writes the status, unless the stored one is recent enough or a write must wait. */
	private void writeStatus(long now) {
		if (this.session == null || this.writingStatus || !shouldReportStatus()
				|| !this.registrar.registered(this.session)) {
			return;
		}
		boolean backingOff = this.statusBackoff.waiting(now) || this.handoffRetries.waiting(now);
		if (backingOff || awaitsDocumentsOfNextOwners()) {
			return;
		}
		Versioned<StatusDocument> known = this.state.statuses().get(this.id);
		long revision = (this.appliedDocument != null) ? this.appliedDocument.revision() : 0;
		if (this.written != null && known != null) {
			StatusDocument stored = known.value();
			boolean revisionSuffices = stored.docRevision() == revision || this.localShards.isBusyWithMany();
			boolean ofThisSession = stored.sessionId().equals(this.session.id());
			boolean recentEnough = revisionSuffices && ofThisSession && !this.written.outdated(this.localShards, now);
			if (recentEnough && stored.equals(this.written.status())) {
				this.written = this.written.withStatus(stored);
				return;
			}
		}
		StatusWrite write = new StatusWrite(this.state, this.id, this.session.id(), this.localShards, revision,
				assignmentOfSession(this.session.id()));
		write.handOver(this.handoffRetries.exhausted());
		this.written = new WrittenStatus(write.status(), this.localShards.changes(), this.localShards.urgentChanges(),
				now);
		if (known != null && known.value().equals(write.status()) && write.handedOver().isEmpty()) {
			return;
		}
		commit(write);
	}

	/**
	 * Whether the status still has to be written. After the release of all shards, that
	 * is so only while busy ones delay the shutdown. An instance that starts meanwhile
	 * can then get the shards that are dropped already.
	 */
	private boolean shouldReportStatus() {
		return !this.released || this.localShards.hasDeferredDrops();
	}

	private void commit(StatusWrite write) {
		this.writingStatus = true;
		this.out.commit(write.build(), (outcome, reason, at) -> {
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
				this.handoffRetries.refused(write.handedOver(), at);
			}
			else {
				this.statusBackoff.failed(at);
				this.cache.refresh();
			}
		});
	}

	/** Whether documents that a handoff has to compare are still unknown. */
	private boolean awaitsDocumentsOfNextOwners() {
		return !this.nextOwners.isEmpty() && !this.cache.synced();
	}

	/** Returns the applied assignment, if it is readable and meant for the session. */
	private @Nullable Versioned<AssignmentDocument> assignmentOfSession(String sessionId) {
		Versioned<AssignmentDocument> document = this.appliedDocument;
		return (document != null && document.value().readable() && document.value().sessionId().equals(sessionId))
				? document : null;
	}

	/** The participants that get shards as soon as this one has dropped them. */
	public Set<String> nextOwners() {
		return this.nextOwners;
	}

	private void measureLoadsIfDue(long now) {
		if (this.measuredAt == null) {
			this.measuredAt = now;
		}
		if (now - this.measuredAt - LOAD_INTERVAL.toNanos() >= 0) {
			this.measuredAt = now;
			this.localShards.updateEach((shard, local) -> local.updateWaitsFor());
			List<Shard> added = this.localShards.added();
			// Each sample rewrites the status of all busy shards. If the load is only
			// shown, many shards are sampled less often, which bounds those writes.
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

	/**
	 * Processes the change or removal of a spec. One that is unreadable changes nothing.
	 */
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

	public void cannotReach(Set<String> sessions) {
		this.registrar.cannotReach(sessions);
	}

	public boolean registered() {
		return this.registrar.registered(this.session);
	}

	public LocalShards localShards() {
		return this.localShards;
	}

	public void wake(NextDeadline wakeUp, long now) {
		this.registrar.wake(wakeUp, now);
		this.localShards.wake(wakeUp);
		this.statusBackoff.wake(wakeUp, now);
		this.handoffRetries.wake(wakeUp);
		if (this.written != null && this.written.changes() != this.localShards.changes()) {
			wakeUp.at(this.written.at() + this.localShards.statusDelay(this.written.urgentChanges()));
		}
		if (this.measuredAt != null) {
			wakeUp.at(this.measuredAt + LOAD_INTERVAL.toNanos());
		}
	}

	/**
	 * The status that was last prepared for writing.
	 *
	 * @param changes the value of {@link LocalShards#changes()} at that time
	 * @param urgentChanges the value of {@link LocalShards#urgentChanges()} at that time
	 */
	private record WrittenStatus(StatusDocument status, long changes, long urgentChanges, long at) {

		/**
		 * Returns a copy that holds the equal status that was read from the store. Later
		 * comparisons then find the same object, and need not look at each shard.
		 */
		private WrittenStatus withStatus(StatusDocument known) {
			return new WrittenStatus(known, this.changes, this.urgentChanges, this.at);
		}

		boolean outdated(LocalShards localShards, long now) {
			return localShards.changes() != this.changes
					&& now - this.at - localShards.statusDelay(this.urgentChanges) >= 0;
		}

	}

}
