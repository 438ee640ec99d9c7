package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.coordination.Transaction;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.migration.ControllerAction.Job;
import dev.sm.internal.cache.migration.ControllerAction.Kind;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.coordination.Election;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the controller of a pool does next. Each instance takes part in the
 * election of the controller, and the elected instance advances a migration from step to
 * step.
 * <p>
 * Each step consists of an idempotent job on the nodes, followed by a transaction that
 * writes the next phase. The transaction fails if the phase or the controller has
 * changed. After a failover, the new controller can therefore simply run the current step
 * again.
 * <p>
 * The state machine does no I/O and has no clock. {@link MigrationExecutor} calls it on
 * the event loop, and performs the actions that it returns.
 */
final class MigrationStateMachine {

	private static final Duration RETRY_DELAY = Duration.ofMillis(300);

	private static final Duration RECORD_REFRESH_INTERVAL = Duration.ofSeconds(5);

	private final PoolNames names;

	private final String name;

	private final long confirmationTimeoutNanos;

	private final long rejoinTimeNanos;

	private final Election election;

	private final List<ControllerAction> actions = new ArrayList<>();

	private ControllerEvent.@Nullable Seen seen;

	private @Nullable Job running;

	/** Whether the step RUN has been recorded on all nodes, so that copying can begin. */
	private boolean runRecorded;

	/** Whether all keys have moved, and the migration waits for an operator to end it. */
	private boolean copied;

	/**
	 * Whether the controller is waiting for instances to confirm the phase. Any change in
	 * the coordination store ends this wait early, so that the confirmations are checked
	 * again.
	 */
	private boolean atBarrier;

	private boolean committing;

	/**
	 * The time of the last change of the phase or of the controller's term. The
	 * confirmation timeout is measured from this time.
	 */
	private long stepStartedAtNanos;

	private long retryAtNanos;

	/**
	 * The time by which the other instances should have opened new sessions, after this
	 * instance has lost its own. It is {@code null} until a session is lost.
	 */
	private @Nullable Long rejoinDeadlineNanos;

	private boolean waiting;

	/**
	 * @param names the keys of the pool's documents in the coordination store
	 * @param name the name that this instance writes to the election key
	 * @param confirmationTimeoutNanos how long a live instance may take to confirm a
	 * phase before its connections are closed
	 * @param rejoinTimeNanos how long it may take until all instances have noticed that
	 * their sessions are lost
	 */
	MigrationStateMachine(PoolNames names, String name, long confirmationTimeoutNanos, long rejoinTimeNanos) {
		this.rejoinTimeNanos = rejoinTimeNanos;
		this.names = names;
		this.name = name;
		this.confirmationTimeoutNanos = confirmationTimeoutNanos;
		this.election = new Election(names.controller());
	}

	// Jobs are compared by identity. A job from an earlier term as controller can be
	// equal to the running job, but its result must be ignored.
	@SuppressWarnings("ReferenceEquality")
	List<ControllerAction> on(ControllerEvent event, long nowNanos) {
		this.actions.clear();
		if (event instanceof ControllerEvent.Began began) {
			this.election.begin(began.session());
			if (this.rejoinDeadlineNanos != null) {
				this.rejoinDeadlineNanos = nowNanos + this.rejoinTimeNanos;
			}
			if (this.seen != null) {
				this.election.see(this.seen.controller());
			}
		}
		else if (event instanceof ControllerEvent.Ended) {
			this.election.end();
			this.rejoinDeadlineNanos = nowNanos;
			abandonStep();
		}
		else if (event instanceof ControllerEvent.Seen seen) {
			onSeen(seen, nowNanos);
		}
		else if (event instanceof ControllerEvent.CommitEnded && this.committing) {
			this.committing = false;
			delayNextAction(nowNanos, RETRY_DELAY.toNanos());
		}
		else if (event instanceof ControllerEvent.Done done && done.job() == this.running) {
			this.running = null;
			onJobDone(done.job(), nowNanos);
		}
		else if (event instanceof ControllerEvent.Failed failed && failed.job() == this.running) {
			this.running = null;
			// The job may have failed because a node has lost its record, so write the
			// records again before copying.
			this.runRecorded = false;
			delayNextAction(nowNanos, RETRY_DELAY.toNanos());
		}
		proceed(nowNanos);
		return List.copyOf(this.actions);
	}

	private void onSeen(ControllerEvent.Seen next, long nowNanos) {
		boolean phaseChanged = this.seen == null || this.seen.phaseRevision() != next.phaseRevision();
		this.seen = next;
		if (this.election.see(next.controller()) || phaseChanged) {
			abandonStep();
			this.stepStartedAtNanos = nowNanos;
		}
		this.waiting &= !this.atBarrier;
	}

	/**
	 * Abandons the work of an earlier phase or term. A copy job is stopped. Any other job
	 * runs to completion, but its result is ignored.
	 */
	private void abandonStep() {
		if (this.running != null && this.running.kind() == Kind.COPY) {
			this.actions.add(new ControllerAction.StopCopying());
		}
		this.running = null;
		this.runRecorded = false;
		this.copied = false;
		this.committing = false;
		this.waiting = false;
	}

	private void delayNextAction(long nowNanos, long delayNanos) {
		this.waiting = true;
		this.atBarrier = false;
		this.retryAtNanos = nowNanos + delayNanos;
	}

