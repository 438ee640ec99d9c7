package dev.sm.internal.ownership.runtime;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongSupplier;

import dev.sm.coordination.Entry;
import dev.sm.internal.coordination.SessionWitness;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.controller.ColdStartGuard;
import dev.sm.internal.ownership.controller.ControllerStateMachine;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.participant.ParticipantStateMachine;
import dev.sm.internal.ownership.view.ActionQueue;
import dev.sm.internal.ownership.view.DocumentSnapshot;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceCache;
import dev.sm.internal.ownership.view.ServiceEvent;
import dev.sm.internal.ownership.view.ServiceState;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * Makes all decisions of one instance about the shards of one service. It combines the
 * view of the store, the participant, the controller and the graceful shutdown. An
 * instance that only observes the service has neither participant nor controller.
 * <p>
 * The machine has no thread and does no I/O. {@link ServiceDriver} passes it events and
 * the monotonic time, performs the actions that it returns, and sends a
 * {@link ServiceEvent.Tick} at the time that it asks for. Not thread-safe.
 */
public final class OwnershipStateMachine {

	private final String participantId;

	private final ServiceState state;

	private final ActionQueue out = new ActionQueue();

	private final ServiceCache cache;

	private final ServiceSettings service;

	private final ColdStartGuard coldStart;

	private final GracefulShutdown shutdown;

	private final @Nullable ParticipantStateMachine participant;

	private final @Nullable ControllerStateMachine controller;

	private @Nullable SessionValidity session;

	private boolean started;

	private boolean ready;

	private boolean hadSession;

	private boolean watchAll;

	private @Nullable Published published;

	/** Why the store rejected the last change, or {@code ""}. */
	private String fault = "";

	private OptionalLong wakeUpAtNanos = OptionalLong.empty();

	/**
	 * Creates a state machine that waits for {@link ServiceEvent.Start}.
	 * @param participates whether this instance may hold shards of this service and
	 * compute its assignment; otherwise it only observes
	 * @param prepares whether the handler has something to do before it gets a shard
	 * @param offer the shards that this participant offers to own
	 * @param clock the monotonic time in nanoseconds, which only {@link Shard#held()}
	 * reads, on any thread
	 * @throws IllegalArgumentException if an offered shard has no valid id
	 */
	public OwnershipStateMachine(OwnershipSettings settings, ServiceSettings service, boolean participates,
			boolean prepares, Offer offer, LongSupplier clock) {
		offer.shards().forEach(ShardSpec::of);
		ServiceKeys keys = ServiceKeys.of(settings.prefix(), service.service());
		this.state = new ServiceState(keys, service.documentBytes());
		this.cache = new ServiceCache(this::keyChanged);
		this.participantId = settings.participantId();
		this.service = service;
		this.coldStart = new ColdStartGuard(this.state, settings.participantId(), service.namedShards());
		this.shutdown = new GracefulShutdown(settings.participantId(), this.state, this.out);
		boolean active = participates && settings.participates();
		this.participant = active ? new ParticipantStateMachine(settings, service, prepares, offer, this.state,
				this.cache, this.out, clock) : null;
		this.controller = active
				? new ControllerStateMachine(settings, service, this.state, this.cache, this.coldStart, this.out)
				: null;
	}

	/**
	 * Processes all events since the last call together, so that expensive checks run
	 * once. An event that fails does not affect the others.
	 * @param nowNanos the monotonic time in nanoseconds
	 */
	public List<ServiceAction> on(List<ServiceEvent> events, long nowNanos) {
		RuntimeException failure = null;
		for (ServiceEvent event : events) {
			try {
				receive(event, nowNanos);
			}
			catch (RuntimeException ex) {
				failure = ex;
			}
		}
		settle();
		if (this.started) {
			if (!this.shutdown.finished()) {
				advance(nowNanos);
			}
			// Keep watching after the shutdown: this instance may still call the owners
			// of shards.
			watchAndPublish(nowNanos);
		}
		this.wakeUpAtNanos = nextDeadlineNanos(nowNanos);
		if (failure != null) {
			throw failure;
		}
		return this.out.drain();
	}

	/**
	 * Processes an event, but first ends a session that is no longer valid. After a
	 * pause, other events can arrive before the one that reports the end, and must not be
	 * handled as if the session still existed.
	 */
	private void receive(ServiceEvent event, long nowNanos) {
		boolean endsSession = event instanceof ServiceEvent.SessionEnded;
		if (this.session != null && !endsSession && !this.session.checkValidAt(nowNanos)) {
			boolean expired = nowNanos - this.session.validUntilNanos() >= 0;
			sessionEnded(this.session.id(), expired ? "it was not renewed in time" : "it was ended");
		}
		dispatch(event, nowNanos);
	}

