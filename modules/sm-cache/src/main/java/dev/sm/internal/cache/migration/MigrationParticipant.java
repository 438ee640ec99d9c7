package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.cache.MigrationMode;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.KeyMover;
import dev.sm.internal.cache.topology.MigrationHooks;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.cache.topology.TopologyHistory;
import dev.sm.internal.cache.topology.Transfer;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.StoreCache;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This instance's part in the migrations of one pool. It watches the pool's documents in
 * the coordination store, drives the {@link FollowerStateMachine}, and passes what it
 * sees to the controller's {@link MigrationExecutor}. It also decides whether a new
 * connection to a node may be used, and restores the phase if the store has lost it.
 * <p>
 * It has neither a clock nor a thread of its own, and works on the given event loop.
 * Other threads call its public methods, and ask it to admit connections.
 */
public final class MigrationParticipant implements MigrationHooks {

	private static final Logger logger = LoggerFactory.getLogger(MigrationParticipant.class);

	private static final Duration FIRST_DRAIN_POLL_INTERVAL = Duration.ofMillis(1);

	private static final Duration MAX_DRAIN_POLL_INTERVAL = Duration.ofMillis(100);

	private static final Duration STORE_RETRY_DELAY = Duration.ofMillis(200);

	private static final Duration CONNECTION_ADMISSION_TIMEOUT = Duration.ofMillis(500);

	private static final Duration ADMISSION_POLL_INTERVAL = Duration.ofMillis(10);

	private final MigrationContext context;

	private final MigrationSupport support;

	private final NodeRecords records;

	private final PhaseReader phases;

	private final FollowerStateMachine follower;

	private final StoreCache storeCache;

	private final MigrationExecutor controller;

	private final ProblemReports problems;

	/** Where this instance writes its confirmation in the store. */
	private final String confirmationKey;

	private final CacheListener listener;

	private final List<Waiter> waiters = new ArrayList<>();

	private volatile Known known;

	/**
	 * The latest phase that the store has had. It is written back if the store loses it.
	 */
	private volatile Phase latest;

	/** When the next tick is due, or {@code Long.MAX_VALUE} if none is scheduled. */
	private long wakeUpAtNanos = Long.MAX_VALUE;

	/** Why this instance cannot follow the stored phase, or {@code null} if it can. */
	private @Nullable String obstacle;

	/** Why a key that was used could not move in the current passive migration. */
	private @Nullable String rejection;

	private boolean refreshing;

	private boolean restoring;

	private boolean stopped;

	/**
	 * Creates a participant that does nothing until it is started.
	 * @param first the phase that the instance starts in
	 */
	public MigrationParticipant(MigrationContext context, MigrationSupport support, Phase first, long revision,
			CacheListener listener) {
		this.listener = listener;
		this.context = context;
		this.phases = new PhaseReader(context);
		this.support = support;
		this.follower = new FollowerStateMachine(first.view(), revision);
		this.storeCache = new StoreCache(context.store(), context.names().root(), support.loop(),
				(task) -> support.later().run(STORE_RETRY_DELAY.toNanos(), task), this::onStoreChanged);
		this.records = new NodeRecords(context.nodes(),
				(recorded) -> support.loop().execute(() -> syncPhase(recorded)));
		this.latest = first;
		this.controller = new MigrationExecutor(context, support, this.records, this::reportProblem);
		String name = PoolNames.encode(context.connections().substring(context.names().connections().length()));
		this.confirmationKey = context.names().participants() + "/" + name;
		this.problems = new ProblemReports(context, support, this.storeCache, context.names().problems() + "/" + name);
		this.known = new Known(first, CopyProgress.none(first.migrationId()));
	}

	void start() {
		this.support.loop().execute(this.storeCache::read);
	}

	void began(String session) {
		dispatch(new FollowerEvent.Began(session));
		this.controller.on(new ControllerEvent.Began(session));
		this.problems.setSession(session);
	}

	void ended() {
		dispatch(new FollowerEvent.Ended());
		this.problems.setSession(null);
		this.controller.on(new ControllerEvent.Ended());
	}

	/**
	 * Rebuilds the topology after a refresh of the configuration. With added nodes, this
	 * instance may now be able to follow a phase that it could not follow before.
	 */
	public CompletableFuture<Boolean> onConfigurationChanged() {
		CompletableFuture<Boolean> done = new CompletableFuture<>();
		this.support.loop().execute(() -> {
			this.context.topologies().adopt(this.context.topology().apply(this.follower.adopted()));
			onStoreChanged(this.storeCache);
			refreshPhase();
			done.complete(true);
		});
		return done;
	}

