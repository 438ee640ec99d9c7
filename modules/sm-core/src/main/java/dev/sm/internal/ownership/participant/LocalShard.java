package dev.sm.internal.ownership.participant;

import java.time.Duration;
import java.util.Locale;
import java.util.Objects;

import dev.sm.internal.ownership.BackgroundWork.Permit;
import dev.sm.internal.ownership.BusyTime.Sample;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.DocumentCodec;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.StatusDocument.Stage;
import dev.sm.internal.ownership.view.ActionQueue;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceAction.Call;
import dev.sm.internal.ownership.view.ServiceEvent;
import dev.sm.manager.DropTimeoutPolicy;
import org.jspecify.annotations.Nullable;

/**
 * The life cycle of one shard on one participant. It compares the shard's entry in the
 * assignment document (none, prepare, own at an epoch, or drop) with what the handler has
 * done so far, and requests the next handler call. At most one call runs at a time.
 * <p>
 * Each add gets a new {@link OwnedShard}, and is followed by one drop. After a failed add
 * and its drop, the shard pauses, and is added again at the same epoch, so that an
 * offline device causes no writes to the store. A restart instead <em>ends</em> the
 * epoch: the shard is dropped, and its status asks the controller for a new one.
 * <p>
 * A planned drop of a busy shard waits until the shard's work has ended, and the
 * handler's timeout does not apply to that wait.
 */
final class LocalShard {

	/** Limits how fast two copies of an application take a fence from each other. */
	private static final Duration FENCED_OFF_PAUSE = Duration.ofSeconds(1);

	/**
	 * How long adds may fail before the shard is reported as failing. Calls to such a
	 * shard are refused, and one stale connection during a handoff should not cause that.
	 */
	private static final Duration FAILING_AFTER = Duration.ofSeconds(1);

	private final String id;

	private final LocalShards localShards;

	private final ActionQueue out;

	/** The shard's entry in the assignment document, or {@code null} if it has none. */
	private @Nullable Item desired;

	/** The current ownership, from its add until its drop has returned. */
	private @Nullable OwnedShard shard;

	/** The ownership of the latest add, even if it was dropped since. */
	private @Nullable OwnedShard latest;

	private @Nullable RunningCall running;

	/**
	 * Whether the handler was called to prepare it, and may have something to discard.
	 */
	private boolean prepared;

	private AddState add = AddState.NOT_CALLED;

	private DropState drop = DropState.NOT_ASKED;

	private final AddBackoff backoff = new AddBackoff();

	/** Why the shard is failing, as all instances show it, until an add succeeds. */
	private @Nullable String failure;

	/** When the first add since the last successful one began. */
	private @Nullable Long addingSince;

	private SmoothedLoad load;

	private Sample busy = Sample.IDLE;

	/**
	 * The source of the work that delays the drop, as last seen; empty if there is none.
	 */
	private String waitsFor = "";

	/** The last {@link #waitsFor} that the log has named. */
	private String loggedWaitsFor = "";

	LocalShard(String id, LocalShards localShards, ActionQueue out) {
		this.id = id;
		this.localShards = localShards;
		this.out = out;
		this.load = new SmoothedLoad(localShards.settings().loads());
	}

	/**
	 * Updates the desired state, and returns whether it has changed. If the entry no
	 * longer grants the current epoch, the shard becomes invalid at once, before the
	 * handler is told: another participant may own it already.
	 * @param item the entry in the assignment document, or {@code null} if there is none
	 */
	boolean setDesired(@Nullable Item item) {
		boolean changed = !Objects.equals(this.desired, item);
		this.desired = item;
		if (this.shard != null && (item == null || !item.owns() || item.epoch() != this.shard.epoch())) {
			release();
		}
		return changed;
	}

