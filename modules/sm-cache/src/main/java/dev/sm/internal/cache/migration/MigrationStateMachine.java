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
 * Decides what the controller of a pool does next. It stands for election, and while it
 * is elected, it takes a migration from step to step.
 * <p>
 * Each step is an idempotent job on the nodes, followed by a transaction that writes the
 * next phase. That transaction fails if the phase or the controller has changed. So after
 * a failover, the new controller simply repeats the current step.
 * <p>
 * The state machine does no I/O and has no clock. {@link MigrationExecutor} calls it on
 * the event loop, and performs the actions that it returns.
 */
final class MigrationStateMachine {

	private static final Duration RETRY_DELAY = Duration.ofMillis(300);

	private static final Duration RECORD_REFRESH_INTERVAL = Duration.ofSeconds(5);

	private final PoolNames names;

	private final String name;

	private final long confirmationTimeout;

	private final long rejoinTime;

	private final Election election;

	private final List<ControllerAction> actions = new ArrayList<>();

	private ControllerEvent.@Nullable Seen seen;

	private @Nullable Job running;

	/** Whether all nodes have the record of the step RUN, so that copying can begin. */
	private boolean runRecorded;

	/** Whether all keys have moved, and the migration waits for an operator to end it. */
	private boolean copied;

	/**
	 * Whether the current wait is for confirmations. A change in the store ends such a
	 * wait early.
	 */
	private boolean atBarrier;

	private boolean committing;

	/** When the phase or the term last changed. The confirmation timeout starts then. */
	private long stepStartedAt;

	private long retryAt;

	/**
	 * After a lost session, the time by which the other instances should have new
	 * sessions too. It is {@code null} during the first session.
	 */
	private @Nullable Long rejoinDeadline;

	private boolean waiting;

	/**
	 * @param names the keys of the pool's documents
	 * @param name the name of this instance in the key of the election
	 * @param confirmationTimeout the time that a live participant has to confirm before
	 * its connections are closed, in nanoseconds
	 * @param rejoinTime the time in which all instances notice that their sessions are
	 * lost, in nanoseconds
	 */
	MigrationStateMachine(PoolNames names, String name, long confirmationTimeout, long rejoinTime) {
		this.rejoinTime = rejoinTime;
		this.names = names;
		this.name = name;
		this.confirmationTimeout = confirmationTimeout;
		this.election = new Election(names.controller());
	}

	// Jobs are compared by identity. A job of an earlier term can equal the running one,
	// but its result must not count.
	@SuppressWarnings("ReferenceEquality")
	List<ControllerAction> on(ControllerEvent event, long now) {
		this.actions.clear();
		if (event instanceof ControllerEvent.Began began) {
			this.election.begin(began.session());
			if (this.rejoinDeadline != null) {
				this.rejoinDeadline = now + this.rejoinTime;
			}
			if (this.seen != null) {
				this.election.see(this.seen.controller());
			}
		}
		else if (event instanceof ControllerEvent.Ended) {
			this.election.end();
			this.rejoinDeadline = now;
			abandonStep();
		}
		else if (event instanceof ControllerEvent.Seen seen) {
			onSeen(seen, now);
		}
		else if (event instanceof ControllerEvent.CommitEnded && this.committing) {
			this.committing = false;
			pause(now, RETRY_DELAY.toNanos());
		}
		else if (event instanceof ControllerEvent.Done done && done.job() == this.running) {
			this.running = null;
			onJobDone(done.job(), now);
		}
		else if (event instanceof ControllerEvent.Failed failed && failed.job() == this.running) {
			this.running = null;
			// The job may have failed because a node has lost its record, so write the
			// records again before copying.
			this.runRecorded = false;
			pause(now, RETRY_DELAY.toNanos());
		}
		proceed(now);
		return List.copyOf(this.actions);
	}

	private void onSeen(ControllerEvent.Seen next, long now) {
		boolean phaseChanged = this.seen == null || this.seen.phaseRevision() != next.phaseRevision();
		this.seen = next;
		if (this.election.see(next.controller()) || phaseChanged) {
			abandonStep();
			this.stepStartedAt = now;
		}
		this.waiting &= !this.atBarrier;
	}

