package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

import org.jspecify.annotations.Nullable;

/**
 * Decides how this instance follows the migration phases of a pool. A {@link Phase.View
 * view} is the part of a phase that determines how operations are routed. The instance
 * handles each new view in three steps: it <em>adopts</em> the view for new operations,
 * <em>drains</em> the operations of earlier views, and <em>confirms</em> the view in the
 * coordination store. An instance without a session continues to serve requests, but does
 * not confirm views.
 * <p>
 * The state machine does no I/O and has no clock. {@link MigrationParticipant} calls it
 * on the event loop, and performs the actions that it returns.
 */
final class FollowerStateMachine {

	private static final Duration RETRY_DELAY = Duration.ofMillis(100);

	private final List<FollowerAction> actions = new ArrayList<>();

	/** The view that is used to route new operations. */
	private Phase.View adopted;

	/** The latest view for which all operations of earlier views have completed. */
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

	private long retryAtNanos;

	/**
	 * @param first the view that the instance uses at startup
	 * @param revision the revision, in the coordination store, of the phase that the view
	 * belongs to
	 */
	FollowerStateMachine(Phase.View first, long revision) {
		this.adopted = first;
		this.drained = first;
		this.phaseRevision = revision;
	}

	Phase.View adopted() {
		return this.adopted;
	}

	List<FollowerAction> on(FollowerEvent event, long nowNanos) {
		this.actions.clear();
		if (event instanceof FollowerEvent.Began began) {
			this.session = began.session();
			this.confirmed = null;
			// A confirmation that is still being written belongs to the previous session
			// and is deleted with that session, so it must not count for the new session.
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
			onWritten(written.applied(), nowNanos);
		}
		else if (event instanceof FollowerEvent.DrainFailed) {
			this.draining = false;
			retryLater(nowNanos);
		}
		else if (event instanceof FollowerEvent.Failed) {
			this.writing = false;
			this.pending = null;
			retryLater(nowNanos);
		}
		proceed(nowNanos);
		return List.copyOf(this.actions);
	}

	private void onSeen(FollowerEvent.Seen seen) {
		// A change of the revision cancels the retry delay. Even a lower revision is
		// accepted, because the coordination store may have lost its data.
		this.waiting &= seen.revision() == this.phaseRevision;
		this.phaseRevision = seen.revision();
		Phase.View view = seen.phase().view();
		if (this.adopted.precedes(view)) {
			this.adopted = view;
			this.actions.add(new FollowerAction.Adopt(view));
		}
	}

	private void onWritten(boolean applied, long nowNanos) {
		this.writing = false;
		if (applied && this.session != null) {
			this.confirmed = this.pending;
		}
		else if (!applied) {
			retryLater(nowNanos);
		}
		this.pending = null;
	}

	private void retryLater(long nowNanos) {
		this.waiting = true;
		this.retryAtNanos = nowNanos + RETRY_DELAY.toNanos();
	}

	private void proceed(long nowNanos) {
		if (this.waiting && nowNanos - this.retryAtNanos < 0) {
			return;
		}
		this.waiting = false;
		if (!this.drained.equals(this.adopted) && !this.draining) {
			this.draining = true;
			this.actions.add(new FollowerAction.Drain(this.adopted));
		}
		// Guarantee C2: confirm only a view that has been drained. Otherwise a late write
		// could reach a key's old node after the key has moved, and would be lost.
		if (this.session != null && !this.drained.equals(this.confirmed) && !this.writing) {
			this.writing = true;
			this.pending = this.drained;
			this.actions.add(new FollowerAction.Confirm(this.session, this.drained, this.phaseRevision));
		}
	}

	OptionalLong wakeUpAtNanos() {
		return this.waiting ? OptionalLong.of(this.retryAtNanos) : OptionalLong.empty();
	}

}