	private void dispatch(ServiceEvent event, long nowNanos) {
		switch (event) {
			case ServiceEvent.Start _ -> this.started = true;
			case ServiceEvent.SessionBegan began -> sessionBegan(began, nowNanos);
			case ServiceEvent.SessionEnded ended -> sessionEnded(ended.sessionId(), ended.reason());
			case ServiceEvent.Watched watched ->
				this.cache.watched(watched.watchId(), watched.events(), watched.revision());
			case ServiceEvent.Gap gap -> this.cache.gap(this.out, gap.watchId(), gap.reason(), nowNanos);
			case ServiceEvent.InvocationStarted call when this.participant != null ->
				this.participant.localShards().started(call.invocationId(), nowNanos);
			case ServiceEvent.InvocationDone done when this.participant != null ->
				this.participant.localShards().done(done, nowNanos);
			case ServiceEvent.DropDeferred deferred when this.participant != null ->
				this.participant.localShards().deferred(deferred.invocationId());
			case ServiceEvent.Quiesced quiesced when this.participant != null ->
				this.participant.localShards().quiesced(quiesced.shardId(), quiesced.epoch());
			case ServiceEvent.FencedOff fenced when this.participant != null ->
				this.participant.localShards().fencedOff(fenced.shardId(), fenced.epoch(), nowNanos);
			case ServiceEvent.RestartRequested restart when this.participant != null ->
				this.participant.localShards().restart(restart.shardId(), restart.epoch(), nowNanos);
			case ServiceEvent.LoadsMeasured measured when this.participant != null ->
				this.participant.localShards().recordLoads(measured.loads(), nowNanos);
			case ServiceEvent.Offered offered when this.participant != null -> this.participant.offer(offered.offer());
			case ServiceEvent.PeersUnreachable peers when this.participant != null ->
				this.participant.setUnreachableSessions(peers.sessions());
			case ServiceEvent.RefreshEnded _ -> this.coldStart.refreshEnded();
			case ServiceEvent.WatchAll _ -> this.watchAll = true;
			case ServiceEvent.StopRequested stop -> {
				this.shutdown.begin(stop.budget().toNanos(), this.service.handlerTimeout().toNanos(), nowNanos);
				this.started = true;
			}
			default -> dispatchResponse(event, nowNanos);
		}
	}

	private void dispatchResponse(ServiceEvent event, long nowNanos) {
		if (event instanceof ServiceEvent.Listed listed) {
			this.out.listed(listed.requestId(), listed.snapshot(), "", nowNanos);
		}
		else if (event instanceof ServiceEvent.ListFailed failed) {
			this.out.listed(failed.requestId(), null, failed.reason(), nowNanos);
		}
		else if (event instanceof ServiceEvent.Committed committed) {
			this.fault = "";
			ActionQueue.Pending pending = this.out.takeCommit(committed.requestId());
			if (pending != null && committed.result().applied()) {
				this.cache.applied(pending.transaction(), committed.result().revision());
				pending.handler().done(ActionQueue.Outcome.APPLIED, "", nowNanos);
			}
			else if (pending != null) {
				pending.handler().done(ActionQueue.Outcome.REFUSED, "", nowNanos);
			}
		}
		else if (event instanceof ServiceEvent.CommitFailed failed) {
			this.fault = failed.reason();
			ActionQueue.Pending pending = this.out.takeCommit(failed.requestId());
			if (pending != null) {
				pending.handler().done(ActionQueue.Outcome.UNKNOWN, failed.reason(), nowNanos);
			}
		}
	}

	private void sessionBegan(ServiceEvent.SessionBegan began, long nowNanos) {
		if (this.hadSession) {
			// The last session may have ended because the store lost its data, so the
			// cached keys cannot be trusted.
			this.cache.refresh();
		}
		this.hadSession = true;
		this.session = began.session();
		if (this.participant != null && this.controller != null) {
			this.participant.begin(began.session());
			this.controller.begin(began.session(), began.wallClockEpochMillis(), nowNanos);
		}
	}

	private void sessionEnded(String sessionId, String reason) {
		if (this.session == null || !this.session.id().equals(sessionId)) {
			return;
		}
		if (!this.shutdown.begun()) {
			this.out.detail("session '" + sessionId + "' has ended: " + reason);
		}
		this.session = null;
		if (this.participant != null && this.controller != null) {
			this.participant.end();
			this.controller.end();
		}
	}

	private void advance(long nowNanos) {
		updateWatches(nowNanos);
		if (this.participant != null && this.controller != null) {
			if (this.session != null && this.coldStart.tryEndWait(this.session.id())) {
				// The watch may not have delivered the new specs yet, so read them before
				// any shard is assigned or added.
				this.cache.refresh();
				this.participant.awaitSyncedCache();
			}
			boolean draining = this.shutdown.begun();
			this.participant.advance(draining, nowNanos);
			this.controller.advance(this.participant.registered() && !draining, nowNanos);
		}
		this.shutdown.advance(this.participant, this.controller, this.session, isFullySynced(), nowNanos);
		if (this.shutdown.begun() && this.participant != null) {
			// The shutdown may just have released the shards, or changed their status.
			// Act on that now, instead of waiting for another event.
			this.participant.advance(true, nowNanos);
		}
	}

