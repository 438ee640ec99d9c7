package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.cache.MigrationPhase;
import dev.sm.coordination.Transaction;
import dev.sm.internal.cache.migration.ControllerAction.Job;
import dev.sm.internal.cache.migration.ControllerAction.Kind;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.coordination.Election;
import org.jspecify.annotations.Nullable;

/**
 * State machine that executes the migrations of a pool, in the elected instance. Passive.
 * Each step consists of a job that any instance can repeat, and a transaction that
 * compares the term and the phase. So a new controller repeats the current step.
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

	private boolean opened;

	private boolean copied;

	private boolean atBarrier;

	private boolean committing;

	private long since;

	private long retryAt;

	/** Until when confirmations may be missing, or {@code null} in the first session. */
	private @Nullable Long rejoinedAt;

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

	// a job of an earlier term can equal the running one, and its result must not count
	@SuppressWarnings("ReferenceEquality")
	List<ControllerAction> on(ControllerEvent event, long now) {
		this.actions.clear();
		if (event instanceof ControllerEvent.Began began) {
			this.election.begin(began.session());
			if (this.rejoinedAt != null) {
				this.rejoinedAt = now + this.rejoinTime;
			}
			if (this.seen != null) {
				this.election.see(this.seen.controller());
			}
		}
		else if (event instanceof ControllerEvent.Ended) {
			this.election.end();
			this.rejoinedAt = now;
			drop();
		}
		else if (event instanceof ControllerEvent.Seen seen) {
			see(seen, now);
		}
		else if (event instanceof ControllerEvent.CommitEnded && this.committing) {
			this.committing = false;
			pause(now, RETRY_DELAY.toNanos());
		}
		else if (event instanceof ControllerEvent.Done done && done.job() == this.running) {
			this.running = null;
			done(done.job(), now);
		}
		else if (event instanceof ControllerEvent.Failed failed && failed.job() == this.running) {
			this.running = null;
			// a node may have lost its record
			this.opened = false;
			pause(now, RETRY_DELAY.toNanos());
		}
		proceed(now);
		return List.copyOf(this.actions);
	}

	private void see(ControllerEvent.Seen next, long now) {
		boolean other = this.seen == null || this.seen.phaseRevision() != next.phaseRevision();
		this.seen = next;
		if (this.election.see(next.controller()) || other) {
			drop();
			this.since = now;
		}
		this.waiting &= !this.atBarrier;
	}

	/** Ignores the response to a job of an earlier phase or term. */
	private void drop() {
		if (this.running != null && this.running.kind() == Kind.COPY) {
			this.actions.add(new ControllerAction.StopCopying());
		}
		this.running = null;
		this.opened = false;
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
			step(seen, seen.phase(), now);
		}
	}

	private void step(ControllerEvent.Seen seen, Phase phase, long now) {
		switch (phase.step()) {
			case STABLE -> job(phase.sweep() ? Kind.SWEEP : Kind.RECORDS, phase);
			case PURGE -> job(Kind.PURGE, phase);
			case AWARE -> barrier(seen, phase, Kind.OPEN, now);
			case SETTLE -> job(Kind.SETTLE, phase);
			case RUN -> job((this.opened && phase.copying() && !this.copied) ? Kind.COPY : Kind.RUN, phase);
			case CLOSED -> job(Kind.CLOSE, phase);
			case NEW -> barrier(seen, phase, Kind.FINISH, now);
			case CANCEL -> job(Kind.CANCEL, phase);
		}
	}

	private void barrier(ControllerEvent.Seen seen, Phase phase, Kind next, long now) {
		Phase.View view = phase.view();
		boolean all = seen.confirmations().values().stream().allMatch((confirmation) -> confirmation.reached(view));
		if (next == Kind.OPEN && this.rejoinedAt != null && now - this.rejoinedAt < 0) {
			// the others may have lost their sessions too, and would lose their
			// connections
			pause(now, this.rejoinedAt - now);
		}
		else if (all || now - this.since >= this.confirmationTimeout) {
			job(next, phase);
		}
		else {
			this.waiting = true;
			this.atBarrier = true;
			this.retryAt = this.since + this.confirmationTimeout;
		}
	}

	private void job(Kind kind, Phase phase) {
		Job job = new Job(kind, phase, (kind == Kind.OPEN) ? confirmed(phase) : Set.of());
		this.running = job;
		this.actions.add(job);
	}

	/** Returns the names of the connections that may stay. */
	private Set<String> confirmed(Phase phase) {
		Set<String> names = new TreeSet<>();
		Phase.View view = phase.view();
		if (this.seen != null) {
			for (Map.Entry<String, Confirmation> entry : this.seen.confirmations().entrySet()) {
				if (entry.getValue().reached(view)) {
					names.add(entry.getValue().connections());
				}
			}
		}
		return names;
	}

	private void done(Job job, long now) {
		Phase phase = job.phase();
		switch (job.kind()) {
			case RECORDS -> pause(now, RECORD_REFRESH_INTERVAL.toNanos());
			case SWEEP -> advance(phase.swept());
			case PURGE -> advance(phase.at(MigrationPhase.AWARE));
			case OPEN, SETTLE -> advance(phase.at(MigrationPhase.RUN));
			case RUN -> {
				this.opened = true;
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
