package dev.sm.internal.cache.bootstrap;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationPlan;
import dev.sm.cache.MigrationStatus;
import dev.sm.cache.PoolMigrations;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.migration.CopyProgress;
import dev.sm.internal.cache.migration.Layout;
import dev.sm.internal.cache.migration.MigrationParticipant;
import dev.sm.internal.cache.migration.MigrationRuntime;
import dev.sm.internal.cache.migration.NodeRecords;
import dev.sm.internal.cache.migration.Phase;
import dev.sm.internal.cache.migration.PhaseDocument;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.cache.topology.RecordContent;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeRecord;
import org.jspecify.annotations.Nullable;

import static dev.sm.internal.cache.migration.Phase.refused;

/**
 * Handles requests to begin, end or abort a migration, in any instance. It checks the
 * request and writes the next phase to the coordination store; the elected controller
 * then does the work. The write is a compare-and-set, so of two concurrent requests, the
 * second is checked against the result of the first. Blocks the caller's thread.
 */
public final class LivePoolMigrations implements PoolMigrations {

	private static final Duration STORE_TIMEOUT = Duration.ofSeconds(10);

	private static final Duration NODE_CHECK_TIMEOUT = Duration.ofSeconds(5);

	private static final Duration PHASE_TIMEOUT = Duration.ofSeconds(10);

	private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(2);

	private static final int ATTEMPTS = 5;

	private final MigrationPlanner planner;

	private final PoolCoordination coordination;

	private final MigrationRuntime runtime;

	private final Function<String, PoolInstances> instances;

	private final @Nullable Consumer<MigrationStatus> precondition;

	LivePoolMigrations(MigrationPlanner planner, PoolCoordination coordination, MigrationRuntime runtime,
			Function<String, PoolInstances> instances, @Nullable Consumer<MigrationStatus> precondition) {
		this.precondition = precondition;
		this.planner = planner;
		this.coordination = coordination;
		this.runtime = runtime;
		this.instances = instances;
	}

	/**
	 * Returns migrations that change a phase only if a check accepts it.
	 * @param check gets the status that the change replaces, and throws to reject it
	 */
	public PoolMigrations checking(Consumer<MigrationStatus> check) {
		return new LivePoolMigrations(this.planner, this.coordination, this.runtime, this.instances, check);
	}

	/** Whether a request must confirm that the nodes of a pool hold no other data. */
	public boolean needsOwnsAllKeys(String pool) {
		return !this.planner.pool(pool).settings().scansOnlyOwnKeys();
	}

	@Override
	public MigrationPlan plan(String pool, Map<String, Integer> weights, @Nullable ContinuumSpec continuum) {
		if (status(pool).aborting()) {
			throw refused("the migration of pool '" + pool + "' is aborting; plan anew when its phase is STABLE");
		}
		return this.planner.plan(pool, weights, continuum);
	}

	@Override
	public MigrationStatus begin(String pool, Map<String, Integer> weights, @Nullable ContinuumSpec continuum,
			MigrationMode mode, boolean ownsAllKeys) {
		begin(pool, weights, continuum, mode, ownsAllKeys, false);
		awaitPhase(pool, (phase) -> phase.step() != MigrationPhase.PURGE);
		return status(pool);
	}

	/**
	 * Starts a migration that ends by itself once all keys have moved. It is refused like
	 * any other, for example if one is running or the weights are unchanged.
	 */
	void beginAutomatically(String pool, Map<String, Integer> weights) {
		begin(pool, weights, null, MigrationMode.ACTIVE, false, true);
	}

	private void begin(String pool, Map<String, Integer> weights, @Nullable ContinuumSpec continuum, MigrationMode mode,
			boolean ownsAllKeys, boolean automatic) {
		PoolSettings settings = this.planner.pool(pool).settings();
		changePhase(pool, (phase) -> {
			if (phase.step() != MigrationPhase.STABLE) {
				throw refused(phase.aborting()
						? "the migration of pool '" + pool + "' is aborting; begin anew when its phase is STABLE"
						: "a migration of pool '" + pool + "' is already running (" + phase.step()
								+ "); end or abort it first");
			}
			Layout source = (continuum != null) ? Layout.of(phase.to().apply(settings), phase.to().weights())
					: phase.to();
			Layout target = this.planner.target(pool, source, weights, continuum);
			if (source.equals(target)) {
				throw refused("pool '" + pool + "' already has these weights"
						+ ((continuum != null) ? " and this continuum" : ""));
			}
			checkStore(this.planner.pool(pool));
			if (!ownsAllKeys && needsOwnsAllKeys(pool)) {
				throw refused("pool '" + pool + "' has no 'key-prefix', so a migration would also move or delete other"
						+ " data on its old and new nodes, such as sessions. If they hold no other data, "
						+ (automatic ? "set 'sm.cache.pools." + pool + ".owns-all-keys' to true"
								: "add \"ownsAllKeys\":true to the request, or call"
										+ " PoolMigrations.begin(pool, weights, continuum, mode, true)"));
			}
			this.instances.apply(pool).checkAddresses(store());
			checkNodes(this.planner.pool(pool), phase, target.weights());
			return phase.begin(source, target, mode, automatic, System.currentTimeMillis());
		});
	}

