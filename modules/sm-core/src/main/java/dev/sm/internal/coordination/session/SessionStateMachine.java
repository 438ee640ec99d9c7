package dev.sm.internal.coordination.session;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

import org.jspecify.annotations.Nullable;

/**
 * State machine for the one session of this instance. It is passive: it receives events
 * together with the monotonic time, and returns actions and the time of the next
 * {@link SessionEvent.Tick}. Not thread-safe.
 * <p>
 * All safety depends on this rule: a session is valid until the time at which the last
 * <em>confirmed</em> renewal was <em>sent</em>, plus its TTL, less a margin. The store
 * counts from the time when it processed that renewal, which is later. So it expires the
 * session later, as long as both clocks run at rates within one percent. Two percent of
 * margin are enough for that, and the rest is for the time between a check and the
 * following action. An ended session never becomes valid again, even if a late response
 * arrives.
 * <p>
 * A renewal is sent every quarter of the TTL, whether or not earlier ones were confirmed;
 * a failed one is retried sooner.
 */
public final class SessionStateMachine {

	/** The margin that is subtracted from the TTL: 10 percent. */
	public static final double MARGIN = 0.1;

	private static final int RENEWALS_PER_TTL = 4;

	private static final int RETRIES_PER_TTL = 16;

	/** Short, because all work of this instance waits until it has a session again. */
	private static final Duration MAX_RETRY_DELAY = Duration.ofMillis(500);

	private final Duration ttl;

	private final List<SessionAction> actions = new ArrayList<>();

	private boolean wanted;

	private boolean opening;

	private long openAt;

	private long renewedAt;

	private long renewAt;

	private long grantedTtl;

	private @Nullable SessionValidity session;

	/** When the store lost a session that was renewed in time. */
	private @Nullable Long lostAt;

	/** The last session that this instance has given up, until it has a new one. */
	private @Nullable String abandoned;

	private @Nullable String lastError;

	/** Creates a state machine that waits for {@link SessionEvent.Start}. */
	public SessionStateMachine(Duration ttl) {
		this.ttl = ttl;
	}

	/**
	 * Processes an event.
	 * @param now the monotonic time in nanoseconds
	 */
	public List<SessionAction> on(SessionEvent event, long now) {
		this.actions.clear();
		if (this.session != null && !this.session.validAt(now)) {
			end("it was not renewed in time" + ((this.lastError != null) ? " (" + this.lastError + ")" : ""), now,
					true);
		}
		take(event, now);
		proceed(now);
		return List.copyOf(this.actions);
	}

	private void take(SessionEvent event, long now) {
		if (event instanceof SessionEvent.Start) {
			this.wanted = true;
			this.openAt = now;
		}
		else if (event instanceof SessionEvent.Suspend suspend) {
			this.wanted = false;
			end(suspend.reason(), now, true);
			this.lastError = suspend.reason();
		}
		else if (event instanceof SessionEvent.Stop) {
			this.wanted = false;
			end("this instance stops", now, true);
		}
		else if (event instanceof SessionEvent.Opened opened) {
			opened(opened, now);
		}
		else if (event instanceof SessionEvent.OpenFailed failed) {
			this.opening = false;
			retryOpen(failed.reason(), now);
		}
		else if (event instanceof SessionEvent.Renewed renewed) {
			renewed(renewed);
		}
		else if (event instanceof SessionEvent.RenewFailed failed) {
			renewFailed(failed);
		}
		else if (event instanceof SessionEvent.Lost lost && isCurrent(lost.sessionId())) {
			this.lostAt = now;
			end("it expired in the store", now, false);
		}
	}

	private void opened(SessionEvent.Opened opened, long now) {
		this.opening = false;
		long validUntil = validUntil(opened.sentAt(), opened.ttl().toNanos());
		if (!this.wanted || this.session != null || now - validUntil >= 0) {
			this.actions.add(new SessionAction.Close(opened.sessionId()));
			retryOpen("the session was opened too late", now);
			return;
		}
		if (this.abandoned != null) {
			// The store may have been away at the first try. A store that has restarted
			// would keep the old session, and with it its shards, for another TTL.
			this.actions.add(new SessionAction.Close(this.abandoned));
			this.abandoned = null;
		}
		this.lastError = null;
		this.grantedTtl = opened.ttl().toNanos();
		boolean afterLoss = this.lostAt != null && now - this.lostAt - this.grantedTtl < 0;
		this.session = new SessionValidity(opened.sessionId(), opened.ttl(), validUntil, afterLoss);
		this.renewedAt = opened.sentAt();
		this.renewAt = opened.sentAt() + this.grantedTtl / RENEWALS_PER_TTL;
		this.actions.add(new SessionAction.Began(this.session));
	}

	private void renewed(SessionEvent.Renewed renewed) {
		if (this.session != null && isCurrent(renewed.sessionId())) {
			this.session.extendTo(validUntil(renewed.sentAt(), this.grantedTtl));
			this.lastError = null;
		}
	}

	private void renewFailed(SessionEvent.RenewFailed failed) {
		if (isCurrent(failed.sessionId())) {
			this.lastError = failed.reason();
			long soon = this.renewedAt + this.grantedTtl / RETRIES_PER_TTL;
			if (soon - this.renewAt < 0) {
				this.renewAt = soon;
			}
		}
	}

	private void proceed(long now) {
		if (this.session != null && now - this.renewAt >= 0) {
			this.renewedAt = now;
			this.renewAt = now + this.grantedTtl / RENEWALS_PER_TTL;
			this.actions.add(new SessionAction.Renew(this.session.id()));
		}
		if (this.wanted && this.session == null && !this.opening && now - this.openAt >= 0) {
			this.opening = true;
			this.actions.add(new SessionAction.Open(this.ttl));
		}
	}

	private void retryOpen(String reason, long now) {
		this.lastError = reason;
		this.openAt = now + Math.min(this.ttl.toNanos() / RETRIES_PER_TTL, MAX_RETRY_DELAY.toNanos());
	}

	private void end(String reason, long now, boolean close) {
		SessionValidity ended = this.session;
		if (ended == null) {
			return;
		}
		this.session = null;
		this.openAt = now;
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

	private long validUntil(long sentAt, long ttlNanos) {
		return sentAt + (long) (ttlNanos * (1 - MARGIN));
	}

	/**
	 * Returns the time at which the state machine needs the next tick.
	 * @return an instant of the monotonic clock, in nanoseconds
	 */
	public OptionalLong wakeUpAt() {
		if (this.session != null) {
			long validUntil = this.session.validUntil();
			return OptionalLong.of((validUntil - this.renewAt < 0) ? validUntil : this.renewAt);
		}
		return (this.wanted && !this.opening) ? OptionalLong.of(this.openAt) : OptionalLong.empty();
	}

	/**
	 * Returns the current session, if there is one; it may have ended by the clock
	 * already.
	 */
	public Optional<SessionValidity> session() {
		return Optional.ofNullable(this.session);
	}

	/** Returns why the last request failed, or {@code null} if it succeeded. */
	@Nullable String lastError() {
		return this.lastError;
	}

}