	/** Stops all activities of this participant; call it on the event loop. */
	void stop() {
		this.stopped = true;
		this.storeCache.stop();
		this.controller.stop();
		this.problems.setSession(null);
	}

	/**
	 * Returns why an instance cannot follow the migration or move a key, or why the
	 * controller's job fails. It is {@code null} if no instance reports a problem.
	 */
	public @Nullable String problem() {
		return this.problems.first();
	}

	private void reportProblem() {
		this.problems.update(Stream.of(this.obstacle, this.controller.failure(), this.rejection)
			.filter(Objects::nonNull)
			.findFirst()
			.orElse(null));
	}

	/** Returns the last known state of the migration. */
	public Known known() {
		return this.known;
	}

	/**
	 * Returns a future that completes once the current phase, or a later one, fulfils a
	 * condition.
	 */
	public CompletableFuture<Boolean> whenPhase(Predicate<Phase> condition) {
		CompletableFuture<Boolean> seen = new CompletableFuture<>();
		// Begin on the event loop, which owns the waiters. Otherwise the callback would
		// run on the caller's thread if the phase has been read by then.
		this.support.loop().execute(() -> syncPhase().whenComplete((phase, failure) -> {
			if (phase != null && condition.test(phase) && phase.equals(this.known.phase())) {
				seen.complete(true);
			}
			else {
				this.waiters.add(new Waiter(condition, seen));
			}
		}));
		return seen;
	}

	/** Passes the current documents of the pool to the follower and the controller. */
	private void onStoreChanged(StoreCache storeCache) {
		Entry entry = storeCache.get(this.context.names().phase());
		Phase read = (entry != null) ? this.phases.read(entry) : null;
		if (entry == null || (read != null && read.precedes(this.latest))) {
			restorePhase();
		}
		boolean current = read != null && !read.precedes(this.known.phase());
		Exception obstacle = (read != null && current) ? this.phases.findAndLogObstacle(read) : null;
		this.obstacle = (obstacle != null) ? obstacle.getMessage() : null;
		Phase phase = (current && obstacle == null) ? read : null;
		if (entry != null && phase != null) {
			Entry progress = storeCache.get(this.context.names().progress());
			Phase before = this.known.phase();
			this.known = new Known(phase,
					(progress != null) ? CopyProgress.parse(progress.value()) : CopyProgress.none(phase.migrationId()));
			follow(phase, entry);
			if (phase.migrationId() != before.migrationId() || phase.step() != before.step()) {
				this.rejection = null;
				this.listener.onStep(this.context.pool(), phase.migrationId(), phase.step(), phase.to().weights(),
						phase.aborting() || phase.endsAbortOf(before));
			}
			this.waiters.removeIf((waiter) -> waiter.condition().test(phase) && waiter.seen().complete(true));
		}
		Map<String, Confirmation> confirmations = new HashMap<>();
		for (Entry participant : storeCache.below(this.context.names().participants())) {
			Confirmation confirmation = Confirmation.parse(participant.value());
			// An unreadable confirmation counts as an instance that has not confirmed.
			confirmations.put(participant.key(),
					(confirmation != null) ? confirmation : new Confirmation(-1, true, participant.key()));
		}
		this.controller.on(new ControllerEvent.Seen(storeCache.revision(), phase,
				(entry != null) ? entry.revision() : 0, (entry != null) ? entry.value() : "",
				storeCache.get(this.context.names().controller()), confirmations));
		reportProblem();
	}

	private void follow(Phase phase, Entry entry) {
		if (!phase.precedes(this.latest)) {
			this.latest = phase;
		}
		if (phase.aborting()) {
			this.support.mover().onAbort(phase.migrationId());
		}
		dispatch(new FollowerEvent.Seen(phase, entry.revision()));
	}

	private void dispatch(FollowerEvent event) {
		if (this.stopped) {
			return;
		}
		long nowNanos = this.support.clock().getAsLong();
		this.follower.on(event, nowNanos).forEach(this::perform);
		this.follower.wakeUpAtNanos().ifPresent((dueAtNanos) -> {
			if (dueAtNanos < this.wakeUpAtNanos) {
				this.wakeUpAtNanos = dueAtNanos;
				this.support.later().run(Math.max(0, dueAtNanos - nowNanos), () -> {
					this.wakeUpAtNanos = Long.MAX_VALUE;
					dispatch(new FollowerEvent.Tick());
				});
			}
		});
	}