	/**
	 * Refuses to migrate shared nodes without a shared store. Other instances would not
	 * see the phase, and would keep looking for keys on their old nodes.
	 */
	private void checkStore(Pool pool) {
		if (!this.coordination.shared() && !pool.settings().nodes().stream().allMatch(NodeSettings::isPrivate)) {
			throw refused("pool '" + pool.name() + "' is on servers that other instances may use, and coordination is"
					+ " 'local': they would not learn of the migration, nor would this instance after a restart."
					+ " Set 'sm.coordination.type' to a store that instances share");
		}
	}

	/**
	 * Checks every node that holds keys before or after the migration. It must respond,
	 * permit the commands of a migration, and have no other pool with the same key
	 * prefix. No two nodes may be the same database, or the cleanup of one would delete
	 * the keys of the other.
	 */
	private void checkNodes(Pool pool, Phase phase, Map<String, Integer> to) {
		String name = PoolNames.onNodes(pool.settings());
		Map<String, PoolNode> byRecord = new HashMap<>();
		for (PoolNode node : pool.topology().nodes()) {
			if (phase.to().weights().getOrDefault(node.id(), 0) == 0 && to.getOrDefault(node.id(), 0) == 0) {
				continue;
			}
			probeNode(pool, phase, node).forEach((other, record) -> {
				RecordContent content = RecordContent.of(record);
				PoolNode same = other.equals(name) ? byRecord.put(content.node(), node) : null;
				if (same != null) {
					throw refused("nodes '" + same.id() + "' and '" + node.id() + "' of pool '" + pool.name()
							+ "' are the same database, or one is a copy of the other. Correct the 'url', or empty the"
							+ " copy");
				}
				if (!other.equals(name) && pool.settings().placement().keyPrefix().equals(content.keyPrefix())) {
					throw refused("pool '" + other + "' also uses node '" + node.id() + "' of pool '" + pool.name()
							+ "', with the same 'key-prefix', and would lose keys. Give each pool its own 'key-prefix',"
							+ " and delete the record of the former one from the hash 'sm:node' or the table 'sm_record'");
				}
			});
		}
	}

