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
 * Manages the lifecycle of one shard on one participant. This class compares the shard's
 * entry in the assignment document (none, prepare, own at an epoch, or drop) with the
 * handler's progress so far, and requests the next handler callback. At most one callback
 * runs at a time.
 * <p>
 * Each add callback receives a new {@link OwnedShard}, and is followed by exactly one
 * drop callback. If adding fails, the shard is dropped, and is added again at the same
 * epoch after a backoff. Keeping the epoch means that the retries for an offline device
 * cause no writes to the store. A restart, in contrast, <em>ends</em> the epoch: the
 * shard is dropped, and the status document asks the controller for a new epoch.
 * <p>
 * In a planned handoff, a busy shard is dropped only after its work has finished. The
 * handler timeout does not apply to that wait.
 */
final class LocalShard {

	/**
	 * The delay before a fenced-off shard is added again. It limits how often two
	 * deployments that share a database take the fence from each other.
	 */
	private static final Duration FENCED_OFF_BACKOFF = Duration.ofSeconds(1);

	/**
	 * How long the add callback may keep failing before the shard is reported as failing.
	 * Calls to a failing shard are rejected, which should not happen just because of one
	 * stale connection during a handoff.
	 */
	private static final Duration FAILING_AFTER = Duration.ofSeconds(1);

	private final String id;

	private final LocalShards localShards;

	private final ActionQueue out;

	/** The shard's entry in the assignment document, or {@code null} if it has none. */
	private @Nullable Item desired;

	/**
	 * The current ownership. It is set when the add callback is requested, and cleared
	 * when the drop callback has returned.
	 */
	private @Nullable OwnedShard shard;

	/** The most recent ownership, even if the shard has been dropped since. */
	private @Nullable OwnedShard latest;

	private @Nullable RunningCall running;

	/**
	 * Whether the handler was called to prepare the shard, and so may have resources to
	 * discard.
	 */
	private boolean prepared;

	private AddState add = AddState.NOT_CALLED;

	private DropState drop = DropState.NOT_ASKED;

	private final AddBackoff backoff = new AddBackoff();

	/**
	 * The reason why the shard is failing, which is visible to all instances. It is
	 * cleared when the shard is added successfully.
	 */
	private @Nullable String failure;

	/**
	 * When the current series of attempts to add the shard began, or {@code null} if
	 * there has been no attempt since the last success.
	 */
	private @Nullable Long addingSinceNanos;

	private SmoothedLoad load;

	private Sample busy = Sample.IDLE;

	/**
	 * The inbox or job that was last seen to delay dropping the shard, or an empty string
	 * if there is none.
	 */
	private String waitsFor = "";

	/** The last value of {@link #waitsFor} that was logged. */
	private String loggedWaitsFor = "";

	LocalShard(String id, LocalShards localShards, ActionQueue out) {
		this.id = id;
		this.localShards = localShards;
		this.out = out;
		this.load = new SmoothedLoad(localShards.settings().loads());
	}