	private void proceed(long nowNanos) {
		ControllerEvent.Seen seen = this.seen;
		this.waiting = this.waiting && nowNanos - this.retryAtNanos < 0;
		if (seen == null || this.committing || this.running != null || this.waiting) {
			return;
		}
		if (this.election.isVacant()) {
			commit(this.election.claim(this.name).build());
		}
		else if (seen.phase() != null && this.election.isReadInTerm(seen.revision())) {
			startStep(seen, seen.phase(), nowNanos);
		}
	}

	private void startStep(ControllerEvent.Seen seen, Phase phase, long nowNanos) {
		switch (phase.step()) {
			case STABLE -> startJob(phase.sweep() ? Kind.SWEEP : Kind.RECORDS, phase);
			case PURGE -> startJob(Kind.PURGE, phase);
			case AWARE -> startAfterBarrier(seen, phase, Kind.OPEN, nowNanos);
			case SETTLE -> startJob(Kind.SETTLE, phase);
			case RUN -> startJob((this.runRecorded && phase.copying() && !this.copied) ? Kind.COPY : Kind.RUN, phase);
			case CLOSED -> startJob(Kind.CLOSE, phase);
			case NEW -> startAfterBarrier(seen, phase, Kind.FINISH, nowNanos);
			case CANCEL -> startJob(Kind.CANCEL, phase);
		}
	}

	/**
	 * Starts a job once all instances have confirmed the phase, or the confirmation
	 * timeout has elapsed.
	 * <p>
	 * Guarantee C2: keys must not move while an instance still writes to their old nodes
	 * without checking for a migration. After the timeout, the job OPEN locks out such
	 * instances by closing their connections (unless the pool checks every command with a
	 * script).
	 */
	private void startAfterBarrier(ControllerEvent.Seen seen, Phase phase, Kind next, long nowNanos) {
		Phase.View view = phase.view();
		boolean allConfirmed = seen.confirmations()
			.values()
			.stream()
			.allMatch((confirmation) -> confirmation.reached(view));
		if (next == Kind.OPEN && this.rejoinDeadlineNanos != null && nowNanos - this.rejoinDeadlineNanos < 0) {
			// The other instances may also have lost their sessions, which deletes their
			// confirmations. Give them time to confirm again, or the job would close the
			// connections of healthy instances.
			delayNextAction(nowNanos, this.rejoinDeadlineNanos - nowNanos);
		}
		else if (allConfirmed || nowNanos - this.stepStartedAtNanos >= this.confirmationTimeoutNanos) {
			startJob(next, phase);
		}
		else {
			this.waiting = true;
			this.atBarrier = true;
			this.retryAtNanos = this.stepStartedAtNanos + this.confirmationTimeoutNanos;
		}
	}

	private void startJob(Kind kind, Phase phase) {
		Job job = new Job(kind, phase, (kind == Kind.OPEN) ? confirmedConnections(phase) : Set.of());
		this.running = job;
		this.actions.add(job);
	}

	/** Returns the connection names of the instances that have confirmed a phase. */
	private Set<String> confirmedConnections(Phase phase) {
		Set<String> names = new TreeSet<>();
		Phase.View view = phase.view();
		if (this.seen != null) {
			for (Confirmation confirmation : this.seen.confirmations().values()) {
				if (confirmation.reached(view)) {
					names.add(confirmation.connections());
				}
			}
		}
		return names;
	}

	private void onJobDone(Job job, long nowNanos) {
		Phase phase = job.phase();
		switch (job.kind()) {
			case RECORDS -> delayNextAction(nowNanos, RECORD_REFRESH_INTERVAL.toNanos());
			case SWEEP -> advance(phase.swept());
			case PURGE -> advance(phase.at(MigrationPhase.AWARE));
			case OPEN, SETTLE -> advance(phase.at(MigrationPhase.RUN));
			case RUN -> {
				this.runRecorded = true;
				if (!phase.copying() || this.copied) {
					delayNextAction(nowNanos, RECORD_REFRESH_INTERVAL.toNanos());
				}
			}
			case COPY -> {
				if (phase.automatic()) {
					advance(phase.at(MigrationPhase.CLOSED));
				}
				else {
					this.copied = true;
					delayNextAction(nowNanos, RECORD_REFRESH_INTERVAL.toNanos());
				}
			}
			case CLOSE -> advance(phase.at(MigrationPhase.NEW));
			case FINISH -> advance(phase.finished());
			case CANCEL -> advance(phase.cancelled());
		}
	}

	/**
	 * Writes the next phase, unless the phase or the controller has changed.
	 * <p>
	 * Guarantee C3: without this condition, the write could overwrite a concurrent abort,
	 * or the progress of a newer controller.
	 */
	private void advance(Phase next) {
		ControllerEvent.Seen seen = this.seen;
		if (seen == null || !this.election.isElected()) {
			return;
		}
		Transaction.Builder transaction = this.election
			.compare(Transaction.builder().ifUnchanged(this.names.phase(), seen.phaseRevision()))
			.put(this.names.phase(), PhaseDocument.format(next, seen.phaseText()));

		commit(transaction.build());
	}

	private void commit(Transaction transaction) {
		this.committing = true;
		this.actions.add(new ControllerAction.Commit(transaction));
	}

	/**
	 * Whether the given job is the current job. The results of other jobs are ignored.
	 */
	@SuppressWarnings("ReferenceEquality")
	boolean isRunning(Job job) {
		return job == this.running;
	}

	OptionalLong wakeUpAtNanos() {
		return this.waiting ? OptionalLong.of(this.retryAtNanos) : OptionalLong.empty();
	}

}
