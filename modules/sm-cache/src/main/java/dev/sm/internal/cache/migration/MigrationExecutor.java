package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.coordination.Operation;
import dev.sm.coordination.Transaction;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.RecordContent;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives the controller of one pool: it passes events to {@link MigrationStateMachine},
 * performs the jobs and commits that it asks for, and reports their results back. It also
 * publishes the progress of copying. Every instance has one, but only the elected
 * instance gets jobs. Runs on the event loop.
 */
final class MigrationExecutor {

	private static final Logger logger = LoggerFactory.getLogger(MigrationExecutor.class);

	private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(500);

	private final MigrationContext context;

	private final MigrationSupport support;

	private final MigrationJobs jobs;

	private final NodeRecords records;

	private final MigrationStateMachine machine;

	private final Runnable onFailureChanged;

	/**
	 * A message for each node whose record does not match the pool, by node id. Health
	 * checks read it from other threads.
	 */
	private final Map<String, String> mismatches = new ConcurrentHashMap<>();

	/** The phase that the mismatches belong to. */
	private @Nullable Phase phase;

	private @Nullable CopyJob copyJob;

	/** When the next tick is due, or {@code Long.MAX_VALUE} if none is scheduled. */
	private long wakeUpAtNanos = Long.MAX_VALUE;

	private long reportedAtNanos;

	private @Nullable CopyProgress reported;

	private boolean stopped;

	/** The last warning, so that a problem that lasts is logged only once. */
	private String lastWarning = "";

	/** The failure that holds up the current phase, or {@code null}. */
	private @Nullable Failure failure;

	MigrationExecutor(MigrationContext context, MigrationSupport support, NodeRecords records,
			Runnable onFailureChanged) {
		this.onFailureChanged = onFailureChanged;
		this.records = records;
		this.context = context;
		this.support = support;
		this.jobs = new MigrationJobs(support);
		this.machine = new MigrationStateMachine(context.names(), context.connections(),
				context.confirmationTimeoutNanos(), context.rejoinTimeNanos());
	}

	void on(ControllerEvent event) {
		if (this.stopped) {
			return;
		}
		if (event instanceof ControllerEvent.Seen seen && !Objects.equals(seen.phase(), this.phase)) {
			this.phase = seen.phase();
			this.mismatches.clear();
			setFailure(null);
		}
		else if (event instanceof ControllerEvent.Ended) {
			setFailure(null);
		}
		long nowNanos = this.support.clock().getAsLong();
		this.machine.on(event, nowNanos).forEach(this::perform);
		this.machine.wakeUpAtNanos().ifPresent((dueAtNanos) -> {
			if (dueAtNanos < this.wakeUpAtNanos) {
				this.wakeUpAtNanos = dueAtNanos;
				this.support.later().run(Math.max(0, dueAtNanos - nowNanos), () -> {
					this.wakeUpAtNanos = Long.MAX_VALUE;
					on(new ControllerEvent.Tick());
				});
			}
		});
	}

	void stop() {
		this.stopped = true;
		stopCopying();
	}

	private void stopCopying() {
		if (this.copyJob != null) {
			this.copyJob.stop();
			this.copyJob = null;
		}
	}

	/** Returns descriptions of the nodes that were used with another placement. */
	Collection<String> mismatches() {
		return this.mismatches.values();
	}

	private void perform(ControllerAction action) {
		if (action instanceof ControllerAction.Commit commit) {
			Futures.send(() -> this.context.store().commit(commit.transaction()))
				.whenComplete((result, failure) -> this.support.loop().execute(() -> {
					if (failure == null && result.applied()) {
						logNewPhase(commit.transaction());
					}
					on(new ControllerEvent.CommitEnded());
				}));
		}
		else if (action instanceof ControllerAction.StopCopying) {
			stopCopying();
		}
		else if (action instanceof ControllerAction.Job job) {
			run(job).whenComplete((done, failure) -> this.support.loop().execute(() -> onJobEnded(job, failure)));
		}
	}

	private void onJobEnded(ControllerAction.Job job, @Nullable Throwable failure) {
		if (failure == null) {
			clearFailureOf(job.kind());
			on(new ControllerEvent.Done(job));
			return;
		}
		if (this.machine.isRunning(job) && !this.stopped) {
			String reason = String.valueOf(Futures.unwrap(failure).getMessage());
			warn(job.phase(), reason);
			setFailure(new Failure(job.kind(), reason));
		}
		on(new ControllerEvent.Failed(job));
	}