	/** Requests the next handler call, or checks the timeouts of the running one. */
	void advance(long now) {
		if (this.running != null) {
			checkTimeouts(this.running, now);
		}
		else if (this.shard != null) {
			if (!shouldKeep(this.shard) && !isDeferred()) {
				invoke(Call.DROP, this.shard);
			}
		}
		else if (this.desired == null && this.prepared) {
			invoke(Call.DISCARD, this.localShards.newShard(this.id, 0));
		}
		// An assignment can arrive before the shard's spec. The shard then waits, or the
		// handler would get it without its task.
		else if (this.desired != null && this.localShards.exists(this.id)) {
			if (needsAdd()) {
				beginOwnership(this.desired.epoch());
			}
			else if (needsPrepare()) {
				invoke(Call.PREPARE, this.localShards.newShard(this.id, 0));
			}
		}
	}

	private boolean needsAdd() {
		return this.desired != null && isDesired(Mark.OWN) && !hasEnded(this.desired.epoch())
				&& !this.localShards.pauses().contains(this);
	}

	private boolean needsPrepare() {
		return isDesired(Mark.PREPARE) && !this.prepared;
	}

	private void beginOwnership(long epoch) {
		this.shard = this.localShards.own(this.id, epoch);
		this.latest = this.shard;
		this.add = AddState.RUNNING;
		invoke(Call.ADD, this.shard);
	}

	private boolean isDesired(Mark mark) {
		return this.desired != null && this.desired.mark() == mark;
	}

	/** Whether the controller wants an ownership to stay. */
	private boolean isAssigned(OwnedShard current) {
		return this.desired != null && isDesired(Mark.OWN) && this.desired.epoch() == current.epoch();
	}

	/** Whether an ownership is still assigned here, and has not begun to end. */
	private boolean shouldKeep(OwnedShard current) {
		return isAssigned(current) && current.owned() && !hasEnded(current.epoch()) && this.add != AddState.FAILED
				&& this.drop == DropState.NOT_ASKED;
	}

	private boolean hasEnded(long epoch) {
		return epoch <= this.localShards.endedEpoch(this.id);
	}

	/**
	 * Rules out further adds at an ownership's epoch, which the assignment may still
	 * grant. An order to drop does that already.
	 */
	private void endEpoch(OwnedShard ownership) {
		if (!isDesired(Mark.DROP)) {
			this.localShards.endEpoch(this.id, ownership.epoch());
		}
	}

	/** Restarts the shard, unless it is ending anyway. */
	void restart(long epoch, long now) {
		if (this.shard == null || this.shard.epoch() != epoch || !shouldKeep(this.shard)) {
			return;
		}
		this.shard.markObsolete();
		endEpoch(this.shard);
		long pause = this.backoff.afterRestart(this.id, now);
		if (pause > 0) {
			this.localShards.pauses().begin(this, now + pause);
		}
		if (this.backoff.isAtMaximum()) {
			failed("its handler restarts it again and again", now);
		}
	}

	/** Restarts the shard without a pause if its latest add had another task. */
	void taskChanged(@Nullable String task) {
		if (this.latest != null && !Objects.equals(task, this.latest.task())) {
			if (isAssigned(this.latest)) {
				this.latest.markObsolete();
			}
			startOver(this.latest);
		}
	}

	/**
	 * Drops a shard that no longer exists, without waiting for the controller's order.
	 */
	void deleted() {
		if (this.latest != null) {
			this.latest.markObsolete();
			startOver(this.latest);
		}
	}

	/**
	 * Ends an ownership, and forgets its failures, which say nothing about the next. Only
	 * a call that hangs stays a failure, because the next ownership has to wait for it.
	 */
	private void startOver(OwnedShard ownership) {
		ownership.refuseNewWork();
		endEpoch(ownership);
		this.backoff.reset();
		this.addingSince = null;
		if (this.running == null || !this.running.hasTimedOut()) {
			this.failure = null;
		}
		this.localShards.pauses().cancel(this);
	}

	/** Whether a drop is planned, so that there is time to wait for the shard's work. */
	private boolean mayDeferDrop() {
		return this.shard != null && this.shard.owned() && isAdded() && this.localShards.waitsForBusyShards();
	}

	/** Whether the shard stays held only because its work has not ended. */
	boolean isDeferred() {
		return this.drop == DropState.DEFERRED && mayDeferDrop();
	}