	private void watchAndPublish(long nowNanos) {
		updateWatches(nowNanos);
		reportReady();
		Published current = new Published(this.state.version(), isFullySynced(), this.fault);
		if (!current.equals(this.published)) {
			this.published = current;
			this.out.add(new ServiceAction.Publish());
		}
	}

	/**
	 * Chooses the keys to watch. A participant normally needs only a few. The whole
	 * service is watched by an observer, by the controller, during a shutdown (to find a
	 * successor), and once the application has asked for it.
	 */
	private void updateWatches(long nowNanos) {
		boolean isController = this.controller != null && this.controller.isController();
		boolean all = this.watchAll || this.participant == null || this.shutdown.begun() || isController;
		ServiceKeys keys = this.state.keys();
		Set<String> nextOwners = (this.participant != null) ? this.participant.nextOwners() : Set.of();
		this.cache.setPrefixes(all ? Set.of(keys.root()) : keys.of(this.participantId, nextOwners), this.out);
		settle();
		this.cache.advance(this.out, nowNanos);
	}

	/**
	 * Reads documents that are split over several keys, after all their known changes
	 * were processed.
	 */
	private void settle() {
		if (this.state.settle(this.cache.synced(), this::warnIfUnreadable)) {
			this.out.detail("reading keys again: some are inconsistent");
			this.cache.refresh();
		}
	}

	private void reportReady() {
		if (this.ready) {
			return;
		}
		boolean isReady = (this.participant != null)
				? this.participant.registered() && (!this.watchAll || this.cache.wasListed()) : this.cache.wasListed();
		if (isReady) {
			this.ready = true;
			this.out.add(new ServiceAction.Ready());
		}
	}

	private void keyChanged(String key, @Nullable Entry entry) {
		ShardCount before = this.state.count();
		this.state.apply(key, entry);
		if (!Objects.equals(this.state.count(), before)) {
			ShardCountMessages
				.messages(before, this.state.count(), (this.participant != null) ? this.service.count() : null)
				.forEach(this.out::notice);
		}
		warnIfUnreadable(key);
		ServiceKeys.Path path = this.state.keys().path(key);
		String shard = path.kind().equals("specs") ? path.shardId() : null;
		if (this.participant != null && shard != null) {
			this.participant.specChanged(shard);
		}
	}

	private void warnIfUnreadable(String key) {
		String unreadable = this.state.corrupt().get(key);
		if (unreadable != null) {
			this.out.warn("key '" + key + "' is ignored: " + unreadable);
		}
	}

	private OptionalLong nextDeadlineNanos(long nowNanos) {
		NextDeadline wakeUp = new NextDeadline(nowNanos);
		if (this.started) {
			this.cache.wake(wakeUp, nowNanos);
		}
		if (!this.started || this.shutdown.finished()) {
			return wakeUp.earliestNanos();
		}
		this.shutdown.wake(wakeUp);
		if (this.session != null) {
			wakeUp.at(this.session.validUntilNanos());
		}
		if (this.participant != null && this.controller != null) {
			this.participant.wake(wakeUp, nowNanos);
			this.controller.wake(wakeUp, nowNanos);
		}
		return wakeUp.earliestNanos();
	}

	/**
	 * Returns the time at which the state machine needs the next tick.
	 * @return an instant of the monotonic clock, in nanoseconds
	 */
	public OptionalLong wakeUpAtNanos() {
		return this.wakeUpAtNanos;
	}

	/** Returns a snapshot of the current state, which any thread may read later. */
	public ServiceSnapshot snapshot() {
		return new ServiceSnapshot(this.service, this.state.keys(), DocumentSnapshot.of(this.state, this.fault),
				isFullySynced(), SessionWitness.NONE);
	}

	/**
	 * Whether the whole service is known, and not only the data that this participant
	 * needs.
	 * @return whether a {@link #snapshot()} is complete
	 */
	public boolean isFullySynced() {
		return this.cache.wasListed(this.state.keys().root());
	}

	/**
	 * Returns the shards that this instance has added or is adding. Call
	 * {@link Shard#held()} to check whether one is held at an instant.
	 * @return the shards by id, which any thread may read, and which follow all changes
	 */
	public Map<String, ManagedShard> owned() {
		return (this.participant != null) ? this.participant.localShards().owned() : Map.of();
	}

	/** What the last snapshot was made from. If any of it changes, a new one is due. */
	private record Published(long version, boolean fullySynced, String fault) {
	}

}