	/**
	 * Updates the desired state, and returns whether it has changed. If the entry no
	 * longer grants the current epoch, the shard becomes invalid immediately, before the
	 * handler is called, because another participant may already own the shard.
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

	/**
	 * Requests the next handler callback, or checks the timeouts if a callback is
	 * running.
	 */
	void advance(long nowNanos) {
		// Guarantee O10: the shard is added only if no callback is running and the
		// previous ownership has been dropped. Otherwise a handler could open a second
		// connection before it has closed the first.
		if (this.running != null) {
			checkTimeouts(this.running, nowNanos);
		}
		else if (this.shard != null) {
			if (!shouldKeep(this.shard) && !isDeferred()) {
				invoke(Call.DROP, this.shard);
			}
		}
		else if (this.desired == null && this.prepared) {
			invoke(Call.DISCARD, this.localShards.newShard(this.id, 0));
		}
		// An assignment can arrive before the shard's spec. Wait for the spec, or the
		// handler would receive the shard without its task.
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

	/** Whether the assignment still grants this ownership, with no order to drop it. */
	private boolean isAssigned(OwnedShard current) {
		return this.desired != null && isDesired(Mark.OWN) && this.desired.epoch() == current.epoch();
	}

	/** Whether an ownership is still assigned to this participant, and is not ending. */
	private boolean shouldKeep(OwnedShard current) {
		return isAssigned(current) && current.owned() && !hasEnded(current.epoch()) && this.add != AddState.FAILED
				&& this.drop == DropState.NOT_ASKED;
	}

	private boolean hasEnded(long epoch) {
		return epoch <= this.localShards.endedEpoch(this.id);
	}

	/**
	 * Prevents the shard from being added again at an ownership's epoch, which the
	 * assignment may still grant. This is unnecessary if the assignment already orders
	 * the shard to be dropped.
	 */
	private void endEpoch(OwnedShard ownership) {
		if (!isDesired(Mark.DROP)) {
			this.localShards.endEpoch(this.id, ownership.epoch());
		}
	}

	/** Restarts the shard, unless the ownership with this epoch is already ending. */
	void restart(long epoch, long nowNanos) {
		if (this.shard == null || this.shard.epoch() != epoch || !shouldKeep(this.shard)) {
			return;
		}
		this.shard.markObsolete();
		endEpoch(this.shard);
		long backoffNanos = this.backoff.nextDelayAfterRestartNanos(this.id, nowNanos);
		if (backoffNanos > 0) {
			this.localShards.pauses().begin(this, nowNanos + backoffNanos);
		}
		if (this.backoff.isAtMaximum()) {
			recordFailure("its handler restarts it again and again", nowNanos);
		}
	}

	/**
	 * Restarts the shard without a backoff if it was last added with a different task.
	 */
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
	 * Ends an ownership, and resets the backoff and the failure, which do not apply to
	 * the next ownership. The failure is kept only if a callback is hanging, because the
	 * next ownership has to wait for that callback.
	 */
	private void startOver(OwnedShard ownership) {
		ownership.refuseNewWork();
		endEpoch(ownership);
		this.backoff.reset();
		this.addingSinceNanos = null;
		if (this.running == null || !this.running.hasTimedOut()) {
			this.failure = null;
		}
		this.localShards.pauses().cancel(this);
	}

	/**
	 * Whether dropping the shard may wait for its work to finish. This requires that the
	 * shard was added and is still owned, and that no shutdown has run out of time.
	 */
	private boolean mayDeferDrop() {
		return this.shard != null && this.shard.owned() && isAdded() && this.localShards.waitsForBusyShards();
	}

	/** Whether the shard is still held only because its work has not finished. */
	boolean isDeferred() {
		return this.drop == DropState.DEFERRED && mayDeferDrop();
	}

	/** Handles the response that the shard was not dropped because it is busy. */
	void deferred() {
		this.running = null;
		this.drop = DropState.DEFERRED;
		updateWaitsFor();
	}

	/**
	 * Determines which inbox or job prevents the shard from being dropped. Long-running
	 * work is logged once.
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
			boolean retriesAdd = this.add == AddState.FAILED && this.shard.owned();
			if (!retriesAdd) {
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

	/**
	 * Starts the timeout of the current callback, which has just begun to run on a
	 * thread.
	 */
	void started(long nowNanos) {
		if (this.running != null) {
			this.running.markStarted(nowNanos);
			if (this.running.call == Call.ADD && this.addingSinceNanos == null) {
				this.addingSinceNanos = nowNanos;
			}
		}
	}

	/** Handles the completion of a handler callback. */
	void done(ServiceEvent.InvocationDone result, long nowNanos) {
		String error = result.error();
		RunningCall done = this.running;
		if (done == null) {
			return;
		}
		this.running = null;
		// Dropping the shard between two attempts to add it is not urgent, because no
		// other participant is waiting for the shard.
		if (done.call != Call.ADD && (this.shard == null || !isRetrying(this.shard))) {
			this.localShards.reportUrgently();
		}
		switch (done.call) {
			case PREPARE, DISCARD -> {
				this.prepared = done.call == Call.PREPARE;
				this.failure = null;
			}
			case ADD -> addDone(Objects.requireNonNull(this.shard), error, nowNanos);
			case DROP -> endOwnership();
		}
		if (error != null && done.call != Call.ADD) {
			this.out.warn("the handler failed to " + done.call.name().toLowerCase(Locale.ROOT) + " shard '" + this.id
					+ "': " + error);
		}
	}

	private void addDone(OwnedShard current, @Nullable String error, long nowNanos) {
		if (error == null) {
			this.add = AddState.ADDED;
			this.failure = null;
			this.addingSinceNanos = null;
			this.backoff.added(nowNanos);
			current.markAdded();
			return;
		}
		if (shouldKeep(current)) {
			// Guarantee O7: retry on this instance, with backoff and at the same epoch.
			// Asking for a new assignment instead could move healthy shards.
			this.localShards.pauses()
				.begin(this, nowNanos + this.backoff.nextDelayAfterFailureNanos(this.id, nowNanos));
			this.localShards.failed(this.id, error, nowNanos);
			if (this.addingSinceNanos == null || nowNanos - this.addingSinceNanos >= FAILING_AFTER.toNanos()) {
				// This reason is visible to all instances, so it contains only the type
				// of the exception. The message may contain a password, and is only
				// logged locally.
				this.failure = DocumentCodec.truncateReason("its add fails with " + error.split(":", 2)[0]);
			}
		}
		this.add = AddState.FAILED;
	}

	/**
	 * Whether an ownership is ending only so that the failed add callback can be retried.
	 */
	private boolean isRetrying(OwnedShard current) {
		return this.add == AddState.FAILED && isAssigned(current) && !hasEnded(current.epoch());
	}

	private void recordFailure(String reason, long nowNanos) {
		this.failure = reason;
		this.localShards.failed(this.id, reason, nowNanos);
	}

	/**
	 * Releases the shard because its fence has a higher epoch. The participant waits for
	 * the controller to issue a new epoch. If participants raised epochs themselves, a
	 * former owner could take the fence back from the current owner.
	 */
	void fencedOff(long epoch, long nowNanos) {
		if (this.shard == null || this.shard.epoch() != epoch || !this.shard.owned() || !isAssigned(this.shard)) {
			return;
		}
		release();
		this.localShards.pauses().begin(this, nowNanos + FENCED_OFF_BACKOFF.toNanos());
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
	 * Reports a callback as failing once it exceeds the handler timeout, and interrupts
	 * it if that is allowed. For the drop callback, the {@link DropTimeoutPolicy} applies
	 * immediately. Any other callback gets a second timeout period to react to the
	 * interrupt, and is then abandoned.
	 */
	private void checkTimeouts(RunningCall invocation, long nowNanos) {
		if (invocation.isHungAdd(nowNanos)) {
			restart(Objects.requireNonNull(this.shard).epoch(), nowNanos);
		}
		if (invocation.isInterruptDue(nowNanos) && mayInterrupt(invocation)) {
			invocation.markInterrupted(nowNanos);
			this.out.add(new ServiceAction.Interrupt(invocation.id));
		}
		if (invocation.timeOutIfDue(nowNanos)) {
			recordFailure("its " + invocation.call.name().toLowerCase(Locale.ROOT)
					+ " has not returned within 'sm.shards.handler-timeout'", nowNanos);
			if (invocation.call == Call.DROP) {
				dropTimedOut();
			}
		}
		if (invocation.call != Call.DROP && invocation.ignoresInterrupt(nowNanos)) {
			abandonCall(invocation);
		}
	}

	/**
	 * The add callback is interrupted only if its ownership is ending. A callback that
	 * catches the interrupt and returns appears to have succeeded, so the shard could
	 * otherwise remain held without a connection.
	 */
	private boolean mayInterrupt(RunningCall invocation) {
		return invocation.call != Call.ADD || !shouldKeep(Objects.requireNonNull(this.shard));
	}

	/**
	 * Stops waiting for a callback that ignores its interrupt, so that the callback does
	 * not block other participants. The callback still counts as running, so no second
	 * callback starts for this shard.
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
				// Guarantee O1: the shard may now move to its next owner, so the handler
				// that is still running must no longer see the shard as held.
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
	 * Returns this shard's entry for the status document.
	 * @return the entry, or {@code null} if the shard is neither held nor waiting to be
	 * added
	 */
	StatusDocument.@Nullable Held status() {
		OwnedShard current = this.shard;
		if (current == null || (this.drop == DropState.TIMED_OUT
				&& this.localShards.settings().onDropTimeout() == DropTimeoutPolicy.FENCE)) {
			return (this.desired != null && isDesired(Mark.OWN)) ? statusBeforeAdd(this.desired.epoch()) : null;
		}
		// The shard is reported even while it is being dropped, because it moves to its
		// next owner as soon as it is missing from the status.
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
		// A running add callback counts as busy. Otherwise the handoffs of offline
		// devices would use up the controller's move budget, and delay the handoffs of
		// healthy shards.
		boolean working = isDeferred() || this.add == AddState.RUNNING;
		return (working || this.localShards.isShortOfTime()) ? Stage.BUSY : Stage.DROPPING;
	}

	/**
	 * Returns why the shard is failing, or {@code null} if it is healthy or is not
	 * assigned to this participant.
	 */
	@Nullable String failure() {
		return (this.desired != null && this.desired.owns()) ? this.failure : null;
	}

	/** Whether the shard has been prepared, and is waiting to be assigned here. */
	boolean isPrepared() {
		boolean discarding = this.running != null && this.running.call == Call.DISCARD;
		return this.prepared && this.shard == null && !discarding && isDesired(Mark.PREPARE);
	}

	String id() {
		return this.id;
	}

	/**
	 * Whether the shard needs no further callbacks, so that this object can be removed.
	 */
	boolean isIdle() {
		return this.shard == null && this.running == null && this.desired == null && !this.prepared;
	}

	/** Whether there is nothing to do until the next event, or until a backoff ends. */
	boolean isSettled() {
		if (this.running != null) {
			return false;
		}
		if (this.shard != null) {
			return isDeferred() || shouldKeep(this.shard);
		}
		return (this.desired != null) ? !needsAdd() && !needsPrepare() : !this.prepared;
	}

	/** Whether there is nothing to do until a handler callback returns or times out. */
	boolean isCalling() {
		return this.running != null;
	}

	@Nullable OwnedShard shard() {
		return this.shard;
	}

	boolean isAdded() {
		return this.add == AddState.ADDED;
	}

	/** Records a load measurement, and returns whether the load may have changed. */
	boolean recordLoad(double measured, long nowNanos) {
		return this.load.addMeasurement(measured, nowNanos);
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

	/** The progress of the add callback for the current ownership. */
	private enum AddState {

		NOT_CALLED, RUNNING, ADDED, FAILED

	}

	/** The progress of dropping the current ownership. */
	private enum DropState {

		/**
		 * The initial state. A planned handoff first checks whether the shard is busy.
		 */
		NOT_ASKED,

		/** The shard is busy, and remains held until its work has finished. */
		DEFERRED,

		/**
		 * The shard's work has finished, so the shard is dropped without another check.
		 */
		QUIESCED,

		/** The handler has not returned in time, and sm no longer waits for it. */
		TIMED_OUT

	}

}
