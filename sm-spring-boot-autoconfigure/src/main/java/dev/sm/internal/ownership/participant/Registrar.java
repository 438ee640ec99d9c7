package dev.sm.internal.ownership.participant;

import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.HandoffSupport;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.state.ActionQueue;
import dev.sm.internal.ownership.state.NextDeadline;
import dev.sm.internal.ownership.state.RetryTimer;
import dev.sm.internal.ownership.state.SafetyInvariants;
import dev.sm.internal.ownership.state.ServiceAction;
import dev.sm.internal.ownership.state.ServiceCache;
import dev.sm.internal.ownership.state.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Registrar of this instance, which writes its registration once per session. If another
 * session uses the same id, it waits for the end of that session, and never overwrites or
 * adopts its registration.
 */
final class Registrar {

	private final OwnershipSettings settings;

	private final int count;

	private final ServiceState state;

	private final ServiceCache cache;

	private final ActionQueue out;

	private final SafetyInvariants rules;

	private final RetryTimer backoff = new RetryTimer();

	private HandoffSupport handoff = HandoffSupport.DEFAULT;

	private boolean busy;

	private @Nullable String registered;

	private @Nullable String asked;

	private long seenEpoch;

	private @Nullable String other;

	private long otherSince;

	private boolean logged;

	Registrar(OwnershipSettings settings, int count, ServiceState state, ServiceCache cache, ActionQueue out,
			SafetyInvariants rules) {
		this.settings = settings;
		this.count = count;
		this.state = state;
		this.cache = cache;
		this.out = out;
		this.rules = rules;
	}

	void announce(HandoffSupport handoff) {
		this.handoff = handoff;
	}

	boolean registered(@Nullable SessionValidity incarnation) {
		return incarnation != null && incarnation.id().equals(this.state.sessionId(this.settings.participantId()));
	}

	void advance(@Nullable SessionValidity incarnation, boolean draining, long now) {
		if (incarnation == null || !this.cache.synced()) {
			this.other = null;
			return;
		}
		Versioned<Registration> present = this.state.registrations().get(this.settings.participantId());
		if (registered(incarnation)) {
			this.registered = incarnation.id();
		}
		boolean overwritten = present != null && present.value().sessionId().equals(Registration.UNKNOWN);
		if (present != null && !present.value().sessionId().equals(incarnation.id()) && this.rules.waitsForOther()
				&& !(overwritten && restores(incarnation.id(), now))) {
			waitFor(present.value().sessionId(), now);
			return;
		}
		this.other = null;
		if (!incarnation.id().equals(this.asked)) {
			this.asked = incarnation.id();
			this.seenEpoch = this.state.highestEpoch();
		}
		Registration wanted = Registration.of(this.settings, incarnation.id(), draining, this.seenEpoch, this.count,
				this.handoff);
		if (present != null && present.value().equals(wanted) || this.busy || this.backoff.waiting(now)) {
			return;
		}
		register(wanted, (present != null) ? present : null);
	}

	/**
	 * Whether to restore a registration that a foreign client has overwritten. The
	 * session that owned it does so at once; another session waits until the owner would
	 * have done so.
	 */
	private boolean restores(String incarnation, long now) {
		return incarnation.equals(this.registered)
				|| Registration.UNKNOWN.equals(this.other) && now - this.otherSince - patience() >= 0;
	}

	private void register(Registration wanted, @Nullable Versioned<Registration> present) {
		String key = this.state.keys().participant(this.settings.participantId());
		Transaction.Builder transaction = Transaction.builder().put(key, wanted.encode(), wanted.sessionId());
		if (present != null && (present.value().sessionId().equals(wanted.sessionId())
				|| present.value().sessionId().equals(Registration.UNKNOWN))) {
			transaction.ifUnchanged(key, present.revision());
		}
		else {
			this.rules.compareUnregistered(transaction, key);
		}
		this.busy = true;
		this.out.commit(transaction.build(), (outcome, reason, now) -> {
			this.busy = false;
			if (outcome == ActionQueue.Outcome.APPLIED) {
				this.backoff.succeeded();
				return;
			}
			this.backoff.failed(now);
			this.cache.refresh();
		});
	}

	private void waitFor(String incarnation, long now) {
		if (!incarnation.equals(this.other)) {
			this.other = incarnation;
			this.otherSince = now;
			this.out.notice("waiting until session '" + incarnation + "' expires, which uses the same participant id");
		}
		if (!this.logged && now - this.otherSince - patience() >= 0) {
			this.logged = true;
			this.out.warn("another running instance uses the same participant id");
			this.out.add(new ServiceAction.Duplicate());
		}
	}

	/** How long an abandoned session may last: its TTL, or twice that in Consul. */
	private long patience() {
		return this.settings.sessionTtl().toNanos() * 5 / 2;
	}

	void wake(NextDeadline wakeUp, long now) {
		this.backoff.wake(wakeUp, now);
		if (this.other != null && !this.logged) {
			wakeUp.at(this.otherSince + patience());
		}
	}

}