	private void perform(FollowerAction action) {
		if (action instanceof FollowerAction.Adopt adopt) {
			adopt(adopt.view());
		}
		else if (action instanceof FollowerAction.Drain drain) {
			drain(drain.view(), FIRST_DRAIN_POLL_INTERVAL.toNanos());
		}
		else if (action instanceof FollowerAction.Confirm confirm) {
			confirm(confirm);
		}
	}

	private void adopt(Phase.View view) {
		this.context.topologies().adopt(this.context.topology().apply(view));
		logger.info("Pool '{}' now routes keys according to migration {}{}", this.context.pool(), view.migrationId(),
				view.isMigrating() ? ", which is running" : "");
	}

	/**
	 * Waits until the operations of earlier views have ended, and then until the nodes
	 * can no longer execute any command sent so far. The second wait is needed because a
	 * command that has timed out here may still be on its way to the node.
	 */
	private void drain(Phase.View view, long delayNanos) {
		if (this.stopped) {
			return;
		}
		if (!this.context.topologies().drained()) {
			this.support.later()
				.run(delayNanos, () -> drain(view, Math.min(MAX_DRAIN_POLL_INTERVAL.toNanos(), delayNanos * 2)));
			return;
		}
		List<PoolNode> nodes = this.context.topologies().current().nodesWithKeys();
		Futures.each(nodes, (node) -> node.send(new MigrationCommand.Drain(), null))
			.whenComplete((drained, failure) -> this.support.loop()
				.execute(() -> dispatch(
						(failure == null) ? new FollowerEvent.Drained(view) : new FollowerEvent.DrainFailed())));
	}

	private void confirm(FollowerAction.Confirm confirm) {
		Confirmation confirmation = new Confirmation(confirm.view().migrationId(), confirm.view().isMigrating(),
				this.context.connections());
		Transaction transaction = Transaction.builder()
			.ifUnchanged(this.context.names().phase(), confirm.revision())
			.put(this.confirmationKey, confirmation.format(), confirm.session())
			.build();
		Futures.send(() -> this.context.store().commit(transaction))
			.whenComplete((result, failure) -> this.support.loop().execute(() -> {
				dispatch((failure == null) ? new FollowerEvent.Written(result.applied()) : new FollowerEvent.Failed());
				if (failure == null && !result.applied()) {
					refreshPhase();
				}
			}));
	}

	/**
	 * Reads the phase from the store, unless a refresh is in progress. If the phase is
	 * unchanged, this instance was not behind. A node may then have rejected a command
	 * because it has lost its record, so the records are written again.
	 */
	private void refreshPhase() {
		if (this.refreshing || this.stopped) {
			return;
		}
		this.refreshing = true;
		Phase before = this.latest;
		syncPhase().whenComplete((phase, failure) -> this.support.loop().execute(() -> {
			this.refreshing = false;
			if (before.equals(phase)) {
				raiseRecords(before);
			}
		}));
	}

	/**
	 * Writes the records of a step that can last long. The other steps are short, and
	 * their records are left to the controller.
	 */
	private void raiseRecords(Phase phase) {
		if (phase.step() == MigrationPhase.STABLE || phase.step() == MigrationPhase.AWARE
				|| phase.step() == MigrationPhase.SETTLE || phase.step() == MigrationPhase.RUN) {
			this.records.raise(nodesWithKeys(phase), phase);
		}
	}

	private List<PoolNode> nodesWithKeys(Phase phase) {
		Set<String> ids = phase.nodes();
		return this.context.nodes().nodes().stream().filter((node) -> ids.contains(node.id())).toList();
	}

	/**
	 * Restores the phase in the store if it is behind this instance or a node.
	 * @return a future that completes when all nodes have responded or failed
	 */
	public CompletableFuture<?> catchUp() {
		return this.support
			.onLoop(() -> syncPhase().thenCompose((phase) -> this.records.verify(nodesWithKeys(phase), phase))
				.exceptionallyCompose((failure) -> this.support.onLoop(this::syncPhase).thenApply((phase) -> null)));
	}

	/**
	 * Writes the latest phase back to a store that has lost it, which
	 * {@link #syncPhase()} does as a side effect. After a delay it looks at the store
	 * again, and retries if necessary.
	 */
	private void restorePhase() {
		if (this.restoring || this.stopped) {
			return;
		}
		this.restoring = true;
		syncPhase().whenComplete((phase, failure) -> this.support.later().run(STORE_RETRY_DELAY.toNanos(), () -> {
			this.restoring = false;
			onStoreChanged(this.storeCache);
		}));
	}