	/** Processes the response that the shard is busy, and was not dropped. */
	void deferred() {
		this.running = null;
		this.drop = DropState.DEFERRED;
		updateWaitsFor();
	}

	/**
	 * Looks which work delays the drop, and logs that once if it is long.
	 * @return whether the status has changed
	 */
	boolean updateWaitsFor() {
		Permit oldest = (this.shard != null && isDeferred()) ? this.shard.backgroundWork().oldest() : null;
		String before = this.waitsFor;
		this.waitsFor = (oldest != null) ? oldest.source() : "";
		if (oldest != null && oldest.isLong() && !this.waitsFor.equals(this.loggedWaitsFor)) {
			this.loggedWaitsFor = this.waitsFor;
			this.out.notice("the move of shard '" + this.id + "' waits for " + this.waitsFor
					+ ". Its calls and its shorter work continue on this instance");
		}
		return !this.waitsFor.equals(before);
	}

	void quiesced(long epoch) {
		if (this.drop == DropState.DEFERRED && this.shard != null && this.shard.epoch() == epoch) {
			this.drop = DropState.QUIESCED;
		}
	}

	private void endOwnership() {
		if (this.shard != null) {
			boolean repeatsAdd = this.add == AddState.FAILED && this.shard.owned();
			if (!repeatsAdd) {
				endEpoch(this.shard);
			}
			this.shard.release();
			this.localShards.dropped(this.shard);
		}
		this.shard = null;
		this.add = AddState.NOT_CALLED;
		this.drop = DropState.NOT_ASKED;
		this.prepared = false;
		this.load = new SmoothedLoad(this.localShards.settings().loads());
		this.busy = Sample.IDLE;
		this.waitsFor = "";
		this.loggedWaitsFor = "";
	}

	private void invoke(Call call, OwnedShard shard) {
		boolean deferrable = call == Call.DROP && this.drop == DropState.NOT_ASKED && mayDeferDrop();
		boolean retry = call == Call.ADD && this.failure != null;
		long invocationId = this.out.nextId();
		this.running = new RunningCall(invocationId, call, this.localShards.settings().handlerTimeout());
		this.localShards.invoke(this, new ServiceAction.Invoke(invocationId, call, shard, deferrable, retry));
	}

	/** Starts the timeout of the running call, which has got a thread. */
	void started(long now) {
		if (this.running != null) {
			this.running.started(now);
			if (this.running.call == Call.ADD && this.addingSince == null) {
				this.addingSince = now;
			}
		}
	}

	/** Processes the end of a handler call. */
	void done(ServiceEvent.InvocationDone result, long now) {
		String error = result.error();
		RunningCall done = this.running;
		if (done == null) {
			return;
		}
		this.running = null;
		// Nobody waits for the drop between two attempts to add.
		if (done.call != Call.ADD && (this.shard == null || !isRetrying(this.shard))) {
			this.localShards.reportUrgently();
		}
		switch (done.call) {
			case PREPARE, DISCARD -> {
				this.prepared = done.call == Call.PREPARE;
				this.failure = null;
			}
			case ADD -> addDone(Objects.requireNonNull(this.shard), error, now);
			case DROP -> endOwnership();
		}
		if (error != null && done.call != Call.ADD) {
			this.out.warn("the handler failed to " + done.call.name().toLowerCase(Locale.ROOT) + " shard '" + this.id
					+ "': " + error);
		}
	}

	private void addDone(OwnedShard current, @Nullable String error, long now) {
		if (error == null) {
			this.add = AddState.ADDED;
			this.failure = null;
			this.addingSince = null;
			this.backoff.added(now);
			current.markAdded();
			return;
		}
		if (shouldKeep(current)) {
			this.localShards.pauses().begin(this, now + this.backoff.afterFailure(this.id, now));
			this.localShards.failed(this.id, error, now);
			if (this.addingSince == null || now - this.addingSince >= FAILING_AFTER.toNanos()) {
				// All instances show this reason, so it has only the exception's type.
				// The message may contain a password, and stays in this instance's log.
				this.failure = DocumentCodec.reason("its add fails with " + error.split(":", 2)[0]);
			}
		}
		this.add = AddState.FAILED;
	}

