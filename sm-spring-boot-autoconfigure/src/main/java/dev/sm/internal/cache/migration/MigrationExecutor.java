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
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.NodeRecord.Stage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executor of the actions that the state machine of a pool's migrations returns. Runs on
 * the event loop.
 */
final class MigrationExecutor {

	private static final Logger logger = LoggerFactory.getLogger(MigrationExecutor.class);

	private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(500);

	private final MigrationContext context;

	private final MigrationSupport support;

	private final MigrationJobs jobs;

	private final MigrationStateMachine machine;

	private final Map<String, String> mismatches = new ConcurrentHashMap<>();

	/** The phase that the mismatches belong to. */
	private @Nullable Phase phase;

	private @Nullable CopyJob copying;

	private long wakeUpAt = Long.MAX_VALUE;

	private long reportedAt;

	private @Nullable Progress reported;

	private boolean stopped;

	private String lastFailure = "";

	MigrationExecutor(MigrationContext context, MigrationSupport support, MigrationJobs jobs) {
		this.context = context;
		this.support = support;
		this.jobs = jobs;
		this.machine = new MigrationStateMachine(context.names(), context.connections(), context.confirmationTimeout());
	}

	void on(ControllerEvent event) {
		if (this.stopped) {
			return;
		}
		if (event instanceof ControllerEvent.Seen seen && !Objects.equals(seen.phase(), this.phase)) {
			this.phase = seen.phase();
			this.mismatches.clear();
		}
		long now = this.support.clock().getAsLong();
		this.machine.on(event, now).forEach(this::perform);
		this.machine.wakeUpAt().ifPresent((at) -> {
			if (at < this.wakeUpAt) {
				this.wakeUpAt = at;
				this.support.later().run(Math.max(0, at - now), () -> {
					this.wakeUpAt = Long.MAX_VALUE;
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
		if (this.copying != null) {
			this.copying.stop();
			this.copying = null;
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
						log(commit.transaction());
					}
					on(new ControllerEvent.CommitEnded());
				}));
		}
		else if (action instanceof ControllerAction.StopCopying) {
			stopCopying();
		}
		else if (action instanceof ControllerAction.Job job) {
			run(job).whenComplete((done, failure) -> this.support.loop().execute(() -> settled(job, failure)));
		}
	}

	private void settled(ControllerAction.Job job, @Nullable Throwable failure) {
		if (failure == null) {
			on(new ControllerEvent.Done(job));
			return;
		}
		String text = "Migration " + job.phase().migrationId() + " of pool '" + this.context.pool()
				+ "' cannot continue at " + job.phase().step() + ": " + Futures.unwrap(failure).getMessage();
		if (!text.equals(this.lastFailure) && !this.stopped) {
			this.lastFailure = text;
			logger.warn("{}; trying again", text);
		}
		on(new ControllerEvent.Failed(job));
	}

	private void log(Transaction transaction) {
		for (Operation operation : transaction.operations()) {
			if (operation instanceof Operation.Put put && put.key().equals(this.context.names().phase())) {
				Phase phase = PhaseDocument.parse(put.value());
				logger.info("Migration {} of pool '{}' is at {}", phase.migrationId(), this.context.pool(),
						phase.step());
			}
		}
	}

	private CompletableFuture<?> run(ControllerAction.Job job) {
		Phase phase = job.phase();
		long migrationId = phase.migrationId();
		Topology topology = this.context.topology().apply(new Phase.View(migrationId, true, phase.from(), phase.to()));
		List<PoolNode> holding = MigrationJobs.holding(topology);
		return switch (job.kind()) {
			case RECORDS -> records(phase);
			case SWEEP -> raise(holding, migrationId, Stage.PREP, phase.to())
				.thenCompose((raised) -> this.jobs.sweep(topology, migrationId));
			case PURGE -> raise(holding, migrationId - 1, Stage.PREP, phase.from())
				.thenCompose((raised) -> this.jobs.purge(topology, migrationId - 1))
				.thenCompose((purged) -> raise(holding, migrationId, Stage.PREP, phase.from()));
			case OPEN -> closeConnections(holding, job).thenCompose((closed) -> this.jobs.fences(topology));
			case RUN -> {
				reportAgain(migrationId);
				yield raise(holding, migrationId, Stage.RUN, phase.from());
			}
			case COPY -> copy(topology);
			case CLOSE -> raise(holding.stream().filter((node) -> topology.weight(node) > 0).toList(), migrationId,
					Stage.CLOSED, phase.to());
			case FINISH -> raise(holding, migrationId + 1, Stage.PREP, phase.to());
			case CANCEL -> raise(holding, migrationId, Stage.PREP, phase.to());
			case SETTLE -> raise(holding, migrationId, Stage.SETTLE, phase.from())
				.thenCompose((raised) -> this.jobs.settle(topology))
				.thenCompose((settled) -> this.jobs.fences(topology));
		};
	}

	private CompletableFuture<?> closeConnections(List<PoolNode> nodes, ControllerAction.Job job) {
		return this.context.topologies().scripted() ? CompletableFuture.completedFuture(null)
				: this.jobs.closeConnections(nodes, this.context.names().connections(), job.keep());
	}

	private CompletableFuture<Void> raise(List<PoolNode> nodes, long migrationId, Stage stage, Layout layout) {
		return this.jobs.raise(nodes,
				(node) -> new NodeRecord(migrationId, stage, this.context.placement().apply(node, layout)));
	}

	private CompletableFuture<?> copy(Topology topology) {
		CopyJob job = new CopyJob(topology, this.support, this::report);
		this.copying = job;
		return job.run();
	}

	/**
	 * Updates the records of a stable pool, independently for each node, so that one that
	 * is down does not block the others.
	 */
	private CompletableFuture<?> records(Phase phase) {
		this.context.nodes().nodes().forEach((node) -> {
			NodeRecord record = new NodeRecord(phase.migrationId(), Stage.PREP,
					this.context.placement().apply(node, phase.to()));
			node.send(new MigrationCommand.RaiseRecord(this.support.pool(), record), null)
				.thenAccept((found) -> this.support.loop().execute(() -> check(node, record, found, phase)));
		});
		return CompletableFuture.completedFuture(null);
	}

	private void check(PoolNode node, NodeRecord expected, NodeRecord found, Phase phase) {
		boolean holds = phase.to().weights().getOrDefault(node.id(), 0) > 0;
		boolean same = found.migrationId() == expected.migrationId()
				&& (!holds || found.placement().equals(expected.placement()));
		if (same) {
			this.mismatches.remove(node.id());
			return;
		}
		if (found.migrationId() > expected.migrationId() && found.placement().equals(expected.placement())
				&& found.stage() == Stage.PREP) {
			on(new ControllerEvent.Behind(phase, found.migrationId()));
			return;
		}
		String text = "node '" + node.id() + "' of pool '" + this.context.pool()
				+ "' was used with other placement settings: its record is '" + found.format()
				+ "', and this pool's would be '" + expected.format() + "'";
		if (this.mismatches.put(node.id(), text) == null) {
			logger.error("{}. Keys may not be found. See docs/migration.md#keys-may-not-be-found", text);
		}
	}

	private void report(Progress progress) {
		long now = this.support.clock().getAsLong();
		if (!progress.clean() && now - this.reportedAt < PROGRESS_INTERVAL.toNanos() && this.reportedAt != 0) {
			return;
		}
		this.reportedAt = now;
		this.reported = progress;
		commit(progress);
	}

	/**
	 * Writes the progress again: the message that nothing is left may have been lost or
	 * overtaken, and without it the migration cannot end.
	 */
	private void reportAgain(long migrationId) {
		Progress last = this.reported;
		if (last != null && last.migrationId() == migrationId && last.clean()) {
			commit(last);
		}
	}

	private void commit(Progress progress) {
		Futures.send(() -> this.context.store()
			.commit(Transaction.builder().put(this.context.names().progress(), progress.format()).build()));
	}

}