	private CompletableFuture<Phase> syncPhase() {
		return syncPhase(null);
	}

	/**
	 * Reads the phase and follows it. If the store is behind this instance or the given
	 * record, it first writes the later phase to the store.
	 * @param recorded the phase in a node's record, or {@code null}
	 * @return a future that completes on the event loop
	 */
	private CompletableFuture<Phase> syncPhase(@Nullable Phase recorded) {
		CompletableFuture<Phase> read = new CompletableFuture<>();
		syncPhase(recorded, read);
		return read;
	}

	private void syncPhase(@Nullable Phase recorded, CompletableFuture<Phase> read) {
		askStore(() -> this.context.store().get(this.context.names().phase()), read, (entry) -> {
			Phase stored = (entry != null) ? this.phases.read(entry) : null;
			if (entry != null && stored == null) {
				throw new IllegalStateException("the phase of pool '" + this.context.pool() + "' cannot be read");
			}
			Phase remembered = (stored == null || stored.precedes(this.latest)) ? this.latest : stored;
			Phase phase = (recorded != null && remembered.isBehind(recorded)) ? recorded : remembered;
			if (entry == null || !phase.equals(stored)) {
				writePhase(phase, (entry != null) ? entry.revision() : 0, read, () -> syncPhase(recorded, read));
				return;
			}
			PhaseReader.CannotFollowException obstacle = this.phases.findAndLogObstacle(phase);
			if (obstacle != null) {
				throw obstacle;
			}
			follow(phase, entry);
			read.complete(phase);
		});
	}

	private void writePhase(Phase phase, long revision, CompletableFuture<Phase> read, Runnable next) {
		String key = this.context.names().phase();
		Transaction transaction = Transaction.builder()
			.ifUnchanged(key, revision)
			.put(key, PhaseDocument.format(phase))
			.build();
		askStore(() -> this.context.store().commit(transaction), read, (result) -> {
			if (result.applied()) {
				logger.warn("The coordination store was behind pool '{}'. Restored {} of migration {}",
						this.context.pool(), phase.step(), phase.migrationId());
			}
			next.run();
		});
	}

	/**
	 * Sends a request to the store, and handles the response on the event loop. If the
	 * request fails or the handler rejects the response, {@code read} fails.
	 */
	private <T extends @Nullable Object> void askStore(Supplier<? extends CompletionStage<T>> request,
			CompletableFuture<Phase> read, Consumer<T> handler) {
		Futures.<T>send(request).whenComplete((response, failure) -> this.support.loop().execute(() -> {
			if (failure != null) {
				read.completeExceptionally(Futures.unwrap(failure));
				return;
			}
			try {
				handler.accept(response);
			}
			catch (IllegalStateException ex) {
				read.completeExceptionally(ex);
			}
		}));
	}

	@Override
	public void onPhaseMismatch() {
		this.support.loop().execute(this::refreshPhase);
	}

	@Override
	public boolean isSettling(long migrationId) {
		Phase phase = this.latest;
		return phase.migrationId() == migrationId && phase.step() == MigrationPhase.SETTLE;
	}

	@Override
	public boolean isPassive(long migrationId) {
		Phase phase = this.known.phase();
		// The nodes close a little later than the phase does.
		return phase.migrationId() == migrationId && phase.mode() == MigrationMode.PASSIVE && !phase.copying()
				&& (phase.step() == MigrationPhase.RUN || phase.step() == MigrationPhase.CLOSED);
	}

	@Override
	public CompletableFuture<KeyMover.Result> move(Transfer transfer, List<byte[]> keys) {
		return this.support.mover().move(transfer, keys).whenComplete((result, failure) -> {
			if (result != null && result.reason() != null) {
				String problem = transfer.problem(result.reason());
				this.support.loop().execute(() -> onRejected(transfer, problem));
			}
		});
	}

	/** Reports a key that cannot move, unless there is a copy job, which reports it. */
	private void onRejected(Transfer transfer, String problem) {
		if (this.rejection == null && isPassive(transfer.guard().migrationId())) {
			logger.warn("The migration of pool '{}' has a problem: {}", this.context.pool(), problem);
			this.rejection = problem;
			reportProblem();
		}
	}

