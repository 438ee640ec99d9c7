package dev.sm.internal.ownership.controller;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.Election;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.document.DocumentCodec;
import dev.sm.internal.ownership.document.ReportDocument;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.planner.Plan;
import dev.sm.internal.ownership.view.ActionQueue;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.RetryTimer;
import dev.sm.internal.ownership.view.ServiceCache;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * The controller's role for one service. The {@code OwnershipStateMachine} of every
 * participant has one, which takes part in the election. The winner reads all documents,
 * computes a plan whenever relevant data changes, and executes the plan one transaction
 * at a time. Each transaction compares the term, so that a former controller cannot
 * write. Runs on the event loop.
 */
public final class ControllerStateMachine {

	/**
	 * How long to wait, after a rejected transaction, for the watch to deliver the
	 * conflicting write.
	 */
	private static final Duration CONFLICT_EVENT_TIMEOUT = Duration.ofMillis(50);

	/**
	 * The longest time between two plans. A change of loads alone triggers no plan, so
	 * these periodic plans pick it up.
	 */
	private static final Duration REPLAN_INTERVAL = Duration.ofSeconds(30);

	/**
	 * Converts the wall clock to an epoch, with 1,024 epochs per millisecond. The result
	 * stays below 2^53 until the year 2248, so Lua and JavaScript compare it exactly.
	 */
	private static final int WALL_CLOCK_SHIFT = 10;

	private final String id;

	private final ServiceState state;

	private final ServiceCache cache;

	private final ActionQueue out;

	private final PlanRequestFactory planning;

	private final RebalanceExecutor executor;

	private final ShardCountAgreement count;

	private final RecoveryGracePeriod recoveryGrace;

	private final Election election;

	private final StoreLossGuard storeLoss;

	private final ColdStartGuard coldStart;

	private final FirstAssignmentDelay firstAssignment;

	private final MeasuredImbalance imbalance;

	private final ReplanThrottle replanThrottle;

	private final FailingOwners failingOwners;

	/** Why each shard was last moved, for the report. */
	private final Map<String, String> moveReasons = new HashMap<>();

	private final RetryTimer backoff = new RetryTimer();

	private boolean committing;

	/** The state's version when a transaction was first rejected, or -1. */
	private long conflictVersion = -1;

	private long conflictUntilNanos;

	private @Nullable String session;

	private long wallClockEpochMillis;

	/**
	 * The monotonic time at which the wall clock showed {@link #wallClockEpochMillis}.
	 */
	private long wallClockReadAtNanos;

	/** Whether all keys have been read since this instance won the election. */
	private boolean readInTerm;

	private @Nullable Plan plan;

	/** The missing participants for which the current plan reserves shards. */
	private Set<String> planAwaited = Set.of();

	/** The {@link ServiceState#planVersion()} that the current plan is based on. */
	private long planVersion = -1;

	private long plannedAtNanos;

	/** The {@link ServiceState#assignmentVersion()} that the executor has seen. */
	private long followedVersion = -1;

	/** The {@link ServiceState#version()} at the last {@link #control}, or -1. */
	private long actedVersion = -1;

	private long actedAtNanos;

	/** When {@link #control} must run again, even if nothing changes in the store. */
	private OptionalLong dueAtNanos = OptionalLong.empty();

	public ControllerStateMachine(OwnershipSettings settings, ServiceSettings service, ServiceState state,
			ServiceCache cache, ColdStartGuard coldStart, ActionQueue out) {
		this.id = settings.participantId();
		this.state = state;
		this.cache = cache;
		this.out = out;
		this.planning = new PlanRequestFactory(service, state);
		this.count = new ShardCountAgreement(state, service.count());
		this.recoveryGrace = new RecoveryGracePeriod(state, service.recoveryGrace().toNanos());
		this.election = new Election(state.keys().controller());
		this.storeLoss = new StoreLossGuard(state);
		this.coldStart = coldStart;
		this.firstAssignment = new FirstAssignmentDelay(state);
		this.imbalance = new MeasuredImbalance(state, service.loads());
		this.replanThrottle = new ReplanThrottle(state);
		this.failingOwners = new FailingOwners(state);
		this.executor = new RebalanceExecutor(state, service.handlerTimeout().toNanos(), service.maxMovesInFlight());
	}

	/** Called when this instance has a new session, with which it can be elected. */
	public void begin(SessionValidity session, long wallClockEpochMillis, long nowNanos) {
		this.session = session.id();
		this.election.begin(session.id());
		this.wallClockEpochMillis = wallClockEpochMillis;
		this.wallClockReadAtNanos = nowNanos;
		this.storeLoss.begin(session.ttl().toNanos(), session.afterLoss());
	}

	/** Called when the session has ended, which also ends this instance's term. */
	public void end() {
		this.session = null;
		this.election.end();
		resetTerm();
	}