	/**
	 * Forgets the work of an earlier phase or term. Copying is stopped; any other job
	 * runs to its end, but its result is ignored.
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

	private void pause(long now, long time) {
		this.waiting = true;
		this.atBarrier = false;
		this.retryAt = now + time;
	}

	private void proceed(long now) {
		ControllerEvent.Seen seen = this.seen;
		this.waiting = this.waiting && now - this.retryAt < 0;
		if (seen == null || this.committing || this.running != null || this.waiting) {
			return;
		}
		if (this.election.isVacant()) {
			commit(this.election.claim(this.name).build());
		}
		else if (seen.phase() != null && this.election.isReadInTerm(seen.revision())) {
			startStep(seen, seen.phase(), now);
		}
	}

	private void startStep(ControllerEvent.Seen seen, Phase phase, long now) {
		switch (phase.step()) {
			case STABLE -> startJob(phase.sweep() ? Kind.SWEEP : Kind.RECORDS, phase);
			case PURGE -> startJob(Kind.PURGE, phase);
			case AWARE -> startAfterBarrier(seen, phase, Kind.OPEN, now);
			case SETTLE -> startJob(Kind.SETTLE, phase);
			case RUN -> startJob((this.runRecorded && phase.copying() && !this.copied) ? Kind.COPY : Kind.RUN, phase);
			case CLOSED -> startJob(Kind.CLOSE, phase);
			case NEW -> startAfterBarrier(seen, phase, Kind.FINISH, now);
			case CANCEL -> startJob(Kind.CANCEL, phase);
		}
	}

	/**
	 * Starts a job once all followers have confirmed the phase, or the confirmation
	 * timeout has passed.
	 */
	private void startAfterBarrier(ControllerEvent.Seen seen, Phase phase, Kind next, long now) {
		Phase.View view = phase.view();
		boolean allConfirmed = seen.confirmations()
			.values()
			.stream()
			.allMatch((confirmation) -> confirmation.reached(view));
		if (next == Kind.OPEN && this.rejoinDeadline != null && now - this.rejoinDeadline < 0) {
			// The other instances may have lost their sessions too, and with them their
			// confirmations. Give them time to confirm again, or the job would close the
			// connections of healthy instances.
			pause(now, this.rejoinDeadline - now);
		}
		else if (allConfirmed || now - this.stepStartedAt >= this.confirmationTimeout) {
			startJob(next, phase);
		}
		else {
			this.waiting = true;
			this.atBarrier = true;
			this.retryAt = this.stepStartedAt + this.confirmationTimeout;
		}
	}

	private void startJob(Kind kind, Phase phase) {
		Job job = new Job(kind, phase, (kind == Kind.OPEN) ? confirmedConnections(phase) : Set.of());
		this.running = job;
		this.actions.add(job);
	}

	/** Returns the connection names of the followers that have confirmed a phase. */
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

	private void onJobDone(Job job, long now) {
		Phase phase = job.phase();
		switch (job.kind()) {
			case RECORDS -> pause(now, RECORD_REFRESH_INTERVAL.toNanos());
			case SWEEP -> advance(phase.swept());
			case PURGE -> advance(phase.at(MigrationPhase.AWARE));
			case OPEN, SETTLE -> advance(phase.at(MigrationPhase.RUN));
			case RUN -> {
				this.runRecorded = true;
				if (!phase.copying() || this.copied) {
					pause(now, RECORD_REFRESH_INTERVAL.toNanos());
				}
			}
			case COPY -> {
				if (phase.automatic()) {
					advance(phase.at(MigrationPhase.CLOSED));
				}
				else {
					this.copied = true;
					pause(now, RECORD_REFRESH_INTERVAL.toNanos());
				}
			}
			case CLOSE -> advance(phase.at(MigrationPhase.NEW));
			case FINISH -> advance(phase.finished());
			case CANCEL -> advance(phase.cancelled());
		}
	}

	/** Writes the next phase, unless the phase or the controller has changed. */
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

	/** Whether the result of a job still counts. */
	@SuppressWarnings("ReferenceEquality")
	boolean isRunning(Job job) {
		return job == this.running;
	}

	OptionalLong wakeUpAt() {
		return this.waiting ? OptionalLong.of(this.retryAt) : OptionalLong.empty();
	}

}