	private void warn(Phase phase, String reason) {
		String text = "Migration " + phase.migrationId() + " of pool '" + this.context.pool() + "' cannot continue at "
				+ phase.step() + ": " + reason;
		if (!text.equals(this.lastWarning)) {
			this.lastWarning = text;
			logger.warn("{}; trying again", text);
		}
	}

	/** Returns why the controller's current job keeps failing, or {@code null}. */
	@Nullable String failure() {
		return (this.failure != null) ? this.failure.reason() : null;
	}

	/**
	 * The success of another kind of job proves nothing: records are written between two
	 * attempts to copy.
	 */
	private void clearFailureOf(ControllerAction.Kind kind) {
		if (this.failure != null && this.failure.kind() == kind) {
			setFailure(null);
		}
	}

	private void setFailure(@Nullable Failure failure) {
		if (!Objects.equals(failure, this.failure)) {
			this.failure = failure;
			this.onFailureChanged.run();
		}
	}

	private void logNewPhase(Transaction transaction) {
		for (Operation operation : transaction.operations()) {
			if (operation instanceof Operation.Put put && put.key().equals(this.context.names().phase())) {
				Phase phase = PhaseDocument.parse(put.value());
				logger.info("Migration {} of pool '{}' has reached the phase {}{}", phase.migrationId(),
						this.context.pool(), phase.step(), phase.aborting() ? ", and is aborting" : "");
			}
		}
	}

	private CompletableFuture<?> run(ControllerAction.Job job) {
		Phase phase = job.phase();
		if (job.kind() == ControllerAction.Kind.RECORDS) {
			// This job repeats for as long as the pool is stable, so it avoids the cost
			// of building a topology and its continua.
			return refreshRecords(phase);
		}
		long migrationId = phase.migrationId();
		Topology topology = this.context.topology().apply(new Phase.View(migrationId, true, phase.from(), phase.to()));
		List<PoolNode> nodes = topology.nodesWithKeys();
		// Check first that no node is ahead of the phase. If the store was restored from
		// a backup, the job could otherwise delete or move keys by outdated weights.
		return this.records.verify(nodes, phase)
			.thenCompose((verified) -> checkAddresses(job))
			.thenCompose((checked) -> this.support.onLoop(() -> !this.stopped && this.machine.isRunning(job)
					? run(job, topology, nodes) : CompletableFuture.completedFuture(null)))
			.thenCompose((done) -> checkAddresses(job));
	}

	/**
	 * Keeps copying from beginning, and from ending an automatic migration, while
	 * instances disagree about an address. The other jobs go on, because keys can be
	 * unavailable until they are done.
	 */
	private CompletableFuture<?> checkAddresses(ControllerAction.Job job) {
		return (job.kind() == ControllerAction.Kind.COPY) ? this.context.addressCheck().get()
				: CompletableFuture.completedFuture(null);
	}

	private CompletableFuture<?> run(ControllerAction.Job job, Topology topology, List<PoolNode> nodes) {
		Phase phase = job.phase();
		long migrationId = phase.migrationId();
		return switch (job.kind()) {
			case RECORDS -> refreshRecords(phase);
			case SWEEP ->
				this.records.raise(nodes, phase).thenCompose((raised) -> this.jobs.sweep(topology, migrationId));
			case PURGE -> this.records.raise(nodes, Phase.stable(migrationId - 1, phase.from()))
				.thenCompose((raised) -> this.jobs.purge(topology, migrationId - 1))
				.thenCompose((purged) -> this.records.raise(nodes, phase.at(MigrationPhase.AWARE)));
			case OPEN -> this.records.raise(nodes, phase)
				.thenCompose((raised) -> closeConnections(nodes, job))
				.thenCompose((closed) -> this.jobs.copyFences(topology));
			case RUN -> {
				reportAgain(migrationId);
				yield this.records.raise(nodes, phase);
			}
			case COPY -> copy(topology, phase);
			// A copy job ends only when no move is left unfinished.
			case CLOSE -> this.records.raise(topology.owners(), phase)
				.thenCompose((raised) -> phase.copying() ? CompletableFuture.completedFuture(null)
						: this.jobs.completeMoves(topology, false));
			case FINISH -> this.records.raise(nodes, phase.finished());
			case CANCEL -> this.records.raise(nodes, phase.cancelled());
			case SETTLE -> this.records.raise(nodes, phase)
				.thenCompose((raised) -> this.jobs.completeMoves(topology, true))
				.thenCompose((settled) -> this.jobs.copyFences(topology));
		};
	}