	/** Whether an ownership ends only so that its add can be repeated. */
	private boolean isRetrying(OwnedShard current) {
		return this.add == AddState.FAILED && isAssigned(current) && !hasEnded(current.epoch());
	}

	private void failed(String reason, long now) {
		this.failure = reason;
		this.localShards.failed(this.id, reason, now);
	}

	/**
	 * Gives the shard up because its fence has a higher epoch. The participant never
	 * raises an epoch itself, because a former owner could then take the fence back from
	 * the current one.
	 */
	void fencedOff(long epoch, long now) {
		if (this.shard == null || this.shard.epoch() != epoch || !this.shard.owned() || !isAssigned(this.shard)) {
			return;
		}
		release();
		this.localShards.pauses().begin(this, now + FENCED_OFF_PAUSE.toNanos());
		this.out.warn("shard '" + this.id
				+ "' is restarted: the database has a higher epoch, so another instance has added it. "
				+ "Give all copies of the application on this database the same coordination store and 'sm.coordination.prefix'");
	}

	private void release() {
		if (this.shard != null) {
			this.shard.release();
		}
	}

	/**
	 * Reports a call as failing after one timeout, and may interrupt it. For a drop, the
	 * {@link DropTimeoutPolicy} applies at once. Any other call gets a second timeout to
	 * react, and is then abandoned.
	 */
	private void checkTimeouts(RunningCall invocation, long now) {
		if (invocation.isHungAdd(now)) {
			restart(Objects.requireNonNull(this.shard).epoch(), now);
		}
		if (invocation.isInterruptDue(now) && mayInterrupt(invocation)) {
			invocation.interrupted(now);
			this.out.add(new ServiceAction.Interrupt(invocation.id));
		}
		if (invocation.timeOutIfDue(now)) {
			failed("its " + invocation.call.name().toLowerCase(Locale.ROOT)
					+ " has not returned within 'sm.shards.handler-timeout'", now);
			if (invocation.call == Call.DROP) {
				dropTimedOut();
			}
		}
		if (invocation.call != Call.DROP && invocation.ignoresInterrupt(now)) {
			abandonCall(invocation);
		}
	}

	/**
	 * An add is interrupted only when its ownership is ending. One that catches the
	 * interrupt and returns looks like a success, so the shard would otherwise stay held
	 * without a connection.
	 */
	private boolean mayInterrupt(RunningCall invocation) {
		return invocation.call != Call.ADD || !shouldKeep(Objects.requireNonNull(this.shard));
	}

	/**
	 * Stops a call that ignores its interrupt from holding up other participants. The
	 * call still counts as running, so no second one starts for this shard.
	 */
	private void abandonCall(RunningCall invocation) {
		if (invocation.call == Call.PREPARE || invocation.call == Call.DISCARD) {
			this.prepared = invocation.call == Call.PREPARE;
			this.localShards.reportUrgently();
		}
		else if (this.shard != null && !isAssigned(this.shard)) {
			dropTimedOut();
		}
	}

	private void dropTimedOut() {
		if (this.drop == DropState.TIMED_OUT) {
			return;
		}
		switch (this.localShards.settings().onDropTimeout()) {
			case FENCE -> {
				this.drop = DropState.TIMED_OUT;
				this.localShards.reportUrgently();
				// The shard may now go to its next owner. The handler is still running,
				// and must no longer see it as held.
				release();
				this.out.warn("shard '" + this.id + "' is released, although its handler has not returned");
			}
			case EXIT -> {
				this.drop = DropState.TIMED_OUT;
				this.out
					.add(new ServiceAction.Exit("the handler of shard '" + this.id + "' has not returned from drop"));
			}
			case WAIT -> {
				// The shard stays held until the handler returns.
			}
		}
	}