	/**
	 * Decides whether a new connection may be used. The controller closes the connections
	 * of an instance that has missed a phase. Without this check, that instance could
	 * simply reconnect, and send its outdated commands. So it must first catch up with
	 * the node's record, and its earlier operations must have ended.
	 * @param record the node's record, or empty if it has none
	 * @return a future that completes if the connection may be used, and otherwise fails
	 * soon
	 */
	CompletableFuture<Void> admit(Optional<NodeRecord> record) {
		CompletableFuture<Void> admitted = new CompletableFuture<>();
		this.support.loop().execute(() -> {
			if (record.isEmpty()) {
				admitWithoutRecord(admitted);
			}
			else {
				admit(record.get(), this.support.clock().getAsLong() + CONNECTION_ADMISSION_TIMEOUT.toNanos(),
						admitted);
			}
		});
		return admitted;
	}

	private void admit(NodeRecord record, long deadlineNanos, CompletableFuture<Void> admitted) {
		TopologyHistory topologies = this.context.topologies();
		if (record.migrationId() <= topologies.current().migrationId()
				&& topologies.drainedBefore(record.migrationId())) {
			admitted.complete(null);
			return;
		}
		syncPhase(NodeRecords.phase(record)).whenComplete((phase, failure) -> {
			if (phase == null) {
				admitted.completeExceptionally(instanceIsBehind(record, failure));
			}
			else {
				admitWhenDrained(record, phase, deadlineNanos, admitted);
			}
		});
	}

	/**
	 * Admits a connection after the phase was read again, as soon as earlier operations
	 * have ended. The record may still be one migration ahead, because the controller
	 * writes some records before the phase. That is safe: the connection already had its
	 * name before the read, so the controller closes it if this instance misses a later
	 * migration.
	 */
	private void admitWhenDrained(NodeRecord record, Phase phase, long deadlineNanos,
			CompletableFuture<Void> admitted) {
		TopologyHistory topologies = this.context.topologies();
		if (record.migrationId() <= phase.migrationId() + 1
				&& topologies.drainedBefore(topologies.current().migrationId())) {
			admitted.complete(null);
		}
		else if (this.stopped || record.migrationId() > phase.migrationId() + 1
				|| this.support.clock().getAsLong() >= deadlineNanos) {
			admitted.completeExceptionally(instanceIsBehind(record, null));
		}
		else {
			this.support.later()
				.run(ADMISSION_POLL_INTERVAL.toNanos(), () -> admitWhenDrained(record, phase, deadlineNanos, admitted));
		}
	}

	private IllegalStateException instanceIsBehind(NodeRecord record, @Nullable Throwable cause) {
		return new IllegalStateException("the node is at migration " + record.migrationId() + " of pool '"
				+ this.context.pool() + "', and this instance at " + this.context.topologies().current().migrationId()
				+ ". It must first read the current state from the coordination store", cause);
	}

	/**
	 * Admits a connection to a node that has no record, because it is new or has lost its
	 * data. The node cannot tell whether this instance is behind, so the store is asked.
	 * During a migration that is not needed, because commands for moving keys carry the
	 * migration's id, and the node rejects them until it has its record again.
	 */
	private void admitWithoutRecord(CompletableFuture<Void> admitted) {
		Phase.View view = this.follower.adopted();
		if (view.isMigrating()) {
			admitted.complete(null);
			return;
		}
		syncPhase().whenComplete((phase, failure) -> {
			boolean upToDate = phase != null && view.equals(this.follower.adopted());
			// A pool that has never migrated, as far as this instance knows, stays usable
			// while the store is down.
			boolean neverMigrated = failure != null && !(failure instanceof PhaseReader.CannotFollowException)
					&& view.migrationId() <= Phase.FIRST_ID;
			if (upToDate || neverMigrated) {
				admitted.complete(null);
				if (phase != null) {
					raiseRecords(phase);
				}
			}
			else {
				admitted.completeExceptionally(new IllegalStateException("the node has no record of pool '"
						+ this.context.pool() + "', so it is unknown whether the pool is migrating", failure));
			}
		});
	}

	/**
	 * Returns the nodes that were used with another placement, for the health endpoint.
	 */
	public List<String> mismatches() {
		return new ArrayList<>(this.controller.mismatches());
	}

	/** A caller that waits for a phase that fulfils a condition. */
	private record Waiter(Predicate<Phase> condition, CompletableFuture<Boolean> seen) {

	}

	/** The phase and the progress that this instance has last seen in the store. */
	public record Known(Phase phase, CopyProgress progress) {

	}

}
