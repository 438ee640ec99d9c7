package dev.sm.internal.ownership.participant;

import java.util.Set;

import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.Application;
import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.document.DocumentCodec;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.view.ActionQueue;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.RetryTimer;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceCache;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Writes the registration of this participant, at the start of each session and whenever
 * its content changes. If another session is registered with the same id, as after a
 * quick restart, it waits for that session to end.
 * <p>
 * The first registration also claims the service for its application. Instances of other
 * applications then do not register, and so get none of its shards.
 */
final class Registrar {

	private final OwnershipSettings settings;

	private final int count;

	private final ServiceState state;

	private final ServiceCache cache;

	private final ActionQueue out;

	private final RetryTimer backoff = new RetryTimer();

	private final boolean prepares;

	private Offer offered;

	private boolean writing;

	private @Nullable String seenEpochSession;

	/**
	 * The highest epoch that was known when this session first registered. It is fixed
	 * for the session, or each new epoch would cause another write of the registration.
	 */
	private long seenEpoch;

	/** Another session that is registered with this participant's id, if there is one. */
	private @Nullable String otherSession;

	private long otherSessionSinceNanos;

	private boolean duplicateReported;

	private boolean foreignReported;

	/** The sessions of the instances that this one cannot call. */
	private Set<String> cannotReach = Set.of();

	/** Whether this instance gives up its shards, because most others cannot call it. */
	private boolean unreachable;

	private long reachabilityVersion = -1;

	Registrar(OwnershipSettings settings, int count, boolean prepares, Offer offered, ServiceState state,
			ServiceCache cache, ActionQueue out) {
		this.settings = settings;
		this.count = count;
		this.prepares = prepares;
		this.offered = offered;
		this.state = state;
		this.cache = cache;
		this.out = out;
	}

	void offer(Offer offered) {
		this.offered = offered;
	}

	boolean offers(String shard) {
		return this.offered.shards().contains(shard);
	}

	boolean registered(@Nullable SessionValidity session) {
		return session != null && session.id().equals(this.state.sessionId(this.settings.participantId()));
	}

	void setUnreachableSessions(Set<String> sessions) {
		this.cannotReach = sessions;
	}

	void advance(@Nullable SessionValidity session, boolean draining, long nowNanos) {
		if (session == null || !this.cache.synced()) {
			this.otherSession = null;
			return;
		}
		Versioned<Registration> present = this.state.registrations().get(this.settings.participantId());
		if (present != null && !present.value().sessionId().equals(session.id())) {
			// Never overwrite it: the controller would conclude that the other session
			// has ended, and give away shards that may still be held.
			waitForOtherSession(present.value().sessionId(), nowNanos);
			return;
		}
		this.otherSession = null;
		Application owner = this.state.application();
		if (present == null && owner != null && !owner.isSameAs(this.settings.application())) {
			reportForeignService(owner);
			return;
		}
		if (!session.id().equals(this.seenEpochSession)) {
			this.seenEpochSession = session.id();
			this.seenEpoch = this.state.highestEpoch();
		}
		updateReachability();
		Registration wanted = Registration.of(this.settings, session.id(), draining, this.seenEpoch, this.count,
				this.prepares, this.offered, this.cannotReach, this.unreachable);
		boolean upToDate = present != null && present.value().equals(wanted);
		if (upToDate || this.writing || this.backoff.waiting(nowNanos)) {
			return;
		}
		register(wanted, present);
	}

	private void updateReachability() {
		if (this.reachabilityVersion == this.state.planVersion()) {
			return;
		}
		this.reachabilityVersion = this.state.planVersion();
		boolean before = this.unreachable;
		// Guarantee R5: an unreachable owner still renews its session, so it would keep
		// its shards, and calls to them would fail, unless it gives them up itself.
		this.unreachable = UnreachableParticipants.includes(this.state, this.settings.participantId());
		if (this.unreachable && !before) {
			this.out.warn("gives up its shards until most other instances can reach its port for calls. "
					+ "Their logs name the address that they try. Open that port, or correct 'sm.peers.address'");
		}
		else if (before && !this.unreachable) {
			this.out.notice("can own shards again");
		}
	}

	private void register(Registration wanted, @Nullable Versioned<Registration> present) {
		String key = this.state.keys().participant(this.settings.participantId());
		Transaction.Builder transaction = Transaction.builder().put(key, wanted.encode(), wanted.sessionId());
		transaction.ifUnchanged(key, (present != null) ? present.revision() : 0);
		String claim = this.state.keys().application();
		if (present == null && this.state.application() == null && !this.state.corrupt().containsKey(claim)) {
			transaction.ifUnchanged(claim, 0).put(claim, DocumentCodec.encodeApplication(this.settings.application()));
		}
		this.writing = true;
		this.out.commit(transaction.build(), (outcome, reason, nowNanos) -> {
			this.writing = false;
			if (outcome == ActionQueue.Outcome.APPLIED) {
				this.backoff.succeeded();
				return;
			}
			this.backoff.failed(nowNanos);
			this.cache.refresh();
		});
	}

	private void reportForeignService(Application owner) {
		if (!this.foreignReported) {
			this.foreignReported = true;
			this.out.warn("gets no shards, because the service belongs to the application " + owner);
			this.out.add(new ServiceAction.Foreign(owner));
		}
	}

	private void waitForOtherSession(String sessionId, long nowNanos) {
		if (sessionId.equals(Registration.UNKNOWN)) {
			// The registration is unreadable and has no session, so it never expires. It
			// has been logged, and an operator has to delete it.
			this.otherSession = null;
			return;
		}
		if (!sessionId.equals(this.otherSession)) {
			this.otherSession = sessionId;
			this.otherSessionSinceNanos = nowNanos;
			this.out
				.notice("waiting for the expiry of session '" + sessionId + "', which uses the same participant id");
		}
		if (!this.duplicateReported && nowNanos - this.otherSessionSinceNanos - maxSessionLifetimeNanos() >= 0) {
			this.duplicateReported = true;
			this.out.warn("another running instance uses the same participant id");
			this.out.add(new ServiceAction.Duplicate());
		}
	}

	/**
	 * How long to wait before the other session counts as a running duplicate. The
	 * session of a dead instance lasts one TTL, or two after a failover of the store.
	 * Half a TTL is added as a margin.
	 */
	private long maxSessionLifetimeNanos() {
		return this.settings.sessionTtl().toNanos() * 5 / 2;
	}

	void wake(NextDeadline wakeUp, long nowNanos) {
		this.backoff.wake(wakeUp, nowNanos);
		if (this.otherSession != null && !this.duplicateReported) {
			wakeUp.at(this.otherSessionSinceNanos + maxSessionLifetimeNanos());
		}
	}

}