	private void resetTerm() {
		this.readInTerm = false;
		this.plan = null;
		this.planVersion = -1;
		this.actedVersion = -1;
		this.planning.resetWarmUp();
		this.executor.reset();
	}

	/** Whether this instance is the controller, as far as it knows. */
	public boolean isController() {
		return this.election.isElected();
	}

	public long term() {
		return this.election.term();
	}

	/** Whether a transaction is waiting for the store's answer. */
	public boolean isBusy() {
		return this.committing;
	}

	/**
	 * Takes the next step: as the controller, or else in the election.
	 * @param candidate whether this instance may try to become the controller
	 */
	public void advance(boolean candidate, long nowNanos) {
		boolean wasController = isController();
		if (this.election.see(this.state.controller())) {
			termChanged(wasController);
		}
		if (this.committing || !this.cache.synced() || this.backoff.waiting(nowNanos)
				|| awaitsConflictEvent(nowNanos)) {
			return;
		}
		if (isController()) {
			this.readInTerm |= this.election.isReadInTerm(this.cache.listRevision());
			boolean due = this.dueAtNanos.isPresent() && nowNanos - this.dueAtNanos.getAsLong() >= 0;
			boolean changed = this.actedVersion != this.state.version()
					&& nowNanos - this.actedAtNanos - this.executor.roundDelayNanos() >= 0;
			if (this.readInTerm && (due || changed)) {
				this.actedVersion = this.state.version();
				this.actedAtNanos = nowNanos;
				control(nowNanos);
				this.dueAtNanos = nextDueAtNanos(nowNanos);
			}
		}
		else if (candidate && this.session != null && this.election.isVacant()) {
			campaign(this.session);
		}
	}

	private void termChanged(boolean wasController) {
		if (wasController) {
			this.out.detail("is no longer the controller");
			resetTerm();
		}
		if (isController()) {
			this.out.detail("is controller, term " + term());
			// Guarantee O4: read the store again before planning. The previous controller
			// may have written since the last read, and a plan based on stale owners
			// could move shards.
			this.readInTerm = false;
			this.cache.refresh();
		}
	}

	private void campaign(String session) {
		ServiceKeys keys = this.state.keys();
		commit(this.election.claim(DocumentCodec.encodeController(session, this.id))
			.ifUnchanged(keys.participant(this.id), this.state.registrationRevision(this.id))
			.build());
	}

	/** Does one round of the controller's work, which commits at most one transaction. */
	private void control(long nowNanos) {
		if (this.storeLoss.isNewLoss()) {
			this.out
				.warn("the store has lost its data; no shards are assigned until all earlier sessions have expired");
		}
		if (this.storeLoss.updateAndCheckWait(nowNanos)) {
			return;
		}
		Transaction.Builder count = this.count.next();
		if (count != null) {
			commitInTerm(count);
			return;
		}
		if (this.coldStart.mustWait() || this.firstAssignment.updateAndCheckWait(fixedShards(), nowNanos)) {
			return;
		}
		replan(nowNanos);
		AssignmentTransaction change = new AssignmentTransaction(this.state, lastEpoch(nowNanos));
		this.executor.addSteps(change, nowNanos);
		Transaction.Builder transaction = change.build();
		if (transaction == null) {
			transaction = this.coldStart.emptyAssignmentForNextStandby();
		}
		if (transaction != null) {
			commitInTerm(transaction);
		}
		else if (this.planVersion == this.state.planVersion()) {
			reportAndCleanUp();
		}
	}

	private int fixedShards() {
		ShardCount count = this.state.count();
		return (count != null) ? count.assignable() : 0;
	}

	private OptionalLong nextDueAtNanos(long nowNanos) {
		NextDeadline due = new NextDeadline(nowNanos);
		this.firstAssignment.wake(due);
		this.imbalance.wake(due);
		this.replanThrottle.wake(due);
		this.failingOwners.wake(due);
		this.executor.wake(due);
		this.recoveryGrace.wake(due);
		this.storeLoss.wake(due);
		due.at(this.plannedAtNanos + REPLAN_INTERVAL.toNanos());
		return due.earliestNanos();
	}

