package dev.sm.internal.coordination.session;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

import org.jspecify.annotations.Nullable;

/**
 * State machine that opens and renews this instance's session in the coordination store.
 * It has no thread or clock of its own: the driver passes in each event with the
 * monotonic time, executes the returned actions, and asks when to send the next
 * {@link SessionEvent.Tick}. Not thread-safe.
 * <p>
 * Exclusive ownership of shards depends on this rule: a session is valid until the time
 * at which the last <em>confirmed</em> renewal was <em>sent</em>, plus the TTL, minus a
 * margin. The store starts the TTL later, when it processes that renewal. So the session
 * ends here before it expires in the store, provided that each clock's rate is accurate
 * to 1%. Clock drift needs 2% of the TTL as margin. The rest of the margin covers the
 * time between a validity check and the action that relies on the check. An ended session
 * never becomes valid again, even if a late response arrives.
 * <p>
 * A renewal is sent every quarter of the TTL, whether or not earlier renewals were
 * confirmed. A failed renewal is retried sooner.
 */
public final class SessionStateMachine {

	/** The fraction of the TTL that is subtracted as a safety margin. */
	public static final double MARGIN = 0.1;

	private static final int RENEWALS_PER_TTL = 4;

	private static final int RETRIES_PER_TTL = 16;

	/**
	 * The maximum delay between attempts to open a session. It is short, because this
	 * instance cannot own any shard until it has a session again.
	 */
	private static final Duration MAX_RETRY_DELAY = Duration.ofMillis(500);

	private final Duration ttl;

	private final List<SessionAction> actions = new ArrayList<>();

	private boolean wanted;

	private boolean opening;

	private long openAtNanos;

	private long renewedAtNanos;

	private long renewAtNanos;

	private long grantedTtlNanos;

	private @Nullable SessionValidity session;

	/**
	 * When the store last reported the loss of a session that was still valid here, or
	 * {@code null} if that has never happened.
	 */
	private @Nullable Long lostAtNanos;

	/**
	 * The id of the last session that this instance has ended itself. The id is kept
	 * until a new session opens, so that the request to close the old session can be
	 * retried.
	 */
	private @Nullable String abandoned;

	private @Nullable String lastError;

	/** Creates a state machine that waits for {@link SessionEvent.Start}. */
	public SessionStateMachine(Duration ttl) {
		this.ttl = ttl;
	}

	/**
	 * Processes an event.
	 * @param nowNanos the monotonic time in nanoseconds
	 */
	public List<SessionAction> on(SessionEvent event, long nowNanos) {
		this.actions.clear();
		if (this.session != null && !this.session.checkValidAt(nowNanos)) {
			end("it was not renewed in time" + ((this.lastError != null) ? " (" + this.lastError + ")" : ""), nowNanos,
					true);
		}
		handle(event, nowNanos);
		sendDueRequests(nowNanos);
		return List.copyOf(this.actions);
	}

	private void handle(SessionEvent event, long nowNanos) {
		if (event instanceof SessionEvent.Start) {
			this.wanted = true;
			this.openAtNanos = nowNanos;
		}
		else if (event instanceof SessionEvent.Suspend suspend) {
			this.wanted = false;
			end(suspend.reason(), nowNanos, true);
			this.lastError = suspend.reason();
		}
		else if (event instanceof SessionEvent.Stop) {
			this.wanted = false;
			end("this instance stops", nowNanos, true);
		}
		else if (event instanceof SessionEvent.Opened opened) {
			opened(opened, nowNanos);
		}
		else if (event instanceof SessionEvent.OpenFailed failed) {
			this.opening = false;
			scheduleOpenRetry(failed.reason(), nowNanos);
		}
		else if (event instanceof SessionEvent.Renewed renewed) {
			renewed(renewed);
		}
		else if (event instanceof SessionEvent.RenewFailed failed) {
			renewFailed(failed);
		}
		else if (event instanceof SessionEvent.Lost lost && isCurrent(lost.sessionId())) {
			this.lostAtNanos = nowNanos;
			end("it expired in the store", nowNanos, false);
		}
	}