	/**
	 * Writes this pool's record to a node, and returns the records of all pools there.
	 * Refuses the migration if the node cannot take part.
	 */
	private Map<String, NodeRecord> probeNode(Pool pool, Phase phase, PoolNode node) {
		PoolSettings settings = pool.settings();
		try {
			CompletableFuture<?> raised = node.send(new MigrationCommand.RaiseRecord(PoolNames.onNodes(settings),
					NodeRecords.of(settings, node.id(), phase)), null);
			// Test whether the user may close connections. This closes none, because no
			// connection has a line break in its name.
			CompletableFuture<?> checked = pool.topologies().scripted() ? raised : raised
				.thenCompose((record) -> node.send(new MigrationCommand.CloseConnections("\n", Set.of()), null));
			return checked.thenCompose((permitted) -> node.send(new MigrationCommand.ListRecords(), null))
				.get(NODE_CHECK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
		}
		catch (ExecutionException ex) {
			Throwable cause = Futures.unwrap(ex);
			boolean forbidden = cause instanceof NodeCommandException && !pool.topologies().scripted();
			throw refused(
					"node '" + node.id() + "' of pool '" + pool.name() + "' cannot take part: " + cause.getMessage()
							+ (forbidden ? ". Allow its user that command, or set 'migration.fence' to 'script'" : ""));
		}
		catch (TimeoutException ex) {
			throw refused("node '" + node.id() + "' of pool '" + pool.name() + "' did not respond within "
					+ NODE_CHECK_TIMEOUT.toMillis() + "ms");
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw refused("interrupted");
		}
	}

	@Override
	public MigrationStatus end(String pool) {
		changePhase(pool, (phase) -> {
			if (phase.step() == MigrationPhase.STABLE || phase.step() == MigrationPhase.CANCEL) {
				throw refused("there is no migration of pool '" + pool + "' to end");
			}
			if (phase.step() == MigrationPhase.CLOSED || phase.step() == MigrationPhase.NEW) {
				return null;
			}
			if (phase.aborting()) {
				throw refused("the migration of pool '" + pool + "' is aborting, and ends when its keys are back");
			}
			if (phase.step() != MigrationPhase.RUN) {
				throw refused("the migration of pool '" + pool + "' has only started (" + phase.step()
						+ "); end it when its phase is RUN");
			}
			this.instances.apply(pool).checkAddresses(store());
			CopyProgress progress = progress(pool);
			boolean current = progress.migrationId() == phase.migrationId();
			boolean copied = current && progress.clean();
			if (phase.copying() && !copied) {
				String remaining = (current && progress.remaining() != null) ? progress.remaining().toString()
						: "their number is not known yet";
				String problem = (progress.problem() != null) ? ": " + progress.problem() : "";
				throw refused("pool '" + pool + "' still has keys to move (" + remaining + problem
						+ "); end it when 'remaining' is 0");
			}
			return phase.at(MigrationPhase.CLOSED);
		});
		awaitPhase(pool, (phase) -> phase.step() == MigrationPhase.STABLE);
		return status(pool);
	}

	@Override
	public MigrationStatus abort(String pool) {
		changePhase(pool, (phase) -> phase.abort(pool));
		awaitPhase(pool, (phase) -> phase.step() == MigrationPhase.STABLE || phase.step() == MigrationPhase.RUN);
		return status(pool);
	}

	@Override
	public MigrationStatus status(String pool) {
		MigrationParticipant participant = this.runtime.participant(this.planner.pool(pool).name());
		if (participant == null) {
			// Only a replicated pool has no participant, and it never migrates.
			Map<String, Integer> weights = this.planner.pool(pool).topology().weights();
			return new MigrationStatus(MigrationPhase.STABLE, null, weights, weights, 0, 0L, 0, null, null, false);
		}
		return status(pool, participant.known(), participant.problem());
	}

	private MigrationStatus status(String pool, MigrationParticipant.Known known, @Nullable String problem) {
		Phase phase = known.phase();
		Map<String, Integer> to = this.planner.forAllNodes(pool, phase.to().weights());
		if (phase.step() == MigrationPhase.STABLE) {
			return new MigrationStatus(MigrationPhase.STABLE, null, to, to, 0, 0L, 0, null, problem, false);
		}
		CopyProgress progress = (known.progress().migrationId() == phase.migrationId()) ? known.progress()
				: CopyProgress.none(phase.migrationId());
		Map<String, Integer> from = this.planner.forAllNodes(pool, phase.from().weights());
		Long remaining = (phase.mode() == MigrationMode.PASSIVE) ? null : progress.remaining();
		return new MigrationStatus(phase.step(), phase.mode(), from, to, progress.moved(), remaining,
				this.planner.share(pool, phase.from(), phase.to()),
				(phase.startedAtEpochMillis() > 0) ? Instant.ofEpochMilli(phase.startedAtEpochMillis()) : null,
				(problem != null) ? problem : progress.problem(), phase.aborting());
	}

	private CopyProgress progress(String pool) {
		Entry entry = store().get(names(pool).progress());
		return (entry != null) ? CopyProgress.parse(entry.value()) : CopyProgress.none(0);
	}

	/**
	 * Replaces the stored phase by the result of a function, unless that is {@code null}.
	 * If the phase changes in the meantime, the function is called again.
	 */
	private void changePhase(String pool, Function<Phase, @Nullable Phase> change) {
		String key = names(pool).phase();
		MigrationParticipant participant = this.runtime.participant(pool);
		if (participant != null) {
			// If the store has lost data, the request must not build on its old phase.
			Futures.await(participant.catchUp(), CATCH_UP_TIMEOUT);
		}
		for (int i = 0; i < ATTEMPTS; i++) {
			Entry entry = store().get(key);
			if (entry == null) {
				throw refused("the coordination store has no phase of pool '" + pool + "'");
			}
			Phase stored = PhaseDocument.parse(entry.value());
			if (this.precondition != null) {
				this.precondition
					.accept(status(pool, new MigrationParticipant.Known(stored, CopyProgress.none(0)), null));
			}
			Phase next = change.apply(stored);
			if (next == null) {
				return;
			}
			Transaction transaction = Transaction.builder()
				.ifUnchanged(key, entry.revision())
				.put(key, PhaseDocument.format(next, entry.value()))
				.build();
			if (store().commit(transaction)) {
				return;
			}
		}
		throw refused("the phase of pool '" + pool + "' was changed at the same time. Try again");
	}

	private void awaitPhase(String pool, Predicate<Phase> condition) {
		MigrationParticipant participant = this.runtime.participant(pool);
		if (participant != null) {
			Futures.await(participant.whenPhase(condition), PHASE_TIMEOUT);
		}
	}

	private PoolNames names(String pool) {
		return PoolNames.of(this.coordination.prefix(), this.planner.pool(pool).settings());
	}

	private BlockingStore store() {
		return BlockingStore.of(this.coordination.store(), STORE_TIMEOUT, (reason, cause) -> refused(reason));
	}

	/** Describes, for operators, the nodes that were used with another placement. */
	List<String> problems(String pool) {
		MigrationParticipant participant = this.runtime.participant(pool);
		return (participant != null) ? participant.mismatches() : List.of();
	}

}