	/**
	 * Closes the connections of instances that have not confirmed. Such an instance may
	 * be paused, and later send a plain write to a key's old node, where it would be
	 * lost. This is not needed if every command carries the id of the migration.
	 */
	private CompletableFuture<?> closeConnections(List<PoolNode> nodes, ControllerAction.Job job) {
		var close = new MigrationCommand.CloseConnections(this.context.names().connections(), job.keep());
		return this.context.topologies().scripted() ? CompletableFuture.completedFuture(null)
				: Futures.each(nodes, (node) -> node.send(close, null));
	}

	private CompletableFuture<?> copy(Topology topology, Phase phase) {
		CopyJob job = new CopyJob(topology, this.support, (progress) -> onProgress(phase, progress));
		this.copyJob = job;
		return job.run();
	}

	/**
	 * Updates the records of a stable pool, independently for each node, so that one that
	 * is down does not block the others.
	 */
	private CompletableFuture<?> refreshRecords(Phase phase) {
		this.context.nodes()
			.nodes()
			.forEach((node) -> this.records.raise(node, phase)
				.thenAccept((found) -> this.support.loop().execute(() -> checkPlacement(node, found, phase))));
		return CompletableFuture.completedFuture(null);
	}

	/**
	 * Notes and logs a node whose record has another migration id or placement than this
	 * stable pool expects.
	 */
	private void checkPlacement(PoolNode node, NodeRecord found, Phase phase) {
		String expected = RecordContent.of(NodeRecords.of(this.context.nodes().settings(), node.id(), phase))
			.fingerprint();
		String fingerprint = RecordContent.of(found).fingerprint();
		boolean holds = phase.to().weights().getOrDefault(node.id(), 0) > 0;
		if (found.migrationId() == phase.migrationId() && (!holds || fingerprint.equals(expected))) {
			this.mismatches.remove(node.id());
			return;
		}
		String text = "node '" + node.id() + "' of pool '" + this.context.pool()
				+ "' was used with other placement settings: its record '" + this.support.pool() + "' has '"
				+ found.migrationId() + " " + fingerprint + "', and this pool's would have '" + phase.migrationId()
				+ " " + expected + "'";
		if (this.mismatches.put(node.id(), text) == null) {
			logger.error("{}. Keys may not be found. Restore the former continuum, hash, labels and indexes", text);
		}
	}

	private void onProgress(Phase phase, CopyProgress progress) {
		String problem = progress.problem();
		if (problem != null) {
			warn(phase, problem);
		}
		if (problem != null || progress.moved() > 0) {
			clearFailureOf(ControllerAction.Kind.COPY);
		}
		report(progress);
	}

	/**
	 * Publishes the progress at intervals, but immediately if no key is left or the
	 * problem has changed.
	 */
	private void report(CopyProgress progress) {
		long nowNanos = this.support.clock().getAsLong();
		boolean sameProblem = Objects.equals(progress.problem(),
				(this.reported != null) ? this.reported.problem() : null);
		if (!progress.clean() && sameProblem && nowNanos - this.reportedAtNanos < PROGRESS_INTERVAL.toNanos()
				&& this.reportedAtNanos != 0) {
			return;
		}
		this.reportedAtNanos = nowNanos;
		this.reported = progress;
		writeProgress(progress);
	}

	/**
	 * Publishes again that no key is left. The first write may have failed, or an older
	 * one may have overtaken it, and without it an operator cannot end the migration.
	 */
	private void reportAgain(long migrationId) {
		CopyProgress last = this.reported;
		if (last != null && last.migrationId() == migrationId && last.clean()) {
			writeProgress(last);
		}
	}

	private void writeProgress(CopyProgress progress) {
		Futures.send(() -> this.context.store()
			.commit(Transaction.builder().put(this.context.names().progress(), progress.format()).build()));
	}

	/** A job's failure, with a text for operators. */
	private record Failure(ControllerAction.Kind kind, String reason) {
	}

}