	/**
	 * The entry of this shard in the status document.
	 * @return the entry, or {@code null} if the shard is not held and no handler acts on
	 * it
	 */
	StatusDocument.@Nullable Held status() {
		OwnedShard current = this.shard;
		if (current == null || (this.drop == DropState.TIMED_OUT
				&& this.localShards.settings().onDropTimeout() == DropTimeoutPolicy.FENCE)) {
			return (this.desired != null && isDesired(Mark.OWN)) ? statusBeforeAdd(this.desired.epoch()) : null;
		}
		// A shard is reported even while it is being dropped. As soon as it is missing
		// from the status, it goes to its next owner.
		return new StatusDocument.Held(stage(current), current.epoch(), this.load.load(), this.busy, this.waitsFor);
	}

	private StatusDocument.Held statusBeforeAdd(long assignedEpoch) {
		return hasEnded(assignedEpoch) ? new StatusDocument.Held(Stage.ENDED, this.localShards.endedEpoch(this.id),
				Double.NaN, Sample.IDLE, "")
				: new StatusDocument.Held(Stage.ADDING, assignedEpoch, Double.NaN, Sample.IDLE, "");
	}

	private Stage stage(OwnedShard current) {
		if (shouldKeep(current) || isRetrying(current)) {
			return isAdded() ? Stage.HELD : Stage.ADDING;
		}
		// A running add counts as work. The moves of offline devices would otherwise use
		// up the controller's budget, and hold up those of healthy ones.
		boolean working = isDeferred() || this.add == AddState.RUNNING;
		return (working || this.localShards.isShortOfTime()) ? Stage.BUSY : Stage.DROPPING;
	}

	/** Why a shard that should be held here is not, or {@code null} if nothing fails. */
	@Nullable String failure() {
		return (this.desired != null && this.desired.owns()) ? this.failure : null;
	}

	/** Whether the shard is prepared, and waits to be owned. */
	boolean isPrepared() {
		boolean discarding = this.running != null && this.running.call == Call.DISCARD;
		return this.prepared && this.shard == null && !discarding && isDesired(Mark.PREPARE);
	}

	String id() {
		return this.id;
	}

	/** Whether the shard needs no more calls and can be forgotten. */
	boolean isIdle() {
		return this.shard == null && this.running == null && this.desired == null && !this.prepared;
	}

	/** Whether there is nothing to do until the next event, or the end of a pause. */
	boolean isSettled() {
		if (this.running != null) {
			return false;
		}
		if (this.shard != null) {
			return isDeferred() || shouldKeep(this.shard);
		}
		return (this.desired != null) ? !needsAdd() && !needsPrepare() : !this.prepared;
	}

	/** Whether there is nothing to do until a handler call returns or times out. */
	boolean isCalling() {
		return this.running != null;
	}

	@Nullable OwnedShard shard() {
		return this.shard;
	}

	boolean isAdded() {
		return this.add == AddState.ADDED;
	}

	/** Processes a measurement, and returns whether the load may have changed. */
	boolean recordLoad(double measured, long now) {
		return this.load.measured(measured, now);
	}

	/** Takes a sample of the busy time, and returns whether the status has changed. */
	boolean sampleBusyTime() {
		Sample before = this.busy;
		this.busy = (this.shard != null && Double.isNaN(this.load.load())) ? this.shard.busyTime().sample()
				: Sample.IDLE;
		return !this.busy.equals(before);
	}

	void wake(NextDeadline wakeUp) {
		if (this.running != null) {
			this.running.wake(wakeUp);
		}
	}

	/** How far the add of the current ownership is. */
	private enum AddState {

		NOT_CALLED, RUNNING, ADDED, FAILED

	}

	/** How far the drop of the current ownership is. */
	private enum DropState {

		/** A planned drop first asks whether the shard is busy. */
		NOT_ASKED,

		/** It is busy, and stays until its work has ended. */
		DEFERRED,

		/** Its work has ended, so it is dropped without asking again. */
		QUIESCED,

		/** The handler has not returned in time, and sm no longer waits for it. */
		TIMED_OUT

	}

}