	/**
	 * Computes a new plan if the current one is out of date. Otherwise only tells the
	 * executor of changed assignments.
	 */
	private void replan(long nowNanos) {
		Set<String> awaited = this.recoveryGrace.updateAwaited(nowNanos);
		Map<String, Double> measured = this.imbalance.pollLoadsToBalance(nowNanos);
		Map<String, String> failing = this.failingOwners.pollOverdue(nowNanos);
		boolean stale = !measured.isEmpty() || !failing.isEmpty() || this.replanThrottle.needsPlan(nowNanos)
				|| !awaited.equals(this.planAwaited) || nowNanos - this.plannedAtNanos - REPLAN_INTERVAL.toNanos() >= 0;
		if (this.plan != null && !stale) {
			if (this.followedVersion != this.state.assignmentVersion()) {
				this.followedVersion = this.state.assignmentVersion();
				this.executor.update(awaited);
			}
			return;
		}
		Plan fresh = this.planning.plan(awaited, measured, failing, nowNanos);
		this.planVersion = this.state.planVersion();
		this.replanThrottle.planned(nowNanos);
		this.planAwaited = awaited;
		this.plannedAtNanos = nowNanos;
		this.moveReasons.keySet().retainAll(fresh.targets().keySet());
		failing.forEach((shard, owner) -> this.moveReasons.put(shard, "its handler kept failing on '" + owner + "'"));
		fresh.moves().forEach((move) -> this.moveReasons.put(move.shardId(), move.reason()));
		if (this.plan == null || !fresh.moves().equals(this.plan.moves())) {
			this.out.detail("plans " + fresh.moves().size() + " moves, " + fresh.unplaced().size()
					+ " shards cannot be placed");
		}
		this.plan = fresh;
		this.followedVersion = this.state.assignmentVersion();
		this.executor.follow(fresh, awaited);
	}

	/**
	 * Returns the epoch after which new ones start. A store may have lost its counter, or
	 * the last epochs: it was cleared or restored, or a replica without the last writes
	 * took over. So new epochs are above the counter, above all epochs that this instance
	 * has seen, and above the wall clock.
	 */
	private long lastEpoch(long nowNanos) {
		long nowEpochMillis = this.wallClockEpochMillis
				+ Duration.ofNanos(nowNanos - this.wallClockReadAtNanos).toMillis();
		// Guarantee O2: an epoch that is not above all earlier epochs would let a former
		// owner pass the fence.
		return Math.max(this.state.highestEpoch(), nowEpochMillis << WALL_CLOCK_SHIFT);
	}

	/**
	 * Writes the report for operators, or else deletes obsolete keys. Called only when
	 * there is no change of the assignment to commit.
	 */
	private void reportAndCleanUp() {
		Plan current = this.plan;
		if (current == null || this.executor.roundDelayNanos() > 0) {
			return;
		}
		Map<String, String> refused = new HashMap<>(this.executor.refused());
		this.planning.givenUp().forEach((shard, reason) -> {
			if (current.unplaced().containsKey(shard)) {
				refused.put(shard, reason);
			}
		});
		ReportDocument report = ReportDocument.of(current, refused, this.moveReasons);
		if (!report.equals(this.state.report())) {
			commitInTerm(Transaction.builder().put(this.state.keys().report(), report.encode()));
			return;
		}
		if (this.executor.isMoving()) {
			return;
		}
		Transaction.Builder cleanup = new StaleKeyCleanup(this.state).transaction();
		if (cleanup != null) {
			commitInTerm(cleanup);
		}
	}

	/**
	 * Commits on the condition that this instance is still the controller. Otherwise a
	 * delayed write could arrive after another controller has taken over.
	 */
	private void commitInTerm(Transaction.Builder transaction) {
		commit(this.election.compare(transaction).build());
	}

	private void commit(Transaction transaction) {
		this.committing = true;
		this.out.commit(transaction, (outcome, reason, nowNanos) -> {
			this.committing = false;
			this.actedVersion = -1;
			this.dueAtNanos = OptionalLong.of(nowNanos);
			boolean refusedBefore = this.conflictVersion >= 0;
			this.conflictVersion = -1;
			if (outcome == ActionQueue.Outcome.APPLIED) {
				this.backoff.succeeded();
				return;
			}
			if (outcome == ActionQueue.Outcome.REFUSED && !refusedBefore) {
				// Another instance has written first. Its watch event is cheaper than
				// listing all keys again, which follows only after a second rejection.
				this.conflictVersion = this.state.version();
				this.conflictUntilNanos = nowNanos + CONFLICT_EVENT_TIMEOUT.toNanos();
				return;
			}
			this.backoff.failed(nowNanos);
			this.cache.refresh();
		});
	}

	/**
	 * Whether the watch event that explains a rejected transaction is still outstanding.
	 */
	private boolean awaitsConflictEvent(long nowNanos) {
		return this.conflictVersion == this.state.version() && nowNanos - this.conflictUntilNanos < 0;
	}

	public void wake(NextDeadline wakeUp, long nowNanos) {
		this.backoff.wake(wakeUp, nowNanos);
		if (this.conflictVersion >= 0) {
			wakeUp.at(this.conflictUntilNanos);
		}
		if (this.readInTerm && !this.committing) {
			this.dueAtNanos.ifPresent(wakeUp::at);
			if (this.actedVersion != this.state.version()) {
				wakeUp.at(this.actedAtNanos + this.executor.roundDelayNanos());
			}
		}
	}

}
