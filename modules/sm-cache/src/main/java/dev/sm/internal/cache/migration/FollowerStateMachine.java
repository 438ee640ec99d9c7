package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

import org.jspecify.annotations.Nullable;

/**
 * Decides how this instance follows the phases of a pool. Each new view goes through
 * three steps: the instance <em>adopts</em> it for new operations, <em>drains</em> the
 * operations of earlier views, and <em>confirms</em> it in the store. If it confirmed
 * before draining, a late write could reach a key's old node after the key has moved, and
 * would be lost. An instance without a session keeps serving, but confirms nothing.
 * <p>
 * The state machine does no I/O and has no clock. {@link MigrationParticipant} calls it
 * on the event loop, and performs the actions that it returns.
 */
final class FollowerStateMachine {

	private static final Duration RETRY_DELAY = Duration.ofMillis(100);

	private final List<FollowerAction> actions = new ArrayList<>();

	/** The view in which new operations start. */
	private Phase.View adopted;

	/** The latest view for which all earlier operations have ended. */
	private Phase.View drained;

	/** The view that was confirmed in the current session, or {@code null}. */
	private Phase.@Nullable View confirmed;

	/** The view whose confirmation is being written, or {@code null}. */
	private Phase.@Nullable View pending;

	private @Nullable String session;

	private long phaseRevision;

	private boolean draining;

	private boolean writing;

	private boolean waiting;

	private long retryAt;

	/**
	 * @param first the view in which the instance starts
	 * @param revision the revision of the phase that the view belongs to
	 */
	FollowerStateMachine(Phase.View first, long revision) {
		this.adopted = first;
		this.drained = first;
		this.phaseRevision = revision;
	}

	Phase.View adopted() {
		return this.adopted;
	}

	List<FollowerAction> on(FollowerEvent event, long now) {
		this.actions.clear();
		if (event instanceof FollowerEvent.Began began) {
			this.session = began.session();
			this.confirmed = null;
			// A write that is under way belongs to the former session, and ends with it.
			this.pending = null;
		}
		else if (event instanceof FollowerEvent.Ended) {
			this.session = null;
			this.confirmed = null;
		}
		else if (event instanceof FollowerEvent.Seen seen) {
			onSeen(seen);
		}
		else if (event instanceof FollowerEvent.Drained done) {
			this.draining = false;
			this.drained = done.view();
		}
		else if (event instanceof FollowerEvent.Written written) {
			onWritten(written.applied(), now);
		}
		else if (event instanceof FollowerEvent.DrainFailed) {
			this.draining = false;
			retryLater(now);
		}
		else if (event instanceof FollowerEvent.Failed) {
			this.writing = false;
			this.pending = null;
			retryLater(now);
		}
		proceed(now);
		return List.copyOf(this.actions);
	}

	private void onSeen(FollowerEvent.Seen seen) {
		// A new revision ends the wait for a retry. It is accepted even if it is lower,
		// because the store may have lost its data.
		this.waiting &= seen.revision() == this.phaseRevision;
		this.phaseRevision = seen.revision();
		Phase.View view = seen.phase().view();
		if (this.adopted.precedes(view)) {
			this.adopted = view;
			this.actions.add(new FollowerAction.Adopt(view));
		}
	}

	private void onWritten(boolean applied, long now) {
		this.writing = false;
		if (applied && this.session != null) {
			this.confirmed = this.pending;
		}
		else if (!applied) {
			retryLater(now);
		}
		this.pending = null;
	}

	private void retryLater(long now) {
		this.waiting = true;
		this.retryAt = now + RETRY_DELAY.toNanos();
	}

	private void proceed(long now) {
		if (this.waiting && now - this.retryAt < 0) {
			return;
		}
		this.waiting = false;
		if (!this.drained.equals(this.adopted) && !this.draining) {
			this.draining = true;
			this.actions.add(new FollowerAction.Drain(this.adopted));
		}
		if (this.session != null && !this.drained.equals(this.confirmed) && !this.writing) {
			this.writing = true;
			this.pending = this.drained;
			this.actions.add(new FollowerAction.Confirm(this.session, this.drained, this.phaseRevision));
		}
	}

	OptionalLong wakeUpAt() {
		return this.waiting ? OptionalLong.of(this.retryAt) : OptionalLong.empty();
	}

}