	private void opened(SessionEvent.Opened opened, long nowNanos) {
		this.opening = false;
		long validUntilNanos = validUntilNanos(opened.sentAtNanos(), opened.ttl().toNanos());
		if (!this.wanted || this.session != null || nowNanos - validUntilNanos >= 0) {
			this.actions.add(new SessionAction.Close(opened.sessionId()));
			scheduleOpenRetry("the session was opened too late", nowNanos);
			return;
		}
		if (this.abandoned != null) {
			// Close the previous session again, because the store may have been
			// unavailable at the first attempt. After a restart, the store would
			// otherwise keep that session, and block its shards, for another TTL.
			this.actions.add(new SessionAction.Close(this.abandoned));
			this.abandoned = null;
		}
		this.lastError = null;
		this.grantedTtlNanos = opened.ttl().toNanos();
		boolean afterLoss = this.lostAtNanos != null && nowNanos - this.lostAtNanos - this.grantedTtlNanos < 0;
		this.session = new SessionValidity(opened.sessionId(), opened.ttl(), validUntilNanos, afterLoss);
		this.renewedAtNanos = opened.sentAtNanos();
		this.renewAtNanos = opened.sentAtNanos() + this.grantedTtlNanos / RENEWALS_PER_TTL;
		this.actions.add(new SessionAction.Began(this.session));
	}

	private void renewed(SessionEvent.Renewed renewed) {
		if (this.session != null && isCurrent(renewed.sessionId())) {
			this.session.extendTo(validUntilNanos(renewed.sentAtNanos(), this.grantedTtlNanos));
			this.lastError = null;
		}
	}

	private void renewFailed(SessionEvent.RenewFailed failed) {
		if (isCurrent(failed.sessionId())) {
			this.lastError = failed.reason();
			long retryAtNanos = this.renewedAtNanos + this.grantedTtlNanos / RETRIES_PER_TTL;
			if (retryAtNanos - this.renewAtNanos < 0) {
				this.renewAtNanos = retryAtNanos;
			}
		}
	}

	private void sendDueRequests(long nowNanos) {
		if (this.session != null && nowNanos - this.renewAtNanos >= 0) {
			this.renewedAtNanos = nowNanos;
			this.renewAtNanos = nowNanos + this.grantedTtlNanos / RENEWALS_PER_TTL;
			this.actions.add(new SessionAction.Renew(this.session.id()));
		}
		if (this.wanted && this.session == null && !this.opening && nowNanos - this.openAtNanos >= 0) {
			this.opening = true;
			this.actions.add(new SessionAction.Open(this.ttl));
		}
	}

	private void scheduleOpenRetry(String reason, long nowNanos) {
		this.lastError = reason;
		this.openAtNanos = nowNanos + Math.min(this.ttl.toNanos() / RETRIES_PER_TTL, MAX_RETRY_DELAY.toNanos());
	}

	private void end(String reason, long nowNanos, boolean close) {
		SessionValidity ended = this.session;
		if (ended == null) {
			return;
		}
		this.session = null;
		this.openAtNanos = nowNanos;
		ended.end();
		this.actions.add(new SessionAction.Ended(ended, reason));
		if (close) {
			this.abandoned = ended.id();
			this.actions.add(new SessionAction.Close(ended.id()));
		}
	}

	private boolean isCurrent(String sessionId) {
		return this.session != null && this.session.id().equals(sessionId);
	}

	private long validUntilNanos(long sentAtNanos, long ttlNanos) {
		// Guarantee O1: the session must end here before the store can expire it, or two
		// instances could hold the same shard. So the TTL counts from when the request
		// was sent, not from the response, and is shortened by a margin.
		return sentAtNanos + (long) (ttlNanos * (1 - MARGIN));
	}

	/**
	 * Returns the time at which the state machine needs the next tick.
	 * @return an instant of the monotonic clock, in nanoseconds
	 */
	public OptionalLong wakeUpAtNanos() {
		if (this.session != null) {
			long validUntilNanos = this.session.validUntilNanos();
			return OptionalLong.of((validUntilNanos - this.renewAtNanos < 0) ? validUntilNanos : this.renewAtNanos);
		}
		return (this.wanted && !this.opening) ? OptionalLong.of(this.openAtNanos) : OptionalLong.empty();
	}

	/**
	 * Returns the current session, if there is one. The session may have expired since
	 * the last event, so the caller must check its validity.
	 */
	public Optional<SessionValidity> session() {
		return Optional.ofNullable(this.session);
	}

	/** Returns why the last request failed, or {@code null} if it succeeded. */
	@Nullable String lastError() {
		return this.lastError;
	}

}
